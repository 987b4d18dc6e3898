package cib

import "testing"

// The status accessors find the elements that the constructors create, and return nil for an unknown node.
func TestStatus_RoundTrip(t *testing.T) {
	state := NewElement("node_state", "id", "1", "uname", "one")
	state.AddChild(NewTransient("1", NewTransientPair("1", "#feature-set", "3.16.2"), NewTransientPair("1", "fail-count-db#monitor_0", "2")))
	rsc := NewElement("lrm_resource", "id", "db")
	rsc.AddChild(NewElement("lrm_rsc_op", "id", "db_last_0"))
	state.AddChild(NewHistories("1", rsc))
	doc, err := ApplyBatch(New("pacemaker-3.9", "3.16.2"), Batch{Ops: []Op{ModifyStatus(state)}}, "")
	if err != nil {
		t.Fatal(err)
	}
	found := NodeState(doc, "1")
	if found == nil || len(NodeStates(doc)) != 1 {
		t.Fatalf("want exactly one node_state, with ID 1, in\n%s", doc.Bytes())
	}
	for i, want := range []string{"status-1-.feature-set", "status-1-fail-count-db.monitor_0"} {
		if got := ID(Transient(found)[i]); got != want {
			t.Errorf("the attribute's id is %q, want %q", got, want)
		}
	}
	if all := Histories(found); len(all) != 1 || len(Operations(all[0])) != 1 {
		t.Errorf("got %d histories, want one with one operation", len(all))
	}
	for path, want := range map[string]int{NodeStatePath("1"): 1, TransientPath("1"): 2, HistoryPath("1", "db"): 1, HistoryPath("1", "web"): 0} {
		if got, err := doc.XPath(path); err != nil || len(got) != want {
			t.Errorf("XPath(%s) found %d elements, %v; want %d", path, len(got), err, want)
		}
	}
	if gone := NodeState(doc, "2"); gone != nil || Transient(gone) != nil || Histories(gone) != nil || NodeStates(nil) != nil {
		t.Error("got status elements for an unknown node, want nil")
	}
}
