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
