package membership

import (
	"testing"

	"github.com/cockroachdb/datadriven"
)

// The last node is paused with a stopped clock, so it notices nothing until it receives a hello from a later view.
func TestLeaseTerms_LaterViewOfOtherNodesRevokesLease(t *testing.T) {
	for name, test := range map[string]struct {
		args []datadriven.CmdArg
		want bool
	}{
		"three nodes": {nil, true},
		"two_node, under which both nodes may have quorum": {
			[]datadriven.CmdArg{{Key: "nodes", Vals: []string{"2"}}, {Key: "two_node"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTestCluster(t, &datadriven.TestData{CmdArgs: test.args})
			for _, id := range s.ids {
				s.start(id)
			}
			s.deliver()
			last := s.ids[len(s.ids)-1]
			paused := s.cores[last]
			s.kill(last)
			s.deliver()
			if v := s.cores[1].View(); v.Has(last) || !v.Quorum.Quorate || paused.LeaseTerms().Revoked {
				t.Fatalf("node 1 has %v, want a quorate view that the paused node does not know of", v)
			}

			paused.Step(Receive{From: s.self[1], Message: new(s.cores[1].hello())})
			if got := paused.LeaseTerms().Revoked; got != test.want {
				t.Errorf("Revoked = %t, want %t", got, test.want)
			}
		})
	}
}

// Node 2 is paused with a stopped clock. It resumes, loses its peer and forms views of its own before it hears that peer.
func TestLeaseTerms_PeerThatIsQuorateAloneRevokesLeaseInPair(t *testing.T) {
	for _, state := range []string{"held", "away"} {
		s := newTestCluster(t, &datadriven.TestData{CmdArgs: []datadriven.CmdArg{
			{Key: "nodes", Vals: []string{"2"}}, {Key: "device_votes", Vals: []string{"1"}}}})
		s.start(1)
		s.start(2)
		s.deliver()
		s.device(2, "held")
		s.link(1, 2, false)
		s.device(2, state)
		s.device(1, "on")
		s.deliver()
		survivor, paused := s.cores[1], s.cores[2]
		if !survivor.View().Quorum.Quorate || paused.View().Quorum.Quorate || paused.LeaseTerms().Revoked {
			t.Fatalf("%s: views = %v and %v, want only the first one to be quorate", state, survivor.View(), paused.View())
		}

		paused.Step(Reach{s.self[1], true})
		survivor.Step(Reach{s.self[2], true})
		paused.Step(Receive{From: s.self[1], Message: new(survivor.hello())})
		survivor.Step(Receive{From: s.self[2], Message: new(paused.hello())})
		if !paused.LeaseTerms().Revoked || survivor.LeaseTerms().Revoked {
			t.Errorf("%s: Revoked = %t on the paused node and %t on its peer, want true and false",
				state, paused.LeaseTerms().Revoked, survivor.LeaseTerms().Revoked)
		}
	}
}
