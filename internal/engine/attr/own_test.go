package attr

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

// statusWith returns a CIB in which node 3 has transient attributes with the given names, or NAME=VALUE pairs.
func statusWith(t *testing.T, crmd, membershipID, attributes string) *cib.Document {
	t.Helper()
	var pairs strings.Builder
	for item := range strings.FieldsSeq(attributes) {
		name, value, _ := strings.Cut(item, "=")
		fmt.Fprintf(&pairs, `<nvpair id="status-3-%s" name="%s" value="%s"/>`, cib.SafeID(name), name, value)
	}
	doc, err := cib.Parse([]byte(`<cib><configuration/><status><node_state id="3" crmd="` + crmd + `" incarnation="` + membershipID +
		`"><transient_attributes id="3"><instance_attributes id="status-3">` + pairs.String() +
		`</instance_attributes></transient_attributes></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// afterJoin returns the names of the attributes after the request with which node 3 joins in the run "r1".
func afterJoin(t *testing.T, own *Own, doc *cib.Document) string {
	t.Helper()
	record := []ophistory.Result{{Record: &ophistory.NodeRecord{Life: "7-3", Run: "r1", IsPause: true}}}
	ops := append(ophistory.Batch(doc, ophistory.Node{ID: "3", Name: "n3"}, record, nil, 0), own.JoinChanges(doc, "3", "r1")...)
	changed, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, pair := range cib.Transient(cib.NodeState(changed, "3")) {
		names = append(names, cib.Name(pair))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestOwn_RestoresAttributesAfterDaemonRestart(t *testing.T) {
	for name, c := range map[string]struct{ inCIB, want string }{
		"the DC has erased them":          {"", "#run master-db old"},
		"the DC has kept them":            {"#run=r1 master-db", "#run master-db"},
		"the DC has those of another run": {"#run=r0 master-db foreign", "#run master-db old"},
	} {
		var before Own
		before.Document(statusWith(t, "online", "6-1", "master-db old shutdown #node-unfenced"), "3", "6-1")
		own, doc := RestoreOwn(before.Sets()), statusWith(t, "online", "7-3", "#record-awaited=7-3 "+c.inCIB)
		if own.Document(doc, "3", "7-3") {
			t.Errorf("%s: Document() = true before the operation record", name)
		}
		if got := afterJoin(t, &own, doc); got != c.want {
			t.Errorf("%s: attributes = %q, want %q", name, got, c.want)
		}
	}
}

// After a partition, a node gets back exactly the attributes that it had when the partition ended.
func TestOwn_RestoresAttributesAfterPartition(t *testing.T) {
	var own Own
	for _, s := range []struct{ crmd, recorded, current, attributes string }{
		{"online", "7-1", "7-1", "old line"},
		{"online", "7-1", "7-1", "line alone shutdown"}, // during the partition
		{"offline", "7-1", "7-3", ""},                   // the CIB of the other partition
		{"online", "7-1", "7-3", ""},                    // a late write from when this node was the DC
	} {
		own.Document(statusWith(t, s.crmd, s.recorded, s.attributes), "3", s.current)
	}
	if got, want := afterJoin(t, &own, statusWith(t, "online", "7-3", "#record-awaited=7-3 line")), "#run alone line"; got != want {
		t.Errorf("attributes after the join = %q, want %q", got, want)
	}
	if ops := own.JoinChanges(statusWith(t, "online", "7-3", ""), "3", "r1"); ops != nil {
		t.Errorf("JoinChanges() for a member = %v, want none", ops)
	}
}
