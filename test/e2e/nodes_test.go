package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// A node is removed from a running cluster and added again. No request is lost, no resource restarts, and the CIB has
// no trace of the node in between.
func TestNodeRemove_AndAddLoseNoRequest(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	node := activeNode(t, c)
	before := nginxPID(t, c, node)
	for _, gone := range c.Nodes() {
		if gone == node {
			continue
		}
		stay := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return n == gone })
		site := watchSite(c.Client)
		must(t, c, node, "pcs", "cluster", "node", "remove", gone)
		if err := c.AwaitOnline(stepTimeout, stay...); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error { return checkHealthy(c, node) })
		for _, n := range stay {
			if cib := must(t, c, n, "pcs", "cluster", "cib"); strings.Contains(cib, gone) {
				t.Errorf("%s still knows %s:\n%s", n, gone, cib)
			}
			eventually(t, func() error { return checkVotes(c, n, 2) })
		}
		if left := sh(t, c, gone, "ls /etc/corosync /var/lib/pacemaker/cib"); strings.Contains(left, "corosync.conf") || strings.Contains(left, "cib.xml") {
			t.Errorf("left on %s:\n%s", gone, left)
		}
		must(t, c, node, "pcs", "cluster", "node", "add", gone, "--start", "--enable", "--wait=60")
		if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error { return checkSameCIB(c) })
		eventually(t, func() error { return checkHealthy(c, node) })
		if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
			t.Errorf("%s: %d requests lost", gone, o.Lost)
		}
		if after := nginxPID(t, c, node); after != before {
			t.Errorf("%s: nginx was restarted: process %s, was %s", gone, after, before)
		}
	}
}

// The active node removes itself. Its resources move first, and the other nodes keep running.
func TestNodeRemove_ActiveNode(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	node := activeNode(t, c)
	must(t, c, node, "pcs", "cluster", "node", "remove", node)
	survivor := activeNode(t, c)
	if survivor == node {
		t.Fatal("the site did not move")
	}
	eventually(t, func() error { return checkHealthy(c, survivor) })
	if r := runOn(t, c, node, "pgrep", "-x", "nginx"); r.Code == 0 {
		t.Errorf("nginx still runs on %s", node)
	}
	for _, n := range c.Nodes() {
		if n == node {
			continue
		}
		eventually(t, func() error { return checkVotes(c, n, 2) })
	}
	// With --force, the cluster can shrink to one node.
	other := c.Nodes()[slices.IndexFunc(c.Nodes(), func(n string) bool { return n != node && n != survivor })]
	must(t, c, survivor, "pcs", "cluster", "node", "remove", other, "--force")
	eventually(t, func() error { return checkVotes(c, survivor, 1) })
	if now := activeNode(t, c); now != survivor {
		t.Errorf("the site moved from %s to %s", survivor, now)
	}
	// A second node is added but not started. The running node must not wait for it.
	site := watchSite(c.Client)
	must(t, c, survivor, "pcs", "cluster", "node", "add", other)
	eventually(t, func() error {
		if state, err := c.State(survivor); err != nil || state.Quorum.Expected != 2 || !state.View.Quorate {
			return fmt.Errorf("%s with a stopped second node, want quorum and 2 expected votes: %+v, %v", survivor, state, err)
		}
		return nil
	})
	must(t, c, survivor, "pcs", "cluster", "start", other, "--wait=60")
	eventually(t, func() error { return checkVotes(c, other, 2) })
	eventually(t, func() error { return checkHealthy(c, survivor) })
	if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
		t.Errorf("%d requests lost", o.Lost)
	}
}

// checkVotes returns an error unless the node is in a quorate view with n members, n votes and n expected votes.
func checkVotes(c *failover.Cluster, node string, n int) error {
	state, err := c.State(node)
	if err != nil {
		return err
	}
	if len(state.View.Members) != n || state.Quorum.Expected != n || state.Quorum.Total != n || !state.View.Quorate {
		return fmt.Errorf("%s does not have %d votes of %d: %+v", node, n, n, state)
	}
	return nil
}

// The token timeout, the key and the links of a running cluster are changed. No new view forms, no request is lost, and
// no resource restarts.
func TestCluster_LiveReconfiguration(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	node := activeNode(t, c)
	before := nginxPID(t, c, node)
	view := viewCounter(t, c, node)
	site := watchSite(c.Client)
	var second []string
	for i, n := range c.Nodes() {
		address := fmt.Sprintf("10.9.0.%d", i+1)
		sh(t, c, n, "ip addr add "+address+"/24 dev $(ip -o -4 addr show to 192.168.1.0/24 | awk '{print $2; exit}')")
		second = append(second, n+"="+address)
	}
	for _, line := range [][]string{
		{"config", "update", "totem", "token=5000"},
		{"config", "update", "totem", "token=1000"},
		{"authkey", "corosync"},
		append([]string{"link", "add"}, second...),
	} {
		must(t, c, node, append([]string{"pcs", "cluster"}, line...)...)
		must(t, c, node, "pcs", "property", "set", "cluster-delay=30s") // the cluster still accepts changes
		must(t, c, node, "pcs", "property", "set", "cluster-delay=60s")
	}
	for _, n := range c.Nodes() {
		eventually(t, func() error { return checkLinksUp(c, n, 4) })
	}
	must(t, c, node, "pcs", "cluster", "link", "remove", "1")
	for _, n := range c.Nodes() {
		eventually(t, func() error { return checkLinksUp(c, n, 2) })
	}
	if now := viewCounter(t, c, node); now != view {
		t.Errorf("a new view formed: %d, was %d", now, view)
	}
	// The key on disk is the one in use, so a node that restarts can join.
	other := c.Nodes()[slices.IndexFunc(c.Nodes(), func(n string) bool { return n != node })]
	must(t, c, node, "pcs", "cluster", "stop", other)
	must(t, c, node, "pcs", "cluster", "start", other, "--wait=60")
	if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { return checkHealthy(c, node) })
	// Remove the first link. The cluster must continue on the other link and keep its resources running.
	must(t, c, node, append([]string{"pcs", "cluster", "link", "add"}, second...)...)
	must(t, c, node, "pcs", "cluster", "link", "remove", "0")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes() {
		eventually(t, func() error { return checkLinksUp(c, n, 2) })
	}
	eventually(t, func() error { return checkHealthy(c, node) })
	if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
		t.Errorf("%d requests lost", o.Lost)
	}
	if after := nginxPID(t, c, node); after != before {
		t.Errorf("nginx was restarted: process %s, was %s", after, before)
	}
}

// viewCounter returns the counter of a node's current view.
func viewCounter(t *testing.T, c *failover.Cluster, node string) uint64 {
	t.Helper()
	state, err := c.State(node)
	if err != nil {
		t.Fatal(err)
	}
	return state.View.Counter
}

// checkLinksUp returns an error unless the node has n links and all are up.
func checkLinksUp(c *failover.Cluster, node string, n int) error { return checkLinks(c, node, n, n) }

// checkLinks returns an error unless the node has n links and the given number of them are up.
func checkLinks(c *failover.Cluster, node string, n, up int) error {
	state, err := c.State(node)
	if err != nil {
		return err
	}
	for _, l := range state.Links {
		if l.Up {
			up--
		}
	}
	if up != 0 || len(state.Links) != n {
		return fmt.Errorf("%s: of %d links %d more should be up: %+v", node, n, up, state.Links)
	}
	return nil
}
