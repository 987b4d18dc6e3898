package membership

import (
	"log/slog"
	"testing"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/base/invariant"
)

// productionCluster returns three nodes in an open view, whose violations return instead of panicking. The test fails
// unless there is one.
func productionCluster(t *testing.T) *testCluster {
	s := newTestCluster(t, &datadriven.TestData{})
	for _, id := range s.ids {
		s.start(id)
	}
	s.deliver()
	s.log.Reset()
	before := invariant.Violations()
	restore := invariant.LogTo(slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if invariant.Violations() == before {
			t.Errorf("no violation was reported:\n%s", &s.log)
		}
		restore()
	})
	return s
}

// wantRecovery checks that all nodes are soon in one open view with a ballot above after, and that no node is left out
// or has its lease revoked on the way.
func (s *testCluster) wantRecovery(after Ballot) {
	s.t.Helper()
	for range 2 * helloTicks {
		s.run(&datadriven.TestData{Cmd: "tick", CmdArgs: []datadriven.CmdArg{{Key: "1"}}})
		for id, c := range s.cores {
			if len(c.View().Members) != len(s.ids) || c.LeaseTerms().Revoked {
				s.t.Fatalf("node %d has %v and Revoked = %t, want all members and a lease:\n%s",
					id, c.View(), c.LeaseTerms().Revoked, &s.log)
			}
		}
	}
	for id, c := range s.cores {
		if v := c.View(); !c.Open() || v.Ballot != s.cores[1].View().Ballot || v.Ballot.Compare(after) <= 0 {
			s.t.Errorf("node %d has %v and Open() = %t, want one open view after %v:\n%s", id, v, c.Open(), after, &s.log)
		}
	}
}

// The node has a later view than its promise says, as if a bug had lowered the promise.
func TestCore_RefusesToInstallEarlierView(t *testing.T) {
	for name, id := range map[string]uint32{"the proposer": 1, "another member": 3} {
		t.Run(name, func(t *testing.T) {
			s := productionCluster(t)
			later := *s.cores[id].view
			later.Ballot.Counter = 9
			s.cores[id].view, s.cores[id].phase = &later, phaseClosed
			s.cores[1].recount.votesChanged = true
			s.step(1, EffectsDone{})
			s.deliver()
			if got := s.cores[id].View().Ballot; got.Compare(later.Ballot) < 0 {
				t.Errorf("node %d went back from view %v to %v", id, later.Ballot, got)
			}
			s.wantRecovery(later.Ballot)
		})
	}
}

func TestCore_RefusesToPromiseLowerBallot(t *testing.T) {
	s := productionCluster(t)
	c := s.cores[3]
	promised := c.promised
	c.promise(c.peers[1], &Message{Kind: Prepare, Ballot: Ballot{Counter: promised.Counter - 1, Node: 1}})
	if len(c.out) != 1 || c.out[0].(Send).Message.Kind != Reject || c.promised != promised || !c.Open() {
		t.Errorf("effects = %v, promised = %v and Open() = %t, want a Reject and no change", c.out, c.promised, c.Open())
	}
}

func TestCore_ReplacesViewAfterInconsistentStep(t *testing.T) {
	for name, damage := range map[string]func(*Core){
		"the promise has decreased": func(c *Core) {
			before := c.promised
			c.promised = Ballot{}
			c.checkStep(before)
		},
		"the view is valid after a later promise": func(c *Core) { c.promised.Counter++ },
		"a member has opened the view":            func(c *Core) { c.phase = phaseOpenedLate },
	} {
		t.Run(name, func(t *testing.T) {
			s := productionCluster(t)
			view := s.cores[3].View()
			damage(s.cores[3])
			s.step(3, Tick{})
			if s.cores[3].Open() {
				t.Error("the view is still open on the node with the inconsistent state")
			}
			s.wantRecovery(view.Ballot)
		})
	}
}

func TestCore_RefusesViewThatThePromisesDoNotAllow(t *testing.T) {
	for name, promises := range map[string]map[uint32]Message{
		"a member has not promised":   {2: {}},
		"a better CIB is not adopted": {2: {}, 3: {Stamp: Stamp{Lineage: Lineage{Ballot: Ballot{Counter: 1}}}}},
	} {
		t.Run(name, func(t *testing.T) {
			s := productionCluster(t)
			dc := s.cores[1]
			view := dc.View()
			dc.propose(view.Members)
			dc.proposal.promises = promises
			clear(dc.proposal.waiting)
			dc.advanceProposal()
			if dc.View() != view {
				t.Errorf("the proposer has installed %v, want it to keep %v", dc.View(), view)
			}
			s.wantRecovery(view.Ballot)
		})
	}
}
