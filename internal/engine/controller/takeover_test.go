package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/transition"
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

// A new DC pauses briefly if the former DC is still a member, because that node's latest actions may not be in the CIB
// yet. There is no pause if the former DC has left.
func TestController_PausesIfFormerDCIsStillMember(t *testing.T) {
	for former, waits := range map[string]bool{"1": false, "2": true, "3": false} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: `<cib dc-uuid="` + former + `"/>`})
		b.c.recheckAt = b.now.Add(-time.Minute) // left over from an earlier term as the DC
		b.do(b.c.View(b.now, view(2, node(1), node(2))))
		if (b.schedulerRuns == 0) != waits {
			t.Errorf("former DC %s: paused = %t, want %t", former, !waits, waits)
		}
		b.now = b.wake
		b.do(b.c.Tick(b.now))
		if b.schedulerRuns == 0 {
			t.Errorf("former DC %s: the scheduler never ran", former)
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

func TestController_ConfirmsViewBeforeTakeover(t *testing.T) {
	for _, result := range []error{nil, txn.ErrViewChanged} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="cib-bootstrap-options">` +
			`<nvpair id="a" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`})
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		runs := b.schedulerRuns
		b.do(b.c.View(b.now, view(2, node(1), node(2), Node{ID: 3, Name: "n3", ReleasedBy: b.now.Add(time.Second)})))

		b.hold, b.now = true, b.now.Add(time.Second)
		b.do(b.c.Tick(b.now))
		if b.schedulerRuns != runs || len(b.held) != 1 || b.held[0].Request.View != "2.1" {
			t.Fatalf("scheduled %d times and submitted %+v; want only a request for view 2.1", b.schedulerRuns-runs, b.held)
		}
		b.do(b.c.Submitted(b.now, b.held[0].Seq, result))
		if scheduled := b.schedulerRuns > runs; scheduled != (result == nil) {
			t.Errorf("after the result %v: scheduled = %v", result, scheduled)
		}
	}
}
