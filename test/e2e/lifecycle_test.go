package e2e

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"gpcs/test/internal/failover"
)

// Two administrators on different nodes each add a node at the same time. Either both commands succeed, or one reports
// the conflict. All nodes end up with the same corosync.conf.
func TestNodeAdd_Concurrent(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 5)
	first, second := c.Nodes()[0], c.Nodes()[1]
	late := c.Nodes()[3:]
	for _, n := range late {
		must(t, c, first, "pcs", "cluster", "node", "remove", n, "--force")
	}
	var wg sync.WaitGroup
	results := make([]failover.Result, 2)
	for i, admin := range []string{first, second} {
		wg.Go(func() { results[i] = runOn(t, c, admin, "pcs", "cluster", "node", "add", late[i]) })
	}
	wg.Wait()
	for i, r := range results {
		if r.Code != 0 {
			if !strings.Contains(r.Stderr, "it was changed concurrently") {
				t.Errorf("adding %s: %s", late[i], r.Stderr)
			}
			must(t, c, []string{first, second}[i], "pcs", "cluster", "node", "add", late[i])
		}
	}
	want := sh(t, c, first, "cat /etc/corosync/corosync.conf")
	for _, n := range c.Nodes() {
		if !strings.Contains(want, "name: "+n+"\n") {
			t.Errorf("%s is not in corosync.conf", n)
		}
		if got := sh(t, c, n, "cat /etc/corosync/corosync.conf"); got != want {
			t.Errorf("%s has a different corosync.conf:\n%s", n, got)
		}
	}
	must(t, c, first, "pcs", "cluster", "start", "--all", "--wait=60")
	for _, n := range c.Nodes() {
		eventually(t, func() error { return checkVotes(c, n, 5) })
	}
}

// Each node is stopped and started in turn. The web site is available after each restart, and in the end all nodes have
// the same membership and CIB.
func TestCluster_RollingRestart(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	site := watchSite(c.Client)
	for _, n := range c.Nodes() {
		other := c.Nodes()[(slices.Index(c.Nodes(), n)+1)%3]
		must(t, c, other, "pcs", "cluster", "stop", n)
		must(t, c, other, "pcs", "cluster", "start", n, "--wait=60")
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
		survivor := activeNode(t, c)
		eventually(t, func() error { return checkHealthy(c, survivor) })
	}
	t.Logf("outage during the moves: %+v", failover.FindOutage(site.Stop()))
	for _, n := range c.Nodes() {
		eventually(t, func() error { return checkVotes(c, n, 3) })
	}
	eventually(t, func() error { return checkSameCIB(c) })
}

// The first of two links is removed and added again, in both link modes, while the CIB is changed. No new view forms,
// and the links keep their numbers.
func TestLinks_RemoveAndAddFirstLink(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	node := c.Nodes()[0]
	for i, mode := range []string{"passive", "active"} {
		must(t, c, node, "pcs", "cluster", "config", "update", "transport", "link_mode="+mode)
		var firstAddr, secondAddr []string
		for i, n := range c.Nodes() {
			address := fmt.Sprintf("10.9.0.%d", i+1)
			sh(t, c, n, "ip addr replace "+address+"/24 dev $(ip -o -4 addr show to 192.168.1.0/24 | awk '{print $2; exit}')")
			firstAddr = append(firstAddr, fmt.Sprintf("%s=192.168.1.%d", n, 10+i))
			secondAddr = append(secondAddr, n+"="+address)
		}
		must(t, c, node, append(append([]string{"pcs", "cluster", "link", "add"}, secondAddr...), "options", "linknumber=2", "mcastport=5500")...)
		for _, n := range c.Nodes() {
			eventually(t, func() error { return checkLinksUp(c, n, 4) })
		}
		view := viewCounter(t, c, node)
		must(t, c, node, "pcs", "cluster", "link", "remove", "0")
		changeCIB(t, c, node, fmt.Sprintf("%dmin", 20+i))
		for _, n := range c.Nodes() {
			eventually(t, func() error { return checkLinksUp(c, n, 2) })
			state, err := c.State(n)
			if err != nil || state.Links[0].Number != 2 {
				t.Errorf("links of %s = %+v, %v; want only link 2", n, state.Links, err)
			}
			if ports := sh(t, c, n, "ss -Hlun | awk '{print $4}'"); !strings.Contains(ports, ":5500") || strings.Contains(ports, ":5405") {
				t.Errorf("%s listens on %s", n, ports)
			}
		}
		must(t, c, node, append([]string{"pcs", "cluster", "link", "add"}, firstAddr...)...)
		must(t, c, node, "pcs", "cluster", "link", "remove", "2")
		changeCIB(t, c, node, fmt.Sprintf("%dmin", 30+i))
		for _, n := range c.Nodes() {
			eventually(t, func() error { return checkLinksUp(c, n, 2) })
		}
		if now := viewCounter(t, c, node); now != view {
			t.Errorf("%s: a new view formed: %d, was %d", mode, now, view)
		}
	}
}

// The only working link cannot be removed without --force.
func TestLinks_RefusesToRemoveLastWorkingLink(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	sh(t, c, "node1", "pcs cluster link add node1=192.168.1.210 node2=192.168.1.211") // no interface has these addresses
	view := viewCounter(t, c, "node1")
	if r := runOn(t, c, "node1", "pcs", "cluster", "link", "delete", "0"); r.Code != 1 || !strings.Contains(r.Stderr, "would be partitioned") {
		t.Fatalf("link delete 0 = %+v, want a refusal", r)
	}
	sh(t, c, "node1", "pcs plan -- cluster link delete 0 --force && pcs cluster link delete 1")
	if now := viewCounter(t, c, "node1"); now != view {
		t.Errorf("a new view formed: %d, was %d", now, view)
	}
}
