package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// One of a node's two links fails and recovers, in both link modes. No new view forms, CIB changes are still
// replicated, and corosync-cfgtool shows the link states. Passive mode uses the link with the higher priority whenever
// it works.
func TestLinks_FailAndRecover(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	node, other := c.Nodes()[0], c.Nodes()[1]
	var second []string
	for i, n := range c.Nodes() {
		address := fmt.Sprintf("10.9.0.%d", i+1)
		sh(t, c, n, "ip addr add "+address+"/24 dev "+interfaceName(t, c, n))
		second = append(second, n+"="+address)
	}
	must(t, c, node, append(append([]string{"pcs", "cluster", "link", "add"}, second...), "options", "link_priority=10")...)
	view := viewCounter(t, c, node)
	for i, mode := range []string{"passive", "active"} {
		must(t, c, node, "pcs", "cluster", "config", "update", "transport", "link_mode="+mode)
		preferred := []int{1}
		if mode == "active" {
			preferred = []int{0, 1}
		}
		for _, n := range c.Nodes() {
			eventually(t, func() error { return checkLinksUp(c, n, 4) })
			eventually(t, func() error { return checkLinksUsed(c, n, preferred...) })
			if out := must(t, c, n, "corosync-cfgtool", "-s"); strings.Count(out, "\tconnected\n") != 4 || strings.Count(out, "\tlocalhost\n") != 2 {
				t.Errorf("%s: %s: want all links connected:\n%s", mode, n, out)
			}
		}

		sh(t, c, node, "nft add table ip links; nft 'add chain ip links in { type filter hook input priority 0; }'; nft add "+
			"rule ip links in ip daddr 10.9.0.0/24 drop")
		eventually(t, func() error { return checkLinksUsed(c, node, 0) })
		eventually(t, func() error { return checkLinks(c, node, 4, 2) })
		changeCIB(t, c, other, fmt.Sprintf("%dmin", 20+i))
		if out := must(t, c, node, "corosync-cfgtool", "-s"); strings.Count(out, "\tconnected\n") != 2 || strings.Count(out, "\tdisconnected\n") != 2 {
			t.Errorf("%s: want link 1 disconnected in -s:\n%s", mode, out)
		}
		if out := must(t, c, node, "corosync-cfgtool", "-n"); strings.Count(out, " enabled connected mtu: 1397\n") != 2 ||
			strings.Count(out, " enabled mtu: 1397\n") != 2 {
			t.Errorf("%s: want link 1 disconnected in -n:\n%s", mode, out)
		}
		if out := must(t, c, node, "pcs", "status", "--full"); !strings.Contains(out, "(10.9.0.2) is down") {
			t.Errorf("%s: status does not name the link that failed:\n%s", mode, out)
		}

		sh(t, c, node, "nft delete table ip links")
		eventually(t, func() error { return checkLinksUsed(c, node, preferred...) })
		changeCIB(t, c, other, fmt.Sprintf("%dmin", 30+i))
	}
	for _, n := range c.Nodes() {
		if now := viewCounter(t, c, n); now != view {
			t.Errorf("%s: a new view formed: %d, was %d", n, now, view)
		}
	}
	t.Log("the reported knet MTU must follow the interface's MTU")
	sh(t, c, node, "ip link set dev "+interfaceName(t, c, node)+" mtu 9000")
	if out := must(t, c, node, "corosync-cfgtool", "-n"); strings.Count(out, " mtu: 8885\n") != 4 {
		t.Errorf("with an MTU of 9000:\n%s", out)
	}
}

// interfaceName returns the name of a node's network interface.
func interfaceName(t *testing.T, c *failover.Cluster, node string) string {
	t.Helper()
	return sh(t, c, node, "ip -o -4 addr show to 192.168.1.0/24 | awk '{print $2; exit}'")
}

// checkLinksUsed returns an error unless the node uses exactly these links to all its peers.
func checkLinksUsed(c *failover.Cluster, node string, numbers ...int) error {
	state, err := c.State(node)
	if err != nil {
		return err
	}
	wanted := map[int]bool{}
	for _, n := range numbers {
		wanted[n] = true
	}
	for _, l := range state.Links {
		if l.Used != wanted[l.Number] {
			return fmt.Errorf("%s should use links %v: %+v", node, numbers, state.Links)
		}
	}
	return nil
}
