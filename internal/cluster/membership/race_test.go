package membership

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// deliverOne delivers the oldest message of a random stream.
func (s *testCluster) deliverOne(random *rand.Rand) {
	if len(s.queue) == 0 {
		return
	}
	picked := s.queue[random.IntN(len(s.queue))]
	i := slices.IndexFunc(s.queue, func(e envelope) bool { return e.from == picked.from && e.send.To == picked.send.To })
	e := s.queue[i]
	s.queue = slices.Delete(s.queue, i, i+1)
	if e.send.Message.Kind != Hello {
		s.log.WriteString(e.from.String() + " -> " + e.send.To.String() + " " + e.send.Message.String() + "\n")
	}
	s.step(e.send.To.ID, Receive{e.from, e.send.Message})
}

// Disks on shared storage fail and recover at almost the same time, so several nodes compete for the DC role.
func TestCore_CompetingProposalsDisturbNoMember(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := newTestCluster(t, &datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "nodes", Vals: []string{"4"}}}})
		check := func() {
			for id, c := range s.cores {
				if c.LeaseTerms().Revoked || len(c.View().Members) != len(s.ids) {
					t.Fatalf("seed %d: node %d has %v and Revoked = %t, want all members and a lease:\n%s",
						seed, id, c.View(), c.LeaseTerms().Revoked, &s.log)
				}
			}
		}
		for _, id := range s.ids {
			s.start(id)
		}
		s.deliver()
		for round := range 6 {
			s.log.Reset()
			for _, i := range random.Perm(len(s.ids)) {
				s.step(s.ids[i], Impair{Now: round%2 == 0})
				for range random.IntN(25) {
					s.deliverOne(random)
					check()
				}
			}
			for range 6 * helloTicks {
				for len(s.queue) > 0 {
					s.deliverOne(random)
					check()
				}
				for _, id := range s.ids {
					s.step(id, Tick{})
				}
			}
			s.deliver()
			for id, c := range s.cores {
				if want := s.cores[1].View(); !c.Open() || c.View().Ballot != want.Ballot {
					t.Fatalf("seed %d: node %d has %v and Open() = %t, want %v to be open:\n%s",
						seed, id, c.View(), c.Open(), want, &s.log)
				}
			}
		}
	}
}

func TestCore_OvertakenInstallIsRejected(t *testing.T) {
	s := newTestCluster(t, &datadriven.TestData{})
	s.dropKind[1] = Install
	for _, id := range s.ids {
		s.start(id)
	}
	s.deliver()
	s.cores[3].promised = Ballot{Counter: 9, Node: 2} // node 2 has since abandoned this proposal
	delete(s.dropKind, 1)
	s.run(&datadriven.TestData{Cmd: "tick", CmdArgs: []datadriven.CmdArg{{Key: "5"}}})
	if dc := s.cores[1]; !dc.Open() || len(dc.View().Members) != len(s.ids) {
		t.Errorf("the DC has %v and Open() = %t, want an open view with all nodes:\n%s", dc.View(), dc.Open(), &s.log)
	}
}
