package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"gpcs/test/testutil/wait"
)

// pacemaker operates Corosync and Pacemaker. The nodes have no systemd, so the daemons are started directly, and pcsd
// does not run.
type pacemaker struct{ cibStack }

func (p pacemaker) create(c *cluster) error {
	if err := p.form(c); err != nil {
		return err
	}
	return p.configureSite(c)
}

func (p pacemaker) form(c *cluster) error {
	conf, err := c.Sh(c.Nodes()[0], p.setupCommand(c)+" --corosync_conf /tmp/corosync.conf >&2 && cat /tmp/corosync.conf")
	if err != nil {
		return err
	}
	key := make([]byte, 256)
	rand.Read(key)
	for _, node := range c.Nodes() {
		dir, err := c.Path(node, "/etc/corosync/")
		if err != nil {
			return err
		}
		err = errors.Join(os.WriteFile(dir+"corosync.conf", []byte(conf+"\n"), 0o644), os.WriteFile(dir+"authkey", key, 0o400),
			c.run(node, installPacemaker))
		if err == nil {
			err = p.join(c, node)
		}
		if err != nil {
			return err
		}
	}
	return wait.Poll(timeout, time.Second, func() error { return p.checkSettled(c) })
}

func (pacemaker) movePromoted(clone, node string) string {
	return fmt.Sprintf("crm_resource --resource %[1]s --move --promoted --node %[2]s && crm_resource --wait && "+
		"crm_resource --resource %[1]s --clear", clone, node)
}

// installPacemaker creates the state directories, which a new node lacks.
const installPacemaker = "install -d -o hacluster -g haclient /var/lib/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/log/pacemaker"

func (pacemaker) join(c *cluster, node string) error {
	return c.run(node, background("corosync -f")+
		"; until corosync-cmapctl -g totem.cluster_name >/dev/null 2>&1; do sleep 0.2; done; "+background("pacemakerd"))
}

// checkSettled asks the DC whether all nodes have joined and whether it is idle. "crm_resource --wait" is not used,
// because it runs the scheduler and sleeps for two seconds between its checks.
func (pacemaker) checkSettled(c *cluster) error {
	const script = `dc=$(crmadmin --dc_lookup --quiet --timeout 2s 2>&1) &&
		cibadmin --query --no-children --xpath '//node_state[@crmd>0][@join="member"]' && crmadmin --status "$dc" --timeout 2s`
	output, err := c.Sh(c.Nodes()[0], script)
	if err == nil && (strings.Count(output, "<node_state") != len(c.Nodes()) || !strings.Contains(output, "S_IDLE")) {
		err = fmt.Errorf("a node has not joined, or the DC is busy: %s", output)
	}
	return err
}
