package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// The fencing ledger survives a cluster stop, but the fencing history does not. A ledger record that was modified on
// disk is detected.
func TestFencing_LedgerSurvivesClusterStop(t *testing.T) {
	slowTier(t)
	c, _ := newFencedCluster(t, 2)
	must(t, c, "node2", "pcs", "stonith", "fence", "node1")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	const proof = "reboot of node1: off verified by status; device fence-node1 by node2"
	for _, node := range c.Nodes() {
		if out := must(t, c, node, "pcs", "stonith", "ledger", "--verify"); strings.Count(out, proof) != 1 {
			t.Errorf("ledger of %s while the cluster is stopped:\n%s", node, out)
		}
	}
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if out := must(t, c, "node1", "pcs", "stonith", "history"); out != "0 events found\n" {
		t.Errorf("want an empty fencing history:\n%s", out)
	}
	must(t, c, "node1", "pcs", "cluster", "stop", "node1")
	must(t, c, "node1", "pcs", "cluster", "start", "node1", "--wait=60")
	for _, node := range c.Nodes() {
		eventually(t, func() error {
			out := must(t, c, node, "pcs", "stonith", "ledger", "--verify")
			if strings.Count(out, proof) != 1 || !strings.Contains(out, "node1 left after it had stopped what it ran") {
				return fmt.Errorf("ledger of %s:\n%s", node, out)
			}
			return nil
		})
	}
	sh(t, c, "node1", "sed -i 's/off verified by status/off reported by the agent/' /var/lib/gpcs/fencing-ledger")
	if r := runOn(t, c, "node1", "pcs", "stonith", "ledger", "--verify"); r.Code == 0 || !strings.Contains(r.Stderr, "was changed after it was written") {
		t.Errorf("the modified ledger passed verification: %s%s", r.Stdout, r.Stderr)
	}
}

// The DC's daemon dies during the delay before a lost node is fenced. The next DC fences the node exactly once.
func TestFencing_DCDiesDuringDelay(t *testing.T) {
	slowTier(t)
	c, p := newFencedCluster(t, 3)
	dc := awaitDC(t, c)
	victim := c.Nodes()[slices.IndexFunc(c.Nodes(), func(n string) bool { return n != dc })]
	must(t, c, dc, "pcs", "stonith", "update", "fence-"+victim, "pcmk_delay_base=2s")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if err := c.Pause(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if out := sh(t, c, dc, "cat /var/log/gpcsd.log"); !strings.Contains(out, "fencing of "+victim) {
			return fmt.Errorf("fencing of %s has not started", victim)
		}
		return nil
	})
	sh(t, c, dc, "kill -9 $(pgrep -xo gpcsd)")
	eventually(t, func() error {
		if got := p.poweredOff(); len(got) == 0 {
			return fmt.Errorf("no node was fenced")
		}
		return nil
	})
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if got := p.poweredOff(); len(got) != 1 || got[0] != victim {
		t.Errorf("powered off %v, want only %s", got, victim)
	}
	if out := must(t, c, dc, "pcs", "stonith", "ledger", "--verify"); !strings.Contains(out, " of "+victim+": off verified by status") {
		t.Errorf("the ledger lacks the verified fencing:\n%s", out)
	}
	activeNode(t, c)
}

// awaitDC waits until there is a DC and returns its name.
func awaitDC(t *testing.T, c *failover.Cluster) string {
	t.Helper()
	dc := ""
	eventually(t, func() error {
		state, err := c.State("node1")
		if err != nil || state.View.DC == 0 {
			return fmt.Errorf("no DC: %v", err)
		}
		dc = fmt.Sprintf("node%d", state.View.DC)
		return nil
	})
	return dc
}

// The DC's daemon dies in the middle of a reboot, while the target is off. The next DC powers the target on.
func TestFencing_DCDiesBetweenOffAndOn(t *testing.T) {
	slowTier(t)
	c, p := newFencedCluster(t, 3)
	dc := awaitDC(t, c)
	victim := c.Nodes()[slices.IndexFunc(c.Nodes(), func(n string) bool { return n != dc })]
	busy := 0
	p.mu.Lock()
	p.allowOn = func() bool {
		if busy++; busy == 1 {
			sh(t, c, dc, "kill -9 $(pgrep -xo gpcsd)")
		}
		return busy > 2 // fail twice, which uses up one member's attempts
	}
	p.mu.Unlock()
	if _, err := c.Kill(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if !slices.Contains(p.log, "on "+victim) {
			return fmt.Errorf("%s stays off after %d tries", victim, busy)
		}
		return nil
	})
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if out := must(t, c, victim, "pcs", "stonith", "ledger", "--verify"); strings.Count(out, " of "+victim+": off verified by status") != 1 {
		t.Errorf("want exactly one verified fencing in the ledger:\n%s", out)
	}
}
