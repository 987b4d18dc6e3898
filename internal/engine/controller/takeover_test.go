package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// A probe on a node that has rejoined does not keep the new transition from adopting a start in flight. A probe on the
// node that runs the start prevents the adoption, because the probe's result is not known yet.
func TestReconcile_AdoptsStartDespiteProbeElsewhere(t *testing.T) {
	for probed, takenOver := range map[string]bool{"3": true, "1": false} {
		c := New(Config{UUID: "u"})
		c.doc = cib.New("pacemaker-3.9", "3.16.1")
		action := func(id int, operation, node string, inputs ...int) *graph.Synapse {
			return &graph.Synapse{ID: id, Inputs: inputs, Actions: []*graph.Action{{ID: id, Kind: graph.RscOp, Operation: operation, NodeID: node,
				Rsc: &graph.Resource{ID: "store"}}}}
		}
		begun := action(7, "start", "1").Actions[0]
		c.inFlight["before"] = &sentAction{act: begun, digest: digestOf(begun)}
		c.load.Count(begun, 1)
		g := &graph.Graph{Synapses: []*graph.Synapse{action(1, "monitor", probed), action(2, "start", "1", 1)}}
		c.tr = transition.New(g, 1, "u", c.load)
		c.adopt(time.Unix(1, 0), c.reconcile(time.Unix(1, 0), g).adopted)
		if got := c.inFlight["before"].step == (step{c.tr, 2}); got != takenOver {
			t.Errorf("a probe on node %s: start adopted = %t, want %t", probed, got, takenOver)
		}
	}
}

// Two of three nodes were fenced, and the second one was the DC that had to power on the first. The last node has no
// quorum, but no other node is left to finish the reboots.
func TestFencing_LastNodeCompletesRebootsWithoutQuorum(t *testing.T) {
	for third, want := range map[string]int{`fenced="8"`: 2, `fenced="7"`: 0, "": 0} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: `<status>` +
			`<node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="down" incarnation="7" fenced="7" switch-on="d"/>` +
			`<node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="down" incarnation="8" switch-on="e" ` + third + `/></status>`})
		v := view(2, node(1), lost(2), lost(3))
		v.Quorate = false
		var on []string
		for _, f := range b.fences(b.c.View(b.now, v)) {
			on = append(on, f.Request.SwitchOn...)
		}
		if len(on) != want {
			t.Errorf("with the third node %q: powered on by %v, want %d devices", third, on, want)
		}
	}
}

// The third node is down, so the power-off of n2 costs the quorum. Only n2 can restore it.
func TestFencing_RebootThatCostsQuorumIsCompleted(t *testing.T) {
	proven := fence.Proven{Proof: "p", Devices: []string{"d"}, SwitchOn: []string{"d"}, TargetIncarnation: node(2).Incarnation}
	alone := view(3, node(1), lost(2), lost(3))
	alone.Quorate = false
	newBed := func(t *testing.T) *testBed {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2), lost(3))))
		return b
	}
	// refuse ends the latest plan as a member does that has seen a newer view, and returns the plans begun after delay.
	refuse := func(b *testBed, delay time.Duration) []Fence {
		b.do(b.c.Ended(b.now, b.fenced[len(b.fenced)-1].Seq, fence.Ended{OK: true, Unfinished: true}))
		b.now = b.now.Add(delay)
		return b.fences(b.c.Tick(b.now))
	}
	wantSwitchOn := func(t *testing.T, began []Fence) {
		t.Helper()
		if len(began) != 1 || len(began[0].Request.SwitchOn) != 1 || began[0].Request.Quorate {
			t.Fatalf("%d plans began, want one that powers n2 on and needs no quorum", len(began))
		}
	}
	t.Run("the target was the DC", func(t *testing.T) {
		b := newBed(t)
		notDC := view(2, node(1), node(2), lost(3))
		notDC.DC = false
		b.do(b.c.View(b.now, notDC))
		b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Reboot, Proven: proven}))
		wantSwitchOn(t, b.fences(b.c.View(b.now, alone)))
	})
	t.Run("the order is refused", func(t *testing.T) {
		b := newBed(t)
		b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot}))
		b.do(b.c.Proven(b.now, b.fenced[0].Seq, proven))
		b.do(b.c.View(b.now, alone))
		wantSwitchOn(t, refuse(b, retryDelay))
		if began := refuse(b, time.Duration(b.fenced[0].Request.TimeoutMS)*time.Millisecond); len(began) > 0 {
			t.Error("n2 was powered on without quorum after the timeout of its reboot")
		}
	})
}
