package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// install writes an executable file on a node.
func install(t *testing.T, c *failover.Cluster, node, path, text string) {
	t.Helper()
	cmd := c.Command(node, "sh", "-c", "cat >"+path+" && chmod 755 "+path)
	cmd.Stdin = strings.NewReader(text)
	if err := c.Run(node, cmd); err != nil {
		t.Fatal(err)
	}
}

// peerOf returns the other node of a two-node cluster.
func peerOf(node string) string { return map[string]string{"node1": "node2", "node2": "node1"}[node] }

// A dead node's resources are recovered only after its power is confirmed to be off.
func TestFencing_PrecedesRecovery(t *testing.T) {
	fastTier(t)
	c, p := newFencedCluster(t, 2)
	victim := activeNode(t, c)
	survivor := peerOf(victim)
	p.setFaults(true, false)
	if _, err := c.Kill(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if out := must(t, c, survivor, "pcs", "status"); !strings.Contains(out, "Failed Fencing Actions") || !strings.Contains(out, "UNCLEAN") {
			return fmt.Errorf("the status does not show the failed fencing:\n%s", out)
		}
		return nil
	})
	if r := failover.Get(c.Client, failover.VIP); r.Err == nil {
		t.Fatalf("the virtual IP moved to %s without proof", r.Body)
	}
	if out := must(t, c, survivor, "pcs", "status"); !strings.Contains(out, "no route to the power switch") ||
		!strings.Contains(out, "'pcs stonith confirm "+victim+"'") {
		t.Errorf("the status lacks the reason for the blocked recovery, or the command that resolves it:\n%s", out)
	}
	p.setFaults(false, false)
	if now := activeNode(t, c); now != survivor {
		t.Fatalf("the site is on %s, want %s", now, survivor)
	}
	out := must(t, c, survivor, "pcs", "stonith", "history")
	if !strings.Contains(out, "reboot of "+victim+" successful") {
		t.Errorf("the history lacks the successful reboot:\n%s", out)
	}
	if out := must(t, c, survivor, "pcs", "stonith", "ledger", "--verify"); !strings.Contains(out, "off verified by status") {
		t.Errorf("the ledger lacks the verified fencing:\n%s", out)
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
}

// In a split brain of two nodes, one node is powered off and the preferred node gets the virtual IP. Afterwards both
// nodes are members again.
func TestFencing_SplitBrainHasOneSurvivor(t *testing.T) {
	slowTier(t)
	c, p := newFencedCluster(t, 2)
	for round := range 3 {
		before := len(p.poweredOff())
		owners := watchOwners(t, c)
		if _, err := c.Cut("node1"); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error {
			if got := p.poweredOff()[before:]; len(got) == 0 {
				return fmt.Errorf("no node was fenced")
			}
			return nil
		})
		eventually(t, func() error { return c.AwaitSettled(stepTimeout) })
		if got := p.poweredOff()[before:]; len(got) != 1 || got[0] != "node1" {
			t.Fatalf("round %d: powered off %v, want only node1", round, got)
		}
		if now := activeNode(t, c); now != "node2" {
			t.Errorf("round %d: the site is on %s, want node2", round, now)
		}
		events, err := owners.Stop()
		if err != nil {
			t.Fatal(err)
		}
		if _, twice := failover.HeldTwice(events); twice {
			t.Errorf("two nodes had the virtual IP: %+v", events)
		}
		must(t, c, "node2", "pcs", "resource", "move", "virtual_ip", "node1")
		eventually(t, func() error {
			if r := failover.Get(c.Client, failover.VIP); r.Body != "node1" {
				return fmt.Errorf("the site is on %s, %v", r.Body, r.Err)
			}
			return nil
		})
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
	}
}

// A split brain of two nodes has one survivor when each node has a BMC and the built-in fence_ipmilan is used.
func TestFencing_SplitBrainWithBMCs(t *testing.T) {
	fastTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	if err := c.FenceByBMC("node2", "2s"); err != nil {
		t.Fatal(err)
	}
	if activeNode(t, c) != "node1" {
		must(t, c, "node1", "pcs", "resource", "move", "virtual_ip", "node1")
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	owners := watchOwners(t, c)
	if _, err := c.Cut("node1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if r := failover.Get(c.Client, failover.VIP); r.Body != "node2" {
			return fmt.Errorf("the site is on %s, %v", r.Body, r.Err)
		}
		return nil
	})
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	events, err := owners.Stop()
	if err != nil {
		t.Fatal(err)
	}
	if _, twice := failover.HeldTwice(events); twice {
		t.Errorf("two nodes had the virtual IP: %+v", events)
	}
	ledger := must(t, c, "node2", "pcs", "stonith", "ledger", "--verify")
	if strings.Count(ledger, "reboot of node1: off verified by status; device fence-node1 by node2") != 1 || strings.Contains(ledger, "of node2") {
		t.Errorf("want one verified reboot of node1 and none of node2 in the ledger:\n%s", ledger)
	}
	for _, node := range c.Nodes() {
		if log := sh(t, c, node, "cat /var/log/gpcsd.log"); strings.Contains(log, "password="+sandbox.BMCPassword) {
			t.Errorf("%s logged the BMC's password", node)
		}
	}
}

// A device that reports success while the machine is still on is not trusted. An administrator's confirmation is
// trusted.
func TestFencing_RequiresProof(t *testing.T) {
	slowTier(t)
	c, p := newFencedCluster(t, 2)
	for _, node := range c.Nodes() {
		must(t, c, "node1", "pcs", "stonith", "update", "fence-"+node, "pcmk_reboot_timeout=2s")
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	victim := activeNode(t, c)
	survivor := peerOf(victim)
	p.setFaults(false, true)
	if err := c.Pause(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if out := must(t, c, survivor, "pcs", "status"); !strings.Contains(out, "still on") {
			return fmt.Errorf("the status does not show that the node is still on:\n%s", out)
		}
		return nil
	})
	p.setFaults(true, false)
	if _, err := c.Kill(victim); err != nil {
		t.Fatal(err)
	}
	must(t, c, survivor, "pcs", "stonith", "confirm", victim, "--force")
	if now := activeNode(t, c); now != survivor {
		t.Errorf("the site is on %s, want %s", now, survivor)
	}
}

// confirmPausedNode pauses the active node, manually confirms that it is fenced, and then resumes it.
func confirmPausedNode(t *testing.T, reaction string) (c *failover.Cluster, victim, survivor string) {
	c, p := newFencedCluster(t, 2)
	if reaction != "" {
		must(t, c, "node1", "pcs", "property", "set", "fence-reaction="+reaction)
	}
	victim = activeNode(t, c)
	survivor = peerOf(victim)
	p.setFaults(true, false)
	if err := c.Pause(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if r := runOn(t, c, survivor, "pcs", "stonith", "confirm", victim, "--force"); r.Code != 0 {
			return fmt.Errorf("%s", r.Stderr)
		}
		return nil
	})
	if err := c.Resume(victim); err != nil {
		t.Fatal(err)
	}
	return c, victim, survivor
}

// An administrator wrongly confirms that a live node is off. When the node learns that it was fenced, it releases its
// resources and rejoins as a new member.
func TestFencing_LiveTargetRejoins(t *testing.T) {
	slowTier(t)
	c, victim, _ := confirmPausedNode(t, "")
	// The node restarts its cluster services, possibly after it has already been seen online.
	eventually(t, func() error { return c.AwaitSettled(stepTimeout) })
	if log := sh(t, c, victim, "cat /var/log/gpcsd.log"); !strings.Contains(log, "this node was fenced and is still alive") {
		t.Error("the node did not learn that it was fenced")
	}
	owners := watchOwners(t, c)
	time.Sleep(500 * time.Millisecond) // let the watcher take some samples
	events, err := owners.Stop()
	if err != nil {
		t.Fatal(err)
	}
	if _, twice := failover.HeldTwice(events); twice {
		t.Errorf("two nodes have the virtual IP: %+v", events)
	}
}

// With fence-reaction set, a node that learns of its own fencing leaves the cluster or resets its machine.
func TestFencing_FenceReaction(t *testing.T) {
	slowTier(t)
	c, victim, survivor := confirmPausedNode(t, "stop")
	eventually(t, func() error {
		log := sh(t, c, victim, "cat /var/log/gpcsd.log")
		if r := runOn(t, c, victim, "pcs", "status"); r.Code == 0 || !strings.Contains(log, "while it was alive; leaving the cluster") {
			return fmt.Errorf("the node has not left the cluster:\n%s", r.Stdout)
		}
		return nil
	})
	if now := activeNode(t, c); now != survivor {
		t.Errorf("the site is on %s, want %s", now, survivor)
	}
	c, victim, _ = confirmPausedNode(t, "panic")
	eventually(t, func() error {
		if r, err := c.Do(victim, "true"); err == nil && r.Code == 0 {
			return fmt.Errorf("%s is still running", victim)
		}
		return nil
	})
}
