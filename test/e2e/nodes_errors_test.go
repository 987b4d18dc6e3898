package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// killOnLog powers off the victim node the next time that gpcsd on the witness node logs the given text.
func killOnLog(t *testing.T, c *failover.Cluster, victim, witness, text string) (wait func()) {
	t.Helper()
	return onLog(t, c, witness, text, func() error {
		_, err := c.Kill(victim)
		return err
	})
}

// onLog calls action in the background the next time that gpcsd on the witness node logs the given text.
func onLog(t *testing.T, c *failover.Cluster, witness, text string, action func() error) (join func()) {
	t.Helper()
	logged := func() int {
		log, _ := os.ReadFile(c.DiskPath(witness, "/var/log/gpcsd.log"))
		return strings.Count(string(log), text)
	}
	before := logged()
	var done sync.WaitGroup
	done.Go(func() {
		if !wait.Holds(stepTimeout, time.Millisecond, func() bool { return logged() != before }) {
			t.Errorf("%s did not log %q", witness, text)
			return
		}
		if err := action(); err != nil {
			t.Error(err)
		}
	})
	return done.Wait
}

// The new node, or an existing one, dies during pcs cluster node add. The surviving nodes have the same corosync.conf,
// the cluster keeps working, and the node can be added afterwards.
func TestNodeAdd_PeerDies(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 4)
	admin, added := c.Nodes()[0], c.Nodes()[3]
	old := c.Nodes()[:3]
	must(t, c, admin, "pcs", "cluster", "node", "remove", added)
	delayS := 60 // each command changes it, because one without effect fails if the node has lost quorum
	for _, victim := range []string{added, old[2]} {
		wait := killOnLog(t, c, victim, added, `msg="file put"`) // the keys are sent first
		r := runOn(t, c, admin, "pcs", "cluster", "node", "add", added, "--request-timeout=3")
		wait()
		t.Logf("%s died: status %d\n%s%s", victim, r.Code, r.Stdout, r.Stderr)
		if r.Code != 0 && !strings.Contains(r.Stderr, victim) {
			t.Errorf("the error does not name %s: %s", victim, r.Stderr)
		}
		confs := map[string]bool{}
		for _, n := range old {
			if n != victim {
				confs[sh(t, c, n, "cat /etc/corosync/corosync.conf")] = true
				delayS++
				must(t, c, n, "pcs", "property", "set", fmt.Sprintf("cluster-delay=%ds", delayS))
			}
		}
		if len(confs) != 1 {
			t.Errorf("%s died: nodes have different corosync.confs: %v", victim, confs)
		}
		if err := c.Boot(victim); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(r.Stderr, "When the node is reachable, run 'pcs cluster destroy' on it") {
			must(t, c, victim, "pcs", "cluster", "destroy")
		}
		if victim != added { // the new node may have no corosync.conf yet
			must(t, c, admin, "pcs", "cluster", "start", victim)
		}
		if now := sh(t, c, admin, "cat /etc/corosync/corosync.conf"); strings.Contains(now, "name: "+added+"\n") {
			must(t, c, admin, "pcs", "cluster", "sync") // the node that was off has the old file
		} else {
			must(t, c, admin, "pcs", "cluster", "node", "add", added)
		}
		must(t, c, admin, "pcs", "cluster", "start", "--all", "--wait=60")
		for _, n := range c.Nodes() {
			eventually(t, func() error { return checkVotes(c, n, 4) })
		}
		if victim == added {
			must(t, c, admin, "pcs", "cluster", "node", "remove", added)
		}
	}
	eventually(t, func() error { return checkSameCIB(c) })
}

// Another node removes the DC. The remaining nodes elect a new DC and keep working.
func TestNodeRemove_DC(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 4)
	state, err := c.State(c.Nodes()[0])
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(state.View.Members, func(m api.Member) bool { return m.ID == state.View.DC })
	dc := state.View.Members[i].Name
	rest := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return n == dc })
	must(t, c, rest[0], "pcs", "cluster", "node", "remove", dc)
	for _, n := range rest {
		eventually(t, func() error { return checkVotes(c, n, 3) })
		must(t, c, n, "pcs", "property", "set", "cluster-delay=60s")
	}
	if state, err := c.State(rest[0]); err != nil || slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Name == dc }) {
		t.Errorf("%s is still known: %+v, %v", dc, state, err)
	}
	if state, err := c.State(dc); err != nil || state.Running {
		t.Errorf("%s still runs: %+v, %v", dc, state, err)
	}
}

// A node that was off while another node was added has an outdated corosync.conf. It cannot join, and both sides report
// why. It joins as soon as it has the new file.
func TestNodeAdd_OfflineNodeHasOldConfiguration(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 4)
	admin, off, added := c.Nodes()[0], c.Nodes()[2], c.Nodes()[3]
	must(t, c, admin, "pcs", "cluster", "node", "remove", added)
	if _, err := c.Kill(off); err != nil {
		t.Fatal(err)
	}
	must(t, c, admin, "pcs", "cluster", "node", "add", added, "--skip-offline", "--start", "--wait=60")
	if err := c.Boot(off); err != nil {
		t.Fatal(err)
	}
	for _, pair := range [][2]string{{admin, off}, {off, admin}} {
		eventually(t, func() error {
			if output := runOn(t, c, pair[0], "pcs", "status").Stdout; !strings.Contains(output, "Node "+pair[1]+" uses another corosync.conf than this node") {
				return fmt.Errorf("%s does not report the different corosync.conf of %s:\n%s", pair[0], pair[1], output)
			}
			return nil
		})
	}
	must(t, c, admin, "pcs", "cluster", "sync")
	for _, n := range c.Nodes() {
		eventually(t, func() error { return checkVotes(c, n, 4) })
		eventually(t, func() error {
			if output := runOn(t, c, n, "pcs", "status").Stdout; strings.Contains(output, "another corosync.conf") {
				return fmt.Errorf("%s:\n%s", n, output)
			}
			return nil
		})
	}
}

// Link addresses can be changed only while the cluster is stopped. On a running cluster the command fails and changes
// nothing.
func TestLinks_UpdateOnlyWhileStopped(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	node := c.Nodes()[0]
	update := []string{"pcs", "cluster", "link", "update", "0"}
	for i, n := range c.Nodes() {
		address := fmt.Sprintf("10.9.0.%d", i+1)
		sh(t, c, n, "ip addr add "+address+"/24 dev "+interfaceName(t, c, n))
		update = append(update, n+"="+address)
	}
	if r := runOn(t, c, node, update...); r.Code == 0 || !strings.Contains(r.Stderr, "corosync is running") {
		t.Errorf("link update on a running cluster = %+v, want a refusal", r)
	}
	if conf := sh(t, c, node, "cat /etc/corosync/corosync.conf"); strings.Contains(conf, "10.9.0.") {
		t.Errorf("a refused change was made:\n%s", conf)
	}
	must(t, c, node, "pcs", "cluster", "stop", "--all")
	must(t, c, node, update...)
	must(t, c, node, "pcs", "cluster", "start", "--all", "--wait=60")
	for i, n := range c.Nodes() {
		eventually(t, func() error { return checkVotes(c, n, 3) })
		eventually(t, func() error { return checkLinksUp(c, n, 2) })
		if out := must(t, c, n, "corosync-cfgtool", "-s"); !strings.Contains(out, fmt.Sprintf("\taddr\t= 10.9.0.%d\n", i+1)) {
			t.Errorf("%s does not use its new address: %s", n, out)
		}
	}
}
