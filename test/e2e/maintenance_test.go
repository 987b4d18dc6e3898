package e2e

import (
	"errors"
	"strings"
	"testing"

	"gpcs/test/failover"
)

// Whoever works on the network has told the cluster to leave all alone: an address stays
// where it is, whatever becomes of the quorum meanwhile.
func TestUnmanagedAddressesOutliveTheQuorum(t *testing.T) {
	c := tutorial(t, 3)
	must(t, c, "node1", "pcs", "property", "set", "no-quorum-policy=stop")
	node := active(t, c)
	has := func(when string) {
		t.Helper()
		if out := sh(t, c, node, "ip -br address"); !strings.Contains(out, failover.VIP+"/") {
			t.Errorf("%s the address is gone:\n%s", when, out)
		}
	}
	alone := func(when string) {
		t.Helper()
		sh(t, c, node, ">/var/log/gpcsd.log")
		if _, err := c.Cut(node); err != nil {
			t.Fatal(err)
		}
		logged := func(text string) {
			t.Helper()
			eventually(t, func() error {
				if do(t, c, node, "grep", "-q", text, "/var/log/gpcsd.log").Code != 0 {
					return errors.New(node + " does not log: " + text)
				}
				return nil
			})
		}
		logged("membership lease lost")
		has(when + ", without quorum,")
		if err := c.Heal(node); err != nil {
			t.Fatal(err)
		}
		logged("membership lease acquired")
		has(when + ", with a quorum again,")
		if err := c.AwaitOnline(patience, c.Nodes()...); err != nil {
			t.Fatal(err)
		}
	}
	must(t, c, "node1", "pcs", "property", "set", "maintenance-mode=true")
	alone("in maintenance mode")
	for range 3 { // who leaves last has no quorum for a moment
		must(t, c, "node1", "pcs", "cluster", "stop", "--all")
		has("after the cluster's stop")
		must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	}
	must(t, c, "node1", "pcs", "property", "set", "maintenance-mode=false")
	must(t, c, "node1", "pcs", "resource", "unmanage", "virtual_ip", "web_server")
	alone("unmanaged")
	if now := active(t, c); now != node {
		t.Errorf("the site is on %s, not on %s", now, node)
	}
}
