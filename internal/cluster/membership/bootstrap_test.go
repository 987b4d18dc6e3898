package membership

import (
	"gpcs/internal/cluster/quorum"
	"testing"
	"time"
)

// A node that starts slightly before the others must not form a view of its own.
func TestNodesStillArriving_WaitsForMostNodes(t *testing.T) {
	for _, tc := range []struct {
		name      string
		tick      int
		peers     int
		wasInView bool
		want      bool
	}{
		{"alone", 2 * startTicks, 0, false, true},
		{"half of the nodes", 2 * startTicks, 7, false, true},
		{"most nodes", 2 * startTicks, 8, false, false},
		{"a peer has been in a view", 2 * startTicks, 1, true, false},
		{"the wait is over", connectTicks, 0, false, false},
	} {
		c := &Core{nowTick: tc.tick,
			cfg: Config{Nodes: make([]uint32, 16), LargeCluster: 16}}
		for range tc.peers {
			c.byID = append(c.byID, &peer{up: true, hello: &Message{WasInView: tc.wasInView}})
		}
		if got := c.nodesStillArriving(); got != tc.want {
			t.Errorf("%s: nodesStillArriving() = %t, want %t", tc.name, got, tc.want)
		}
	}
}

// Node 2 has died while the daemon of node 1 was restarting.
func TestAwaitsFirstMembers_EndsBeforeTheInheritedLease(t *testing.T) {
	for _, tc := range []struct {
		tick          int
		twoNode, want bool
	}{{90, true, true}, {96, true, false}, {96, false, true}} {
		c := New(Config{Self: Peer{1, 2}, Nodes: []uint32{1, 2}, LeaseTicks: 100, LargeCluster: 16, Tolerance: func() time.Duration { return time.Minute },
			Quorum: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1}, TwoNode: tc.twoNode}, Memory: quorum.Memory{Round: 1, Last: []uint32{1, 2}, SeenAll: true},
			Stamp: func() Stamp { return Stamp{} }})
		c.nowTick = tc.tick
		if got := c.awaitsFirstMembers([]Peer{c.cfg.Self}); got != tc.want {
			t.Errorf("%+v: awaitsFirstMembers() = %t", tc, got)
		}
	}
}
