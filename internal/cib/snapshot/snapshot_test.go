package snapshot

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

func empty() *Snapshot { return Parse(cib.NewElement("snapshot")) }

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
func afterJoin(t *testing.T, own *Snapshot, doc *cib.Document) string {
	t.Helper()
	record := []ophistory.Result{{Record: &ophistory.NodeRecord{Life: "7-3", Run: "r1", IsPause: true}}}
	ops := append(ophistory.Batch(doc, ophistory.Node{ID: "3", Name: "n3"}, record, nil, 0), own.JoinChanges(doc, "3", "r1", 0)...)
	var names []string
	for _, pair := range cib.Transient(cib.NodeState(apply(t, doc, ops), "3")) {
		names = append(names, cib.Name(pair))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestSnapshot_RestoresAttributesAfterDaemonRestart(t *testing.T) {
	for name, c := range map[string]struct{ inCIB, want string }{
		"the DC has erased them":          {"", "#health-disk #run master-db old"},
		"the DC has kept them":            {"#run=r1 master-db", "#run master-db"},
		"the DC has those of another run": {"#run=r0 master-db foreign #health-foreign", "#health-disk #run master-db old"},
	} {
		before := empty()
		before.Update(statusWith(t, "online", "6-1", "master-db old shutdown #node-unfenced #health-disk"), "3", "6-1")
		own, doc := Parse(before.XML()), statusWith(t, "online", "7-3", "#record-awaited=7-3 "+c.inCIB)
		if own.Update(doc, "3", "7-3") {
			t.Errorf("%s: Update() = true before the operation record", name)
		}
		if got := afterJoin(t, own, doc); got != c.want {
			t.Errorf("%s: attributes = %q, want %q", name, got, c.want)
		}
	}
}

// After a partition, a node gets back exactly the attributes that it had when the partition ended.
func TestSnapshot_RestoresAttributesAfterPartition(t *testing.T) {
	own := empty()
	for _, s := range []struct{ crmd, recorded, current, attributes string }{
		{"online", "7-1", "7-1", "old line"},
		{"online", "7-1", "7-1", "line alone shutdown"}, // during the partition
		{"offline", "7-1", "7-3", ""},                   // the CIB of the other partition
		{"online", "7-1", "7-3", ""},                    // a late write from when this node was the DC
	} {
		own.Update(statusWith(t, s.crmd, s.recorded, s.attributes), "3", s.current)
	}
	if got, want := afterJoin(t, own, statusWith(t, "online", "7-3", "#record-awaited=7-3 line")), "#run alone line"; got != want {
		t.Errorf("attributes after the join = %q, want %q", got, want)
	}
	if ops := own.JoinChanges(statusWith(t, "online", "7-3", ""), "3", "r1", 0); ops != nil {
		t.Errorf("JoinChanges() for a member = %v, want none", ops)
	}
}

func TestSnapshot_MarksOnlyResourcesThatNoProbeFinds(t *testing.T) {
	parse := func(remoteState string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
			<primitive id="db"/><primitive id="web"/></resources><constraints><rsc_location id="l" rsc="db" node="far" score="1"
			resource-discovery="never"/></constraints></configuration><status><node_state id="3" incarnation="7-3"><transient_attributes>
			<instance_attributes><nvpair name="#record-awaited" value="7-3"/></instance_attributes></transient_attributes></node_state>` +
			remoteState + `</status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	const connected = `<node_state id="far" uname="far" remote_node="true" in_ccm="true"/>`
	for name, c := range map[string]struct{ results, afterRestart, want string }{
		"status lost":           {"db:start web:start", "", "db"},
		"stopped":               {"db:start web:start db:stop", "", ""},
		"a peer has the status": {"db:start", connected, ""},
	} {
		s, doc := empty(), parse(connected)
		for result := range strings.FieldsSeq(c.results) {
			id, operation, _ := strings.Cut(result, ":")
			r := ophistory.Result{Op: ophistory.Op{Rsc: graph.Resource{ID: id}, Node: "far", Operation: operation}}
			doc = apply(t, doc, ophistory.Changes(doc, ophistory.Node{}, r, ophistory.Agent{}, 0))
			if !s.Update(doc, "3", "6-1") {
				t.Errorf("%s: Update() after %s = false", name, result)
			}
		}
		s, doc = Parse(s.XML()), parse(c.afterRestart)
		s.Update(doc, "3", "7-3")
		var marked []string
		for _, history := range cib.Histories(cib.NodeState(apply(t, doc, s.JoinChanges(doc, "3", "r1", 0)), "far")) {
			marked = append(marked, cib.ID(history))
		}
		if got := strings.Join(marked, " "); got != c.want {
			t.Errorf("%s: marked resources = %q, want %q", name, got, c.want)
		}
	}
}

func apply(t *testing.T, doc *cib.Document, ops []cib.Op) *cib.Document {
	t.Helper()
	changed, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
	if err != nil {
		t.Fatal(err)
	}
	return changed
}
