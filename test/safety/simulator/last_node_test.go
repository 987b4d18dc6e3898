package simulator

import (
	"testing"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

func TestCheckSwitchOff_LastNodeMayFenceItselfOnlyForFailedStop(t *testing.T) {
	stop := func(rc int) ophistory.Result {
		op := ophistory.Op{Rsc: graph.Resource{ID: "db"}, Operation: ophistory.Stop, TransitionKey: "1:1:0:x"}
		return ophistory.Result{Op: op, Outcome: ophistory.Outcome{RC: rc}}
	}
	for _, tc := range []struct {
		name          string
		stops         []ophistory.Result
		byPeer        bool
		wantViolation bool
	}{
		{"failed stop", []ophistory.Result{stop(ophistory.RCError)}, false, false},
		{"no stop", nil, false, true},
		{"stop succeeded later", []ophistory.Result{stop(ophistory.RCError), stop(ophistory.RCOK)}, false, true},
		{"failed stop, but fenced by the peer", []ophistory.Result{stop(ophistory.RCError)}, true, true},
	} {
		opt := Options{Fencing: true}
		w := newWorld(opt)
		for ; !w.fences.oneSurvives(); w = newWorld(opt) {
			opt.Seed++
		}
		last, peer := w.hosts[0], w.hosts[1]
		last.machine = newMachine(last)
		peer.power, peer.chassis = false, false
		for _, r := range tc.stops {
			last.machine.recordStop(r)
		}
		w.fences.executedBy[last] = last
		if tc.byPeer {
			w.fences.executedBy[last] = peer
		}
		w.fences.checkSwitchOff(last)
		if (w.violation != nil) != tc.wantViolation {
			t.Errorf("%s: violation = %v, want one: %v", tc.name, w.violation, tc.wantViolation)
		}
	}
}
