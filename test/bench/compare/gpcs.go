package main

import (
	"fmt"

	"gpcs/test/internal/failover"
)

// gpcs implements stack for gpcs, built from this source tree or from an earlier release.
type gpcs struct{ cibStack }

func (g gpcs) create(c *cluster) error {
	if c.isPair() {
		return c.createPair()
	}
	if err := g.form(c); err != nil {
		return err
	}
	if c.checkInterval > 0 {
		return g.followCheck(c)
	}
	return g.configureSite(c)
}

func (g gpcs) form(c *cluster) error {
	auth := failover.AuthCommand(c.Nodes()...)
	if err := c.run(c.Nodes()[0], auth+" && "+g.setupCommand(c)+" && pcs cluster start --all"); err != nil {
		return err
	}
	return c.AwaitOnline(timeout, c.Nodes()...)
}

func (gpcs) movePromoted(clone, node string) string {
	return "pcs resource switchover " + clone + " " + node
}

// followCheck starts nginx on all nodes, and creates a virtual IP that follows the check.
func (gpcs) followCheck(c *cluster) error {
	if err := c.onAllNodes("nginx >/dev/null 2>&1"); err != nil {
		return err
	}
	return c.run(c.Nodes()[0], fmt.Sprintf("pcs property set stonith-enabled=false && "+
		"pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=%s cidr_netmask=24 && "+
		"pcs resource follow virtual_ip site command=%s interval=%v fall=%d rise=%d",
		failover.VIP, checkScript, c.checkInterval, checkFall, checkRise))
}

func (gpcs) join(c *cluster, node string) error { return c.run(node, "pcs cluster start") }

func (gpcs) checkSettled(c *cluster) error {
	if !c.Online(c.Nodes()...) {
		return fmt.Errorf("%v are not all online", c.Nodes())
	}
	return c.AwaitIdle(c.Nodes()[0], timeout)
}
