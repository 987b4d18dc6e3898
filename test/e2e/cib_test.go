package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// changeCIB makes a CIB change that can be recognized by its value.
func changeCIB(t *testing.T, c *failover.Cluster, node, value string) {
	t.Helper()
	must(t, c, node, "pcs", "property", "set", "cluster-recheck-interval="+value)
}

func checkProperty(c *failover.Cluster, node, value string) error {
	r, err := c.Do(node, "pcs", "property", "config")
	if err != nil || !strings.Contains(r.Stdout, value) {
		return fmt.Errorf("%s does not show %s: %v\n%s%s", node, value, err, r.Stdout, r.Stderr)
	}
	return nil
}

// checkSameCIB returns an error unless all nodes have the same CIB.
func checkSameCIB(c *failover.Cluster) error {
	var first string
	for _, node := range c.Nodes() {
		r, err := c.Do(node, "pcs", "cluster", "cib")
		if err != nil || r.Code != 0 {
			return fmt.Errorf("%s: %v %s", node, err, r.Stderr)
		}
		if first == "" {
			first = r.Stdout
		}
		if r.Stdout != first {
			return fmt.Errorf("the CIBs of %s and %s differ", node, c.Nodes()[0])
		}
	}
	return nil
}

// A full disk on one node is reported and does not affect the other nodes.
func TestCIB_FullDiskIsReported(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 3)
	if err := c.Configure(failover.Layout{}); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node3", "mount -t tmpfs -o size=128k tmpfs /var/lib/pacemaker; mkdir -p /var/lib/pacemaker/cib;"+
		" dd if=/dev/zero of=/var/lib/pacemaker/filler bs=1k 2>/dev/null; true")
	r := runOn(t, c, "node1", "pcs", "cluster", "start", "--all")
	t.Logf("start with one full disk: status %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	if err := c.AwaitOnline(stepTimeout, "node1", "node2"); err != nil {
		t.Fatal(err)
	}
	changeCIB(t, c, "node1", "7min")
	eventually(t, func() error { return checkProperty(c, "node2", "7min") })
	eventually(t, func() error {
		output := sh(t, c, "node3", "cat /var/log/gpcsd.log; pcs status 2>&1 || true")
		if !strings.Contains(strings.ToLower(output), "no space left") {
			return fmt.Errorf("neither the log nor the status reports the full disk of node3:\n%s", output)
		}
		return nil
	})
	sh(t, c, "node3", "rm -f /var/lib/pacemaker/filler; pcs cluster start")
	if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { return checkSameCIB(c) })
}
