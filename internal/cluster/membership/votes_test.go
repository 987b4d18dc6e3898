package membership

import (
	"testing"

	"gpcs/internal/cluster/quorum"
)

// Node 3 never stored the view {2, 3, 4}, so nodes 1 and 3 could still gain quorum through the tie breaker.
func TestCore_ViewWithoutQuorumKeepsEarlierMemory(t *testing.T) {
	votes := quorum.Config{Votes: map[uint32]int{1: 1, 2: 1, 3: 1, 4: 1}, TieBreaker: &quorum.TieBreaker{}}
	unconfirmed := votes.Evaluate([]uint32{2, 3, 4}, quorum.Memory{Last: []uint32{1, 2, 3, 4}, Round: 1}, false, quorum.Override{})
	half := votes.Evaluate([]uint32{2, 4}, unconfirmed.Memory, false, quorum.Override{})
	for name, outcome := range map[string]quorum.Outcome{"nodes 2, 3 and 4": unconfirmed, "nodes 2 and 4": half} {
		c := &Core{view: &View{Quorum: outcome}, memory: outcome.Memory}
		c.settleMemory()
		if got := votes.IsQuorum([]uint32{2, 4}, c.memory, false); got != outcome.Quorate {
			t.Errorf("after a view of %s has opened: Enough(2, 4) = %v, want %v", name, got, outcome.Quorate)
		}
	}
}
