package daemons

import (
	"testing"
	"time"

	"gpcs/internal/api"
)

// runOnPair boots a protected pair, and runs script once it has settled.
func runOnPair(t *testing.T, script func(*scenario)) {
	simulate(t, layout{members: 2, isProtected: true, lacksDatabase: true}, func(c *cluster) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			s := &scenario{c, t}
			s.settle()
			script(s)
		}()
		<-done
	})
}

// runWithoutWitness powers the witness of a protected pair off, and runs script once both nodes have lost the vote.
func runWithoutWitness(t *testing.T, script func(*scenario)) {
	runOnPair(t, func(s *scenario) {
		s.powerOff(s.witness)
		s.awaitState("node1", "no vote from the witness", func(state api.State) bool { return !state.Quorum.Device })
		script(s)
	})
}

// keepsRunningAlone checks that a node takes over solo, and then outlasts its watchdog without an agent call.
func (s *scenario) keepsRunningAlone(name string) {
	s.t.Helper()
	s.awaitActive("solo", name)
	s.must(name, "pcs status wait 60")
	s.takeCalls()
	time.Sleep(protectedWatchdogWait)
	s.awaitPartition(true, name)
	if calls := s.takeCalls(); len(calls) > 0 {
		s.t.Errorf("agent calls while %s runs alone = %q, want none", name, calls)
	}
}

func TestCede_NodesStopInTurn(t *testing.T) {
	runWithoutWitness(t, func(s *scenario) {
		s.expectOmits("node1", "pcs plan cluster stop node2", "quorum")
		s.expectOmits("node1", "pcs cluster stop node2", "Warning")
		s.keepsRunningAlone("node1")
		s.must("node2", "pcs cluster start")
		s.awaitPartition(true, "node1", "node2")
		s.expectOmits("node1", "pcs cluster stop", "Warning")
		s.keepsRunningAlone("node2")
	})
}

func TestCede_BeforeLossOfWitnessIsNoticed(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Second, 3 * time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			runOnPair(t, func(s *scenario) {
				s.must("node2", "pcs cluster stop --pacemaker")
				s.powerOff(s.witness)
				time.Sleep(delay)
				s.must("node2", "pcs cluster stop")
				s.keepsRunningAlone("node1")
			})
		})
	}
}

// The node that leaves still reaches the witness, so only its peer can find out that the vote will lapse.
func TestCede_BeforePeerNoticesLossOfWitness(t *testing.T) {
	runOnPair(t, func(s *scenario) {
		s.must("node2", "pcs cluster stop --pacemaker")
		s.inBackground(func() { s.cut(s.node("node1"), []*node{s.witness}, 2*time.Minute) })
		time.Sleep(time.Millisecond)
		s.must("node2", "pcs cluster stop")
		s.keepsRunningAlone("node1")
	})
}

func TestCede_NodeWaitsForItsPeer(t *testing.T) {
	runWithoutWitness(t, func(s *scenario) {
		s.must("node2", "pcs cluster stop")
		s.powerOff(s.node("node1"))
		s.must("node2", "pcs cluster start")
		s.awaitOutput("node2", "pcs status", "node2 has no quorum until it reaches node1", "pcs quorum unblock")
		s.expectRefusal("node2", "pcs quorum unblock --yes", "lacks the quorum device's vote")
		s.boot(s.witness)
		s.awaitState("node2", "the witness's vote", func(state api.State) bool { return state.Quorum.Device })
		s.awaitPartition(false, "node2")
		s.must("node2", "pcs quorum unblock --yes")
		s.keepsRunningAlone("node2")
	})
}

func TestCede_NotWhenBothNodesStop(t *testing.T) {
	runWithoutWitness(t, func(s *scenario) {
		s.must("node1", "pcs cluster stop --pacemaker")
		s.must("node2", "pcs cluster stop")
		s.powerOff(s.node("node1"))
		s.boot(s.witness)
		s.must("node2", "pcs cluster start")
		s.awaitPartition(true, "node2")
	})
}

func TestCede_FailedDiskKeepsNodeInCluster(t *testing.T) {
	runWithoutWitness(t, func(s *scenario) {
		s.must("node2", "pcs cluster stop --pacemaker")
		s.world.Quietly(func() { s.locked(func() { s.node("node2").SetDiskFailed(true) }) })
		s.expectRefusal("node2", "pcs cluster stop", api.VoteNotCeded)
		s.awaitPartition(true, "node1", "node2")
		s.must("node2", "pcs cluster stop --force")
		s.awaitPartition(false, "node1")
	})
}
