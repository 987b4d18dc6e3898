package lrm

import (
	"testing"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

func TestCore_DelayedActivationNeedsTheLease(t *testing.T) {
	ordered := time.Unix(1000, 0)
	due := ordered.Add(time.Second)
	for _, tc := range []struct {
		operation string
		now       Now
		want      string // the action that the agent runs; "" = none
	}{
		{ophistory.Start, Now{Time: due}, ophistory.Start},
		{ophistory.Start, Now{Time: due, NoLease: true}, ""},
		{ophistory.Start, Now{Time: due, Epoch: 1}, ""},
		{ophistory.Promote, Now{Time: due}, ophistory.Promote},
		{ophistory.Promote, Now{Time: due, NoLease: true}, ophistory.Monitor},
		{ophistory.MigrateFrom, Now{Time: due, Epoch: 1}, ophistory.Monitor},
		{ophistory.Stop, Now{Time: due, Epoch: 1, NoLease: true}, ophistory.Stop},
	} {
		c := New(0)
		c.Do(Now{Time: ordered}, ophistory.Op{Rsc: graph.Resource{ID: "db"}, Operation: tc.operation, StartDelayMS: 1000})
		got, reported := "", false
		for _, e := range c.Tick(tc.now) {
			switch e := e.(type) {
			case Run:
				got = e.Op.Operation
			case Report:
				reported = true
			}
		}
		if got != tc.want || reported != (tc.want == "") {
			t.Errorf("%s at %+v: ran %q, reported %v; want %q", tc.operation, tc.now, got, reported, tc.want)
		}
	}
}

// A node that resumes after a stall finds its connection replaced. That is not a failure of the remote node.
func TestCore_LostConnectionIsNotAFailureWithoutLease(t *testing.T) {
	for _, noLease := range []bool{false, true} {
		n := newTestNode(t)
		monitor := dbOp(ophistory.Monitor)
		monitor.Rsc = graph.Resource{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}
		n.request(monitor)
		n.end(ophistory.Outcome{})
		n.now.NoLease = noLease
		n.apply(n.core.RunMonitorsNow(n.now, "far"))
		if ran := len(n.runs) > 0; ran == noLease {
			t.Fatalf("NoLease = %t: the monitor ran = %t, want %t", noLease, ran, !noLease)
		}
		if n.now.NoLease = false; noLease {
			if n.apply(n.core.Recheck(n.now)); len(n.runs) != 1 || !n.runs[0].Op.Probe() {
				t.Errorf("runs after the lease has returned = %+v, want one probe", n.runs)
			}
		}
	}
}
