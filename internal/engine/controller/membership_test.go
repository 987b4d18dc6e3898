package controller

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory/ophistorytest"
)

func TestMembership_WrittenBeforeScheduling(t *testing.T) {
	b := newTestBed(t)
	b.hold = true
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	if b.schedulerRuns > 0 {
		t.Fatal("the scheduler ran before the membership was in the CIB")
	}
	b = newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	text := string(b.doc.Bytes())
	for _, want := range []string{`<node id="2" uname="n2"/>`, `dc-uuid="1"`, `have-quorum="1"`, `value="corosync"`,
		`crmd="online"`, `#feature-set`} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is missing from\n%s", want, text)
		}
	}
	if b.schedulerRuns == 0 || !b.c.Idle() {
		t.Fatal("want a scheduler run and an idle controller")
	}
	// A new view with the same members must not change the CIB.
	before := b.doc.Version()
	b.do(b.c.View(b.now, view(2, node(1), node(2))))
	if b.doc.Version() != before {
		t.Errorf("CIB version changed from %s to %s, want no change", before, b.doc.Version())
	}
}

func TestMembership_RemovedNodeIsNotAddedAgain(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.View(b.now, view(2, node(1), Node{ID: 2, Name: "n2", Left: true})))
	b.change(cib.Op{Kind: cib.Delete, Path: "//node[@id='2']|//node_state[@id='2']"})
	if strings.Contains(string(b.doc.Bytes()), `uname="n2"`) {
		t.Fatalf("the removed node n2 is in the CIB again:\n%s", b.doc.Bytes())
	}
}

func TestMembership_JoinErasesHistory(t *testing.T) {
	b := newTestBed(t, starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.result(0, 0)
	again := node(2)
	again.Incarnation = 11
	b.do(b.c.View(b.now, view(2, node(1), again)))
	if found, _ := b.doc.XPath("//node_state[@id='2']//lrm_rsc_op"); len(found) > 0 {
		t.Fatal("history of the old daemon was kept")
	}
	b.graphs = []*graph.Graph{starts("2")}
	b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="r"/></resources>`})
	b.result(1, 0)
	away := again
	away.Since = 3 // the DC missed the view without this node
	b.do(b.c.View(b.now, view(3, node(1), away)))
	if found, _ := b.doc.XPath("//node_state[@id='2']//lrm_rsc_op"); len(found) > 0 {
		t.Fatal("history from before the node rejoined was kept")
	}
	b.do(b.c.View(b.now, view(4, node(1), again)))
	if found, _ := b.doc.XPath("//node_state[@id='2']//lrm_rsc_op"); len(found) > 0 {
		t.Fatal("history of the old daemon was kept")
	}
	if found, _ := b.doc.XPath("//node_state[@id='2' and @incarnation='11-0']"); len(found) != 1 {
		t.Fatalf("want incarnation 11-0 for node 2 in the CIB:\n%s", b.doc.Bytes())
	}
}

// A late write of a former DC can remove a result that this DC has not seen yet. The DC must stop waiting for it.
func TestMembership_LateWriteOfFormerDCAbandonsActions(t *testing.T) {
	b := newTestBed(t, starts("1"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	if len(b.sent) != 1 || b.c.Idle() {
		t.Fatalf("sent %v, want one action in flight", b.sent)
	}
	runs := b.schedulerRuns
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="1" incarnation="10-7"/></status>`})
	if b.schedulerRuns == runs || !b.c.Idle() {
		t.Error("the DC still waits for a result that may have been removed")
	}
	if life := cib.NodeState(b.doc, "1").SelectAttrValue("incarnation", ""); life != node(1).membershipID() {
		t.Errorf("incarnation = %s, want the current membership restored", life)
	}
}

// If the late write of a former DC contains the current membership, the results recorded since then are kept.
func TestMembership_IdenticalLateWriteKeepsResults(t *testing.T) {
	b := newTestBed(t, starts("1"))
	former := membershipChanges(b.c.cfg, b.doc, view(1, node(1), node(2)))
	b.change(former...)
	restarted := node(1)
	restarted.Incarnation = 11
	late := nodeStateChanges(b.c.cfg, b.doc, restarted)
	b.do(b.c.View(b.now, view(2, restarted, node(2))))
	b.change(ophistorytest.EmptyRecords(b.doc)...)
	b.hold = true
	b.result(0, 0)
	b.change(late...)
	if found, _ := b.doc.XPath("//node_state[@id='1']//lrm_rsc_op"); len(found) != 1 {
		t.Error("results of this view were removed")
	}
	if len(late) != 4 {
		t.Errorf("late operations = %v, want 3 deletions and an update", late)
	}
}
