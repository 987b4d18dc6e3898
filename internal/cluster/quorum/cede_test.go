package quorum

import "testing"

var (
	witnessedPair = Config{Votes: map[uint32]int{1: 1, 2: 1}, DeviceVotes: 1}
	bothNodes     = []uint32{1, 2}
)

// cededBy2 returns the settled memory of a view in which node 2 has ceded its vote.
func cededBy2() Memory {
	first := witnessedPair.Evaluate(bothNodes, Memory{}, false, Override{}).Memory
	return witnessedPair.Evaluate(bothNodes, first, false, Override{CededBy: 2}).Memory.Settled()
}

func TestEvaluate_CededVote(t *testing.T) {
	o := witnessedPair.Evaluate([]uint32{1}, cededBy2(), false, Override{})
	if !o.Quorate || o.Majority || o.Needed != 1 || o.AwaitsPeer {
		t.Errorf("node 1 alone: %+v, want quorum with one vote, and no majority", o)
	}
	o = witnessedPair.Evaluate([]uint32{2}, cededBy2().AfterBoot(), true, Override{})
	if o.Quorate || !o.AwaitsPeer {
		t.Errorf("node 2 with the device: %+v, want it to await its peer", o)
	}
}

func TestIsQuorum_CededVoteUnderOtherSettings(t *testing.T) {
	for _, test := range []struct {
		name   string
		config Config
		member uint32
		want   bool
	}{
		{"a node was added", Config{Votes: map[uint32]int{1: 1, 2: 1, 3: 1}, DeviceVotes: 2}, 1, false},
		{"the node that left was replaced", Config{Votes: map[uint32]int{1: 1, 3: 1}, DeviceVotes: 1}, 1, false},
		{"the device was removed", Config{Votes: witnessedPair.Votes, TwoNode: true}, 2, false},
		{"the peer was removed", Config{Votes: map[uint32]int{2: 1}}, 2, true},
	} {
		if got := test.config.IsQuorum([]uint32{test.member}, cededBy2(), false); got != test.want {
			t.Errorf("%s: IsQuorum(%d) = %v, want %v", test.name, test.member, got, test.want)
		}
	}
}

// Node 2 has returned, and may have settled that view, before it leaves again.
func TestEvaluate_VoteCededAgainNeedsSettling(t *testing.T) {
	returned := witnessedPair.Evaluate(bothNodes, cededBy2(), false, Override{}).Memory
	again := witnessedPair.Evaluate(bothNodes, returned, false, Override{CededBy: 2}).Memory
	if witnessedPair.IsQuorum([]uint32{1}, again, false) {
		t.Errorf("node 1 has quorum alone under %+v, which node 2 may not have stored", again)
	}
}

// Node 1 may not install the view, and would then keep its ceded vote.
func TestEvaluate_UnblockWithPeerKeepsRestriction(t *testing.T) {
	m := witnessedPair.Evaluate(bothNodes, cededBy2(), true, Override{Unblock: true}).Memory
	if witnessedPair.IsQuorum([]uint32{2}, m, true) {
		t.Errorf("node 2 has quorum with the device under %+v, which is not settled", m)
	}
}

func TestDropsRule_CededVote(t *testing.T) {
	alone := witnessedPair.Evaluate([]uint32{1}, cededBy2(), false, Override{}).Memory
	returned := witnessedPair.Evaluate(bothNodes, alone, false, Override{}).Memory
	if witnessedPair.DropsRule(cededBy2(), alone) || witnessedPair.DropsRule(alone, returned) {
		t.Error("DropsRule = true while the ceded vote still restricts quorum, want false")
	}
	if !witnessedPair.DropsRule(returned, returned.Settled()) {
		t.Error("DropsRule = false at the end of a ceded vote, want true: node 1 may still have a lease from it")
	}
}
