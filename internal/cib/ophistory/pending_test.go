package ophistory

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
)

// An operation on a remote node is recorded as pending before it starts. If it never starts, the previous entry is
// restored, unless another result has replaced the pending entry.
func TestPendingChanges_RecordAndUndo(t *testing.T) {
	const stopped = `<lrm_resource id="web"><lrm_rsc_op id="web_last_0" operation="stop" call-id="5" op-status="0" transition-key="7:7:0:u"/></lrm_resource>`
	const later = `<lrm_resource id="web"><lrm_rsc_op id="web_last_0" operation="start" call-id="9" op-status="0" transition-key="9:9:0:u"/></lrm_resource>`
	for name, c := range map[string]struct{ before, meanwhile, after string }{
		"previous entry is restored": {stopped, "", "stop 7:7:0:u"},
		"no previous entry":          {"", "", ""},
		"newer entry is kept":        {stopped, later, "start 9:9:0:u"},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration/><status><node_state id="r1" remote_node="true"><lrm id="r1"><lrm_resources>` + c.before +
			`</lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		lastEntry := func(doc *cib.Document) string {
			if op := doc.Root().FindElement("//lrm_rsc_op"); op != nil {
				return strings.TrimSpace(fmt.Sprint(op.SelectAttrValue("operation", ""), " ", op.SelectAttrValue("transition-key", "")))
			}
			return ""
		}
		op := Op{Rsc: graph.Resource{ID: "web", Class: "ocf", Type: "Dummy"}, Node: "r1", Operation: Start, TransitionKey: "8:8:0:u"}
		next, err := txn.Apply(doc, txn.Request{Ops: PendingChanges(doc, Node{ID: "1", Name: "n1"}, []Op{op}, 7)}, "")
		if err != nil || lastEntry(next) != "start 8:8:0:u" || next.Root().FindElement("//lrm_rsc_op[@op-status='-1']") == nil {
			t.Fatalf("%s: want a pending start in the CIB, got error %v and\n%s", name, err, next.Bytes())
		}
		if c.meanwhile != "" {
			if next, err = txn.Apply(next, txn.Request{Ops: []cib.Op{{Kind: cib.Replace, Path: cib.HistoryPath("r1", "web"), XML: c.meanwhile}}}, ""); err != nil {
				t.Fatal(err)
			}
		}
		if back, err := txn.Apply(next, txn.Request{Ops: []cib.Op{UndoPending(doc, Node{ID: "1", Name: "n1"}, op)}}, ""); err == nil {
			next = back
		}
		if got := lastEntry(next); got != c.after {
			t.Errorf("%s: entry after undo = %q, want %q", name, got, c.after)
		}
	}
}

func TestPendingChanges_LocalMigration(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration/><status><node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="vm">` +
		`<lrm_rsc_op id="vm_last_0" operation="start" call-id="5"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	self := Node{ID: "1", Name: "n1"}
	op := Op{Rsc: graph.Resource{ID: "vm", Class: "ocf", Type: "Dummy"}, Operation: MigrateTo, TransitionKey: "8:8:0:u"}
	next := doc
	for _, step := range []struct {
		ops  []cib.Op
		want string
	}{
		{PendingChanges(doc, self, []Op{op}, 7), "migrate_to 6"},
		{[]cib.Op{UndoPending(doc, self, op)}, "start 5"},
	} {
		if next, err = txn.Apply(next, txn.Request{Ops: step.ops}, ""); err != nil {
			t.Fatal(err)
		}
		if last := cib.ReadRawEntry(cib.FindEntry(next, "1", "vm", "vm_last_0")); last.Task+" "+last.CallID != step.want {
			t.Errorf("last operation and call ID = %s %s, want %s", last.Task, last.CallID, step.want)
		}
	}
}

func TestOp_NeedsAnnouncement(t *testing.T) {
	vm := graph.Resource{ID: "vm", Class: "ocf", Provider: "heartbeat", Type: "VirtualDomain"}
	connection := graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	for _, tc := range []struct {
		op   Op
		want bool
	}{
		{Op{Rsc: vm, Operation: Start}, false},
		{Op{Rsc: vm, Operation: MigrateTo}, true},
		{Op{Rsc: vm, Operation: Start, Node: "r1"}, true},
		{Op{Rsc: vm, Operation: Monitor, Node: "r1"}, false},
		{Op{Rsc: connection, Operation: MigrateTo}, false},
	} {
		if got := tc.op.NeedsAnnouncement(); got != tc.want {
			t.Errorf("NeedsAnnouncement() of %s of %s on %q = %t, want %t", tc.op.Operation, tc.op.Rsc.ID, tc.op.Node, got, tc.want)
		}
	}
}
