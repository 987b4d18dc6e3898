package sim

import (
	"testing"

	"gpcs/internal/engine/graph"
	"gpcs/internal/engine/history"
)

func TestSwitchedOff_LastNodeMayFenceItselfOnlyForFailedStop(t *testing.T) {
	stop := func(rc int) history.Result {
		op := history.Op{Rsc: graph.Resource{ID: "db"}, Operation: history.Stop, TransitionKey: "1:1:0:x"}
		return history.Result{Op: op, Outcome: history.Outcome{RC: rc}}
	}
	for _, tc := range []struct {
		name          string
		stops         []history.Result
		byPeer        bool
		wantViolation bool
	}{
		{"failed stop", []history.Result{stop(history.RCError)}, false, false},
		{"no stop", nil, false, true},
		{"stop succeeded later", []history.Result{stop(history.RCError), stop(history.RCOK)}, false, true},
		{"failed stop, but fenced by the peer", []history.Result{stop(history.RCError)}, true, true},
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
		w.fences.aimedBy[last] = last
		if tc.byPeer {
			w.fences.aimedBy[last] = peer
		}
		w.fences.switchedOff(last)
		if (w.broken != nil) != tc.wantViolation {
			t.Errorf("%s: violation = %v, want one: %v", tc.name, w.broken, tc.wantViolation)
		}
	}
}
