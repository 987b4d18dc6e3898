package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
)

// soleMember is node 1 in a view of its own.
type soleMember struct {
	*Core
	heartbeats *fakeHeartbeats
	clock      time.Time
}

var loneTiming = Timing{Fenced: 6 * time.Second, Unfenced: time.Second, Listen: 2 * time.Second}

// newSoleMember returns node 1 of two. If votes is above 1, it has a majority.
func newSoleMember(votes int) *soleMember {
	n := &soleMember{heartbeats: &fakeHeartbeats{neverHeard: true}, clock: time.Unix(1000, 0)}
	n.Core = New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2}, Timing: loneTiming, Heartbeats: n.heartbeats,
		Features: membership.Features{Level: 7, Oldest: 6}, Quorum: quorum.Config{Votes: map[uint32]int{1: votes, 2: 1}},
		Name: func(id uint32) string { return fmt.Sprint(id) }}, cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
	n.run(5 * time.Second)
	return n
}

func (n *soleMember) run(d time.Duration) {
	for range membership.Ticks(d) {
		settle(n.Core, n.Tick(0, n.clock))
		n.clock = n.clock.Add(membership.TickLength)
	}
}

func TestCore_ListensBeforeItActsWithoutAnUnheardNode(t *testing.T) {
	n := newSoleMember(1)
	want := time.Unix(1000, 0).Add(loneTiming.Listen)
	if s := n.Status(); s.ListenUntil != want || s.Absent[2].FenceAfter.Before(want) {
		t.Errorf("ListenUntil, FenceAfter = %v, %v, want %v for both", s.ListenUntil, s.Absent[2].FenceAfter, want)
	}
	if n.heartbeats.neverHeard = false; !n.Status().ListenUntil.IsZero() {
		t.Errorf("ListenUntil = %v after a heartbeat of gpcs, want none", n.Status().ListenUntil)
	}
}

func TestCore_SilentCorosyncNodeFreezesOnlyAMinority(t *testing.T) {
	for votes, want := range map[int]bool{1: true, 2: false} {
		n := newSoleMember(votes)
		n.HearCorosync(2, n.clock)
		n.run(loneTiming.Fenced - time.Second)
		if f := n.Status().Freeze; !f.Active() || !slices.Equal(f.Heard, []uint32{2}) {
			t.Errorf("with %d votes: Freeze = %+v within the tolerance, want node 2 as heard", votes, f)
		}
		n.run(time.Minute)
		if f := n.Status().Freeze; f.Active() != want || len(f.Heard) > 0 {
			t.Errorf("with %d votes: Freeze = %+v after a long silence, want active = %t and no heard node", votes, f, want)
		}
		confirm := cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "in_ccm", "false", "expected", "down"))
		settle(n.Core, n.StepReplica(replica.Submit{Request: txn.Request{ID: "confirm", Ops: []cib.Op{confirm}}}, n.clock))
		if n.run(time.Second); n.Status().Freeze.Active() {
			t.Errorf("with %d votes: the partition is still frozen after the node was confirmed to be off", votes)
		}
	}
}

func TestCore_IgnoresCorosyncFromNodeThatSendsHeartbeats(t *testing.T) {
	n := newSoleMember(1)
	n.heartbeats.neverHeard, n.heartbeats.silence = false, 200*ms
	if n.HearCorosync(2, n.clock); n.Status().Freeze.Active() {
		t.Errorf("Freeze = %+v, want none", n.Status().Freeze)
	}
}

func TestCore_HearsCorosyncWhileItLeaves(t *testing.T) {
	n := newSoleMember(1)
	n.StepView(membership.Leave{}, n.clock)
	if n.HearCorosync(2, n.clock); len(n.Status().Freeze.Heard) != 1 {
		t.Errorf("Freeze = %+v, want node 2", n.Status().Freeze)
	}
}

func TestCore_IncompatiblePeerFreezesOnlyIfItHasQuorum(t *testing.T) {
	n, peer := newSoleMember(1), membership.Peer{ID: 2, Incarnation: 2}
	n.StepView(membership.Reach{Peer: peer, Up: true}, n.clock)
	for _, quorate := range []bool{false, true, false} {
		hello := membership.Message{Kind: membership.Hello, DC: 2, Quorate: quorate, Features: membership.Features{Level: 5, Oldest: 4}}
		if n.Receive(peer, Message{View: &hello}, n.clock); n.Status().Freeze.Active() != quorate {
			t.Errorf("Freeze = %+v with a peer whose quorum is %t", n.Status().Freeze, quorate)
		}
	}
}
