package node

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

func TestStepView_DoesNotCountExpiredDeviceVote(t *testing.T) {
	for _, tc := range []struct {
		stall       time.Duration
		wantQuorate bool
	}{{time.Second, true}, {2 * time.Second, false}} {
		now := time.Unix(1_800_000_000, 0)
		n := &loneNode{Core: New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2},
			Quorum: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1}, DeviceVotes: 1}, Heartbeats: &fakeHeartbeats{},
			Name: func(uint32) string { return "n" }}, cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})}
		for range 100 {
			n.apply(n.Tick(0, now))
		}
		n.apply(n.StepView(membership.Device{Votes: true, Decides: true, Ring: n.View().Ring, For: 2 * time.Second}, now))
		before := n.View()
		if !before.Quorum.Quorate {
			t.Fatalf("%s is not quorate with the vote", before)
		}
		n.apply(n.StepView(membership.Lease{Held: false}, now.Add(tc.stall)))
		if v := n.View(); v == before || v.Quorum.Quorate != tc.wantQuorate {
			t.Errorf("after a stall of %v: got %s, want a new view with quorate = %t", tc.stall, v, tc.wantQuorate)
		}
	}
}
