package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// CreateSample configures a typical cluster on all nodes: the tutorial's web site, a promotable database, a group, a
// failed resource and a disabled resource. It adds Dummy resources until the total reaches resources. If fencing is
// true, BMCs fence the nodes, and a fenced node stays off.
func CreateSample(c *failover.Cluster, resources int, fencing bool) error {
	if err := c.Form(failover.Layout{}); err != nil {
		return err
	}
	if fencing {
		if err := c.FenceByBMC("", "", "pcmk_reboot_action=off"); err != nil {
			return err
		}
	}
	lines := slices.Clone(sampleCommands)
	if resources > sampleResources { // new resources cannot be running, so skip the probes
		lines = append(lines, "property set enable-startup-probes=false")
	}
	for i := 1; i <= resources-sampleResources; i++ {
		lines = append(lines, fmt.Sprintf("resource create app-%03d ocf:heartbeat:Dummy op monitor interval=10min", i))
	}
	// Apply all commands as one change.
	if _, err := c.Sh("node1", "set -e; cd /root; pcs cluster cib new.xml; cp new.xml old.xml\npcs -f new.xml "+
		strings.Join(lines, "\npcs -f new.xml ")+"\npcs cluster cib-push new.xml diff-against=old.xml"); err != nil {
		return err
	}
	return c.AwaitSettled(4 * time.Minute)
}

// CreateHistory runs a few commands so that the history has events. It leaves the last node in standby.
func CreateHistory(c *failover.Cluster) error {
	nodes := c.Nodes()
	for _, line := range []string{
		`pcs resource update web_server op monitor timeout=40s interval=10s --reason "slow since the upgrade"`,
		"pcs resource move shop node2",
		"pcs node standby " + nodes[len(nodes)-1] + ` --reason "new disks"`,
		"pcs resource cleanup mail",
	} {
		if _, err := c.Sh("node1", line); err != nil {
			return err
		}
		// Wait after each command, so that its effects form their own event group.
		if err := c.AwaitSettled(time.Minute); err != nil {
			return err
		}
	}
	return nil
}

// sampleResources is the number of resources that sampleCommands creates, including db-clone and shop.
const sampleResources = 9

// sampleCommands are the pcs commands that create the sample resources.
var sampleCommands = []string{
	"resource defaults update resource-stickiness=100",
	"resource create virtual_ip ocf:heartbeat:IPaddr2 ip=" + failover.VIP + " cidr_netmask=24 op monitor interval=30s",
	"resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor timeout=20s interval=10s",
	"constraint colocation add web_server with virtual_ip INFINITY",
	"constraint order virtual_ip then web_server",
	"resource create db ocf:heartbeat:Stateful op monitor interval=30s role=Promoted op monitor interval=31s role=Unpromoted promotable",
	"resource create cart ocf:heartbeat:Dummy --group shop",
	"resource create payments ocf:heartbeat:Dummy --group shop",
	"constraint order promote db-clone then start shop",
	"constraint location shop prefers node1=50",
	"resource create mail ocf:heartbeat:nginx configfile=/etc/nginx/mail.conf",
	"resource create backup ocf:heartbeat:Dummy",
	"resource meta backup target-role=Stopped",
}

// User and Password are the administrator's credentials on all nodes.
const User, Password = "hacluster", sandbox.Password
