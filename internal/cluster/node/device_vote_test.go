package node

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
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

func TestStepView_UsesExclusiveVoteOnlyWithTakeoverAtLease(t *testing.T) {
	for _, tc := range []struct {
		takeover          string
		isExclusive, want bool
	}{{"lease", true, true}, {"lease", false, false}, {"fencing", true, false}} {
		doc, err := txn.Apply(cib.New("pacemaker-3.9", "3.16.2"), txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
			XML: `<crm_config><cluster_property_set id="s"><nvpair id="t" name="takeover" value="` + tc.takeover +
				`"/></cluster_property_set></crm_config>`}}}, "")
		if err != nil {
			t.Fatal(err)
		}
		now, heartbeats := time.Unix(1_800_000_000, 0), &fakeHeartbeats{}
		n := &loneNode{Core: New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2},
			Quorum: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1}, DeviceVotes: 1}, Heartbeats: heartbeats,
			Name: func(uint32) string { return "n" }}, doc, membership.Lineage{})}
		for range 100 {
			n.apply(n.Tick(0, now))
		}
		vote := membership.Device{Votes: true, Decides: true, Exclusive: tc.isExclusive, Ring: n.View().Ring, For: time.Second}
		n.apply(n.StepView(vote, now))
		if got := heartbeats.terms; !got.View.Quorum.Device || got.DeviceExclusive != tc.want {
			t.Errorf("%+v: DeviceExclusive = %t in %s", tc, got.DeviceExclusive, got.View)
		}
		vote.Ring.Counter++
		if n.deviceVote.state = vote; n.deviceVote.isExclusiveFor(n.View()) {
			t.Errorf("%+v: a vote for another ring counts as exclusive", tc)
		}
	}
}
