package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// onRemote returns a graph with one action on the remote node r1, sent through the given router.
func onRemote(operation, router string) *graph.Graph {
	g := starts("1")
	a := g.Synapses[0].Actions[0]
	a.Operation, a.Key, a.Node, a.NodeID, a.Router = operation, "r_"+operation+"_0", "r1", "r1", router
	if operation == graph.ClearFailCount || operation == graph.DeleteHistory {
		a.Kind = graph.Cluster
	}
	return g
}

// historyOnRemote is a status section with history and a fail count for the resource r on r1.
const historyOnRemote = `<status><node_state id="r1" uname="r1" remote_node="true" in_ccm="true"><lrm id="r1"><lrm_resources><lrm_resource id="r">
	<lrm_rsc_op id="r_last_0" operation="start" operation_key="r_start_0" rc-code="0"/>
	<lrm_rsc_op id="r_monitor_10000" operation="monitor" operation_key="r_cancel_0" rc-code="0"/>
	</lrm_resource></lrm_resources></lrm><transient_attributes id="r1"><instance_attributes id="status-r1">
	<nvpair id="f" name="fail-count-r#monitor_10000" value="1"/></instance_attributes></transient_attributes></node_state></status>`

// An action on a remote node is sent to the member that holds the connection. Its CIB changes apply to the remote
// node's node_state.
func TestRemote_ActionsAreSentToRouter(t *testing.T) {
	for _, c := range []struct {
		operation, router string
		to                uint32 // receiving node, or 0 if nothing is sent
		gone              string // text that must disappear from the CIB
	}{
		{"start", "n2", 2, ""},
		{"notify", "n2", 2, ""},
		{"start", "n9", 0, ""}, // unknown router
		{"start", "", 0, ""},   // no router
		{"cancel", "n2", 2, "r_monitor_10000"},
		{graph.DeleteHistory, "n2", 2, "r_last_0"},
		{graph.ClearFailCount, "", 0, "fail-count-r"},
	} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: historyOnRemote})
		b.graphs = []*graph.Graph{onRemote(c.operation, c.router)}
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		if len(b.sent) != min(1, int(c.to)) || c.to > 0 && (b.sent[0].Node != c.to || b.sent[0].Act.NodeID != "r1") {
			t.Errorf("%s by %q: sent %v, want the receiver %d (0 for none)", c.operation, c.router, b.sent, c.to)
		}
		if text := string(cib.Print(b.doc.Root())); c.gone != "" && strings.Contains(text, c.gone) || c.gone == "" && !strings.Contains(text, "r_last_0") {
			t.Errorf("%s: want only %q removed from the CIB:\n%s", c.operation, c.gone, text)
		}
	}
}

func TestRemote_ActionsAreAbandonedWithRouter(t *testing.T) {
	another := node(2)
	another.Incarnation++
	for name, c := range map[string]struct {
		now  Node
		idle bool
	}{
		"lost":           {Node{ID: 2, Name: "n2", Left: true}, true},
		"another daemon": {another, true},
		"still there":    {node(2), false},
	} {
		b := newTestBed(t, onRemote("start", "n2"))
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.do(b.c.View(b.now, view(2, node(1), c.now)))
		if b.c.Idle() != c.idle {
			t.Errorf("%s: Idle() = %t, want %t", name, b.c.Idle(), c.idle)
		}
		runs := b.schedulerRuns
		b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="r1"><lrm id="r1"><lrm_resources><lrm_resource id="r">
			<lrm_rsc_op id="r_last_0" transition-key="%s" transition-magic="0:0;%s" rc-code="0" op-status="0" call-id="4"/>
			</lrm_resource></lrm_resources></lrm></node_state></status>`, b.sent[0].Key, b.sent[0].Key)})
		if !b.c.Idle() || b.schedulerRuns == runs {
			t.Errorf("%s: want a scheduler run and an idle controller after the late result", name)
		}
	}
}

// An isolated router closes its connections and records no result for the actions that were in progress there.
func TestController_InheritedRemoteActionEndsWithConnection(t *testing.T) {
	connection := func(operation string, rc int) cib.Op {
		return cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="2"><lrm id="2"><lrm_resources><lrm_resource id="r1">
			<lrm_rsc_op id="r1_last_0" operation="%s" rc-code="%d" op-status="0" call-id="%[2]d"/>
			</lrm_resource></lrm_resources></lrm></node_state></status>`, operation, rc)}
	}
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.change(connection("start", 0), cib.Op{Kind: cib.Modify, XML: `<status><node_state id="r1" uname="r1" remote_node="true" in_ccm="true">
		<lrm id="r1"><lrm_resources><lrm_resource id="r">
		<lrm_rsc_op id="r_last_0" operation="stop" operation_key="r_stop_0" transition-key="1:1:0:former" op-status="-1" on_node="n2"/>
		</lrm_resource></lrm_resources></lrm></node_state></status>`})
	if b.c.Idle() {
		t.Fatal("Idle() = true while the stop is pending on an open connection, want false")
	}
	b.change(connection("monitor", 7))
	if !b.c.Idle() {
		t.Error("Idle() = false after the connection was closed, want true")
	}
}

// The confirmation of an earlier view shows nothing about a DC that has been replaced since.
func TestRemote_ReturningDCConfirmsFencingAgain(t *testing.T) {
	b := newTestBed(t)
	b.c.cfg.Schedule = func(*cib.Document, int64) (*graph.Graph, error) {
		g := fenceThenStart()
		a := g.Synapses[0].Actions[0]
		a.Node, a.NodeID = "r1", "r1"
		return g, nil
	}
	for _, number := range []uint64{1, 3} {
		b.now, b.fenced = b.now.Add(time.Second), nil
		b.do(b.c.View(b.now, view(number, node(1), node(2))))
		if at := b.c.confirmation.confirmedAt; len(b.fenced) != 1 || !at.Equal(b.now) {
			t.Errorf("view %d: %d fencings after a confirmation that is %v old, want one after a new confirmation", number, len(b.fenced), b.now.Sub(at))
		}
		replaced := view(number+1, node(1), node(2))
		replaced.DC = false
		b.do(b.c.View(b.now, replaced))
	}
}
