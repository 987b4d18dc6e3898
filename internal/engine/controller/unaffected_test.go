package controller

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// Node 3 is lost and has to be fenced. It was running db, had stopped vip, and had not probed fs. The resource "later"
// is created after the loss, so it has not been probed either.
func TestController_UnaffectedResourcesStartBeforeFencing(t *testing.T) {
	const resources = `<configuration><resources><primitive id="db"/><primitive id="app"/><primitive id="vip"/><primitive id="fs"/>
		<group id="g"><primitive id="nfs"/></group><clone id="c"><primitive id="web"/></clone></resources>
		<constraints><rsc_order id="o" first="db" then="app"/></constraints></configuration>`
	ops := func(lines ...string) string {
		text := `<status><node_state id="3"><lrm id="3"><lrm_resources>`
		for _, result := range lines {
			w := strings.Fields(result)
			text += fmt.Sprintf(`<lrm_resource id="%s"><lrm_rsc_op id="%s_last_0" operation="%s" rc-code="%s" op-status="%s"/>`+
				`</lrm_resource>`, w[0], w[0], w[1], w[2], w[3])
		}
		return text + `</lrm_resources></lrm></node_state></status>`
	}
	for _, c := range []struct {
		name string
		view func(b *testBed)
		want string
	}{
		{"this DC lost it", func(b *testBed) {}, "vip_start_0@1 nfs_start_0@1"},
		{"a DC that came later", func(b *testBed) {
			b.do(b.c.View(b.now, View{Number: 3, Self: 1, Nodes: []Node{node(1), node(2), lost(3)}}))
			b.do(b.c.View(b.now, view(4, node(1), node(2), lost(3))))
		}, ""},
		{"no majority", func(b *testBed) {
			b.do(b.c.View(b.now, view(3, node(1), Node{ID: 2, Name: "n2", Left: true}, lost(3))))
		}, ""},
		{"a later view with the same majority", func(b *testBed) {
			b.do(b.c.View(b.now, view(3, node(1), node(2), lost(3))))
		}, "vip_start_0@1 nfs_start_0@1"},
		{"the majority was lost meanwhile", func(b *testBed) {
			b.do(b.c.View(b.now, view(3, node(1), Node{ID: 2, Name: "n2", Left: true}, lost(3))))
			b.do(b.c.View(b.now, view(4, node(1), node(2), lost(3))))
		}, ""},
		{"a member was in a view that this DC missed", func(b *testBed) {
			rejoined := node(2)
			rejoined.Since = 4
			b.do(b.c.View(b.now, view(4, node(1), rejoined, lost(3))))
		}, ""},
		{"the lost node was in a view that this DC missed", func(b *testBed) {
			lostAgain := lost(3)
			lostAgain.LastView = 3
			b.do(b.c.View(b.now, view(4, node(1), node(2), lostAgain)))
		}, ""},
		{"no-quorum-policy=ignore", func(b *testBed) { b.change(setOption("no-quorum-policy", "ignore")) }, ""},
	} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: resources})
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		b.change(cib.Op{Kind: cib.Modify, XML: ops("db start 0 0", "app monitor 7 0", "vip stop 0 0", "nfs monitor 7 0", "web monitor 7 0")})
		b.do(b.c.View(b.now, view(2, node(1), node(2), lost(3))))
		b.change(cib.Op{Kind: cib.Modify, XML: `<configuration><resources><primitive id="later"/></resources></configuration>`})
		c.view(b)
		g := buildGraph("stonith 3", "db_start_0 1 1", "app_start_0 1 1", "vip_start_0 1 1", "fs_start_0 1 1", "nfs_start_0 1 1",
			"web_start_0 1 1", "later_start_0 1 1")
		g.Synapses[0].Actions[0].Kind, g.Synapses[0].Actions[0].Operation = graph.Cluster, "stonith"
		b.c.cfg.Processors = 9
		b.graphs = []*graph.Graph{g}
		b.change(setOption("z", "1"))
		if got := b.sentSince(0); got != c.want || len(b.fenced) != 1 {
			t.Errorf("%s: sent %q before the node was fenced, want %q", c.name, got, c.want)
		}
	}
}

// The fencing of the remote node r1 is pending, and the resource is stopped there.
func TestController_NoEarlyStartOnNodeBeingFenced(t *testing.T) {
	for _, tc := range []struct {
		node, router string
		wantInputs   int
	}{{"n1", "", 0}, {"r1", "n1", 1}, {"r2", "r1", 1}} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		b.change(cib.Op{Kind: cib.Modify, XML: `<configuration><resources><primitive id="vip"/></resources></configuration>`})
		b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="r1" uname="r1" remote_node="true"><lrm id="r1"><lrm_resources>
			<lrm_resource id="vip"><lrm_rsc_op id="vip_last_0" operation="stop" rc-code="0" op-status="0"/></lrm_resource>
			</lrm_resources></lrm></node_state></status>`})
		g := buildGraph("stonith 1", "vip_start_0 1 1")
		fencing, start := g.Synapses[0].Actions[0], g.Synapses[1].Actions[0]
		fencing.Kind, fencing.Operation, fencing.Node, fencing.NodeID = graph.Cluster, graph.Fence, "r1", "r1"
		start.Node, start.Router = tc.node, tc.router
		if b.c.startUnaffected(b.now, g); len(g.Synapses[1].Inputs) != tc.wantInputs {
			t.Errorf("start on %s via %q: inputs = %v, want %d", tc.node, tc.router, g.Synapses[1].Inputs, tc.wantInputs)
		}
	}
}
