package controller

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// A node probes a resource on its own, and that result overwrites the result of the DC's action. The DC must not keep
// waiting for the overwritten entry.
func TestController_AbandonsActionWithOverwrittenResult(t *testing.T) {
	probe := starts("2")
	probe.Synapses[0].Actions[0].Operation, probe.Synapses[0].Actions[0].Key = "monitor", "r_monitor_0"
	probeOnOwn := func(b *testBed) {
		key := cib.TransitionKey{TargetRC: 7, UUID: cib.NoTransition}.String()
		b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="2"><lrm id="2"><lrm_resources><lrm_resource id="r">
			<lrm_rsc_op id="r_last_0" operation="monitor" interval="0" transition-key="%s" transition-magic="0:7;%s" rc-code="7" op-status="0" call-id="9"/>
			</lrm_resource></lrm_resources></lrm></node_state></status>`, key, key)})
	}
	for name, c := range map[string]struct {
		graph *graph.Graph
		tell  bool // the node sends a completion notice
		over  bool
	}{
		"a probe":           {probe, false, true},
		"a start in flight": {starts("2"), false, false},
		"a completed start": {starts("2"), true, true},
		"a completed probe": {probe, true, true},
	} {
		b := newTestBed(t, c.graph)
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		if len(b.sent) != 1 {
			t.Fatalf("%s: sent %v, want one action", name, b.sent)
		}
		probeOnOwn(b)
		if c.tell {
			b.do(b.c.Finished(b.now, []string{"1:1:0:somebody", b.sent[0].Key}))
		}
		if b.c.Idle() != c.over {
			t.Errorf("%s: Idle() = %t, want %t", name, b.c.Idle(), c.over)
		}
	}
}

func TestFinished_IgnoresActionWithResult(t *testing.T) {
	b := newTestBed(t, starts("1", "2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	b.result(0, 0)
	b.do(b.c.Finished(b.now, []string{b.sent[0].Key}))
	if len(b.sent) != 2 || b.schedulerRuns != runs {
		t.Errorf("sent %d actions and scheduled %d more times, want 2 and 0", len(b.sent), b.schedulerRuns-runs)
	}
}

// A resource is cleaned up while one of its actions is in flight. A successful result is deleted and a probe replaces
// it, because on its own it could show a stopped resource as active. A failed result is kept.
func TestController_DeletesStaleResultAfterCleanup(t *testing.T) {
	for rc, lines := range map[int]int{0: 0, 1: 1} {
		b := newTestBed(t, starts("2"))
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="2"><lrm id="2"><lrm_resources><lrm_resource id="r">
			<lrm_rsc_op id="r_last_failure_0" operation="start" interval="0" call-id="1"/></lrm_resource></lrm_resources></lrm></node_state></status>`})
		b.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("2", "r")})
		runs := b.schedulerRuns
		b.result(0, rc)
		if got := len(snapshotOf(b.doc, snapshot{}).diff(snapshot{})); got != lines {
			t.Errorf("return code %d: %d history entries, want %d", rc, got, lines)
		}
		if b.schedulerRuns == runs {
			t.Errorf("return code %d: the result caused no scheduler run", rc)
		}
		b.do(b.c.Finished(b.now, []string{b.sent[0].Key}))
		if !b.c.Idle() {
			t.Errorf("return code %d: Idle() = false, want true", rc)
		}
	}
}

// The probe after a cleanup is in flight when the stale result is deleted. The probe is repeated at most once, and its
// result is kept.
func TestController_KeepsProbeResultAfterCleanup(t *testing.T) {
	b := newTestBed(t)
	start, probe := starts("2"), starts("2")
	probe.Synapses[0].Actions[0].Operation, probe.Synapses[0].Actions[0].Key = "monitor", "r_monitor_0"
	b.c.cfg.Schedule = func(doc *cib.Document, _ int64) (*graph.Graph, error) {
		b.schedulerRuns++
		switch {
		case b.schedulerRuns == 1:
			return start, nil
		case len(snapshotOf(doc, snapshot{}).diff(snapshot{})) == 0:
			return probe, nil
		}
		return &graph.Graph{}, nil
	}
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="2"><lrm id="2"><lrm_resources><lrm_resource id="r">
		<lrm_rsc_op id="r_last_0" operation="start" interval="0" call-id="1" op-status="-1"/></lrm_resource></lrm_resources></lrm></node_state></status>`})
	b.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("2", "r")})
	for i := 0; i < len(b.sent); i++ { // the node executes actions in order
		if i == 4 {
			t.Fatalf("the DC keeps probing: %s", b.sentSince(0))
		}
		b.result(i, 0)
		b.do(b.c.Finished(b.now, []string{b.sent[i].Key}))
	}
	if got := len(snapshotOf(b.doc, snapshot{}).diff(snapshot{})); got != 1 || len(b.sent) < 2 || !b.c.Idle() {
		t.Errorf("%d history entries after %s, idle = %t; want 1 after a probe, and true", got, b.sentSince(0), b.c.Idle())
	}
}

// Another node was the DC in a view that this node missed. The result of its action has overwritten the result that
// this DC is waiting for.
func TestController_AbandonsActionDisplacedByAnotherDC(t *testing.T) {
	b := newTestBed(t, starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	theirs := func(call int) {
		key := cib.TransitionKey{Action: call, Transition: 4, UUID: "another"}.String()
		b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="2"><lrm id="2"><lrm_resources><lrm_resource id="r">
			<lrm_rsc_op id="r_last_0" operation="stop" interval="0" transition-key="%s" transition-magic="0:0;%s" rc-code="0" op-status="0" call-id="%d"/>
			</lrm_resource></lrm_resources></lrm></node_state></status>`, key, key, call)})
	}
	if theirs(8); b.c.Idle() {
		t.Error("a former DC's result ended the wait for an action of the current view")
	}
	b.now = b.now.Add(time.Second)
	b.do(b.c.View(b.now, view(3, node(1), node(2))))
	if theirs(9); !b.c.Idle() {
		t.Error("the DC still waits for a result that was overwritten")
	}
}
