package controller

import (
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
)

func TestSnapshot_IncrementalEqualsFresh(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		doc, last := cib.New("pacemaker-3.9", "3.16.1"), snapshot{}
		for call := range 30 {
			rsc := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "resource")
			op := cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", rsc)}
			switch task := rapid.SampledFrom([]string{"start", "migrate_to", "stop", "cleanup", "empty"}).Draw(t, "change"); task {
			case "cleanup":
			case "empty":
				op.Path += "/lrm_rsc_op"
			default:
				op = cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="%s">
					<lrm_rsc_op id="%[1]s_last_0" operation="%s" migrate_target="n2" call-id="%d"/>
					</lrm_resource></lrm_resources></lrm></node_state></status>`, rsc, task, call)}
			}
			var err error
			if doc, err = txn.Apply(doc, txn.Request{Ops: []cib.Op{op}}, ""); err != nil {
				t.Fatal(err)
			}
			doc.Share()
			last = snapshotOf(doc, last)
			if got, want := last.node("1"), snapshotOf(doc, snapshot{}).node("1"); !reflect.DeepEqual(got, want) {
				t.Fatalf("snapshot after %+v = %+v, want %+v", op, got, want)
			}
		}
	})
}

func TestController_RegistrationOfRemoteNodeKeepsTransition(t *testing.T) {
	const entry = `<node id="r1" type="remote" uname="r1"/>`
	for _, c := range []struct {
		name, connected, nodes, other string
		wantAbort                     bool
	}{
		{name: "connected", connected: "true", nodes: entry},
		{name: "not connected", connected: "false", nodes: entry, wantAbort: true},
		{name: "with an attribute", connected: "true", wantAbort: true,
			nodes: `<node id="r1" type="remote" uname="r1"><instance_attributes id="standby"/></node>`},
		{name: "with a member", connected: "true", nodes: entry + `<node id="9" uname="n9"/>`, wantAbort: true},
		{name: "with another node's change", connected: "true", nodes: `<node id="1" score="5"/>` + entry, wantAbort: true},
		{name: "with a resource", connected: "true", nodes: entry, other: `<resources><primitive id="new"/></resources>`, wantAbort: true},
		{name: "with a new schema", connected: "true", nodes: entry, other: `<cib validate-with="none"/>`, wantAbort: true},
	} {
		b := newTestBed(t, starts("1", "2"))
		b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="r1" class="ocf" provider="pacemaker" type="remote"/></resources>`},
			cib.ModifyStatus(cib.NewElement("node_state", "id", "r1", "uname", "r1", "remote_node", "true", "in_ccm", c.connected)))
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		runs := b.schedulerRuns
		ops := []cib.Op{{Kind: cib.Modify, XML: "<nodes>" + c.nodes + "</nodes>"}}
		if c.other != "" {
			ops = append(ops, cib.Op{Kind: cib.Modify, XML: c.other})
		}
		b.change(ops...)
		if aborted := b.schedulerRuns > runs; aborted != c.wantAbort {
			t.Errorf("%s: aborted = %t, want %t", c.name, aborted, c.wantAbort)
		}
		if c.wantAbort {
			continue
		}
		b.result(0, 0)
		b.result(1, 0)
		if !b.c.Idle() || b.schedulerRuns != runs+1 {
			t.Errorf("%s: %d scheduler runs after the transition, want 1 and an idle controller", c.name, b.schedulerRuns-runs)
		}
	}
}

func TestController_SchedulesAgainAfterConnecting(t *testing.T) {
	g := starts("1")
	g.Synapses[0].Actions[0].Rsc = &graph.Resource{ID: "r", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	b := newTestBed(t, g)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	if b.result(0, 0); !b.c.Idle() || b.schedulerRuns != runs+1 {
		t.Errorf("%d scheduler runs after the connection's start, want 1 and an idle controller", b.schedulerRuns-runs)
	}
}
