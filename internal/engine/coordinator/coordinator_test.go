package coordinator

import (
	"testing"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
)

// status returns the status of node 1 as the DC of an open view.
func status(number uint64, quorate bool, members ...uint32) node.Status {
	v := &membership.View{Ballot: membership.Ballot{Counter: number, Node: 1}, DC: 1, Quorum: quorum.Outcome{Quorate: quorate}}
	for _, id := range members {
		v.Members = append(v.Members, membership.Peer{ID: id, Incarnation: 1})
	}
	return node.Status{Self: v.Members[0], View: v, Open: true}
}

func TestTracker_Update(t *testing.T) {
	lease := func(s node.Status, isolations int, isolated bool) node.Status {
		s.Isolations, s.Isolated = isolations, isolated
		return s
	}
	type result struct {
		withdraw, recheck, memberLost bool
		view                          uint64 // the expected view number, or 0 for none
	}
	var tracker Tracker
	for _, step := range []struct {
		name   string
		status node.Status
		want   result
	}{
		{"first view", status(1, true, 1, 2, 3), result{view: 1}},
		{"no change", status(1, true, 1, 2, 3), result{}},
		{"partitioned", lease(status(2, false, 1), 1, true), result{withdraw: true, memberLost: true, view: 2}},
		{"quorate, lease not back yet", lease(status(3, true, 1, 2), 1, true), result{}},
		{"lease back", lease(status(3, true, 1, 2), 1, false), result{recheck: true, view: 3}},
		{"loss in a skipped snapshot", lease(status(4, true, 1, 2), 2, false), result{withdraw: true, recheck: true, view: 4}},
	} {
		a := tracker.Update(step.status, []Node{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}, {ID: 3, Name: "n3"}})
		got := result{withdraw: a.Withdraw, recheck: a.Recheck, memberLost: a.MemberLost}
		if a.View != nil {
			got.view = a.View.Number
		}
		if got != step.want {
			t.Errorf("%s: Update() = %+v, want %+v", step.name, got, step.want)
		}
	}
}

func TestAcceptingView(t *testing.T) {
	for _, tc := range []struct {
		operation      string
		quorate, lease bool
		want           uint64
	}{
		{ophistory.Start, true, true, 5},
		{ophistory.Start, true, false, 0},
		{ophistory.Promote, true, false, 0},
		{ophistory.MigrateFrom, true, false, 0},
		{ophistory.Stop, true, false, 5},
		{ophistory.Start, false, false, 5},
	} {
		if got := AcceptingView(status(5, tc.quorate, 1, 2), tc.lease, 0, 1, &graph.Action{Operation: tc.operation}); got != tc.want {
			t.Errorf("AcceptingView(%+v) = %d, want %d", tc, got, tc.want)
		}
	}
}

func TestAcceptingView_DataWaitsForTheLongerTolerance(t *testing.T) {
	s := status(5, true, 1, 2)
	s.DataTolerance = 6 * time.Second
	for _, tc := range []struct {
		agent, operation string
		agreed           time.Duration
		want             uint64
	}{
		{"pgsql", "start", time.Second, 0},
		{"pgsql", "promote", time.Second, 0},
		{"pgsql", "start", s.DataTolerance, 5},
		{"pgsql", "stop", time.Second, 5},
		{"IPaddr2", "start", time.Second, 5},
	} {
		a := &graph.Action{Operation: tc.operation, Rsc: &graph.Resource{Class: "ocf", Provider: "heartbeat", Type: tc.agent}}
		if got := AcceptingView(s, true, tc.agreed, 1, a); got != tc.want {
			t.Errorf("AcceptingView(%+v) = %d, want %d", tc, got, tc.want)
		}
	}
}
