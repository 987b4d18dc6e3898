package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// Hosts with and without FIPS mode can form one cluster.
func TestFIPS_MixedCluster(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 3)
	for _, node := range []string{"node1", "node2"} {
		sh(t, c, node, "mkdir -p /usr/lib/fips && cp /usr/sbin/gpcsd /usr/lib/fips/gpcsd")
		install(t, c, node, "/usr/sbin/gpcsd.fips", "#!/bin/sh\nGODEBUG=fips140=on exec /usr/lib/fips/gpcsd \"$@\"\n")
		sh(t, c, node, "mv /usr/sbin/gpcsd.fips /usr/sbin/gpcsd && kill $(pidof gpcsd)")
		eventually(t, func() error {
			if r := runOn(t, c, node, "grep", "-c", "gpcsd starts.*fips=true", "/var/log/gpcsd.log"); r.Code != 0 {
				return fmt.Errorf("%s: gpcsd does not run in FIPS mode: %s%s", node, r.Stdout, r.Stderr)
			}
			return nil
		})
	}
	form(t, c, failover.Layout{})
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	must(t, c, "node3", "pcs", "resource", "create", "app", "ocf:pacemaker:Dummy")
	must(t, c, "node2", "pcs", "status", "wait", "30")
	for _, node := range c.Nodes() {
		if out := sh(t, c, node, "crm_mon -1; corosync-cfgtool -n"); !strings.Contains(out, "Online: [ node1 node2 node3 ]") ||
			strings.Count(out, " connected") != 2 {
			t.Errorf("%s does not see all nodes online and connected:\n%s", node, out)
		}
	}
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitOnline(stepTimeout, "node2", "node3"); err != nil {
		t.Error(err)
	}
}
