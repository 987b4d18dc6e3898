package history

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// BenchmarkStatusChange records one action result in a CIB with 32 nodes and 500 resources, in which every resource has
// an operation history on every node.
func BenchmarkStatusChange(b *testing.B) {
	var status strings.Builder
	for n := range 32 {
		fmt.Fprintf(&status, `<node_state id="%d" uname="node%d"><lrm id="%d"><lrm_resources>`, n, n, n)
		for r := range 500 {
			fmt.Fprintf(&status, `<lrm_resource id="r%d" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="r%d_last_0" operation_key="r%d_monitor_0" `+
				`operation="monitor" transition-key="%d:3:7:5b1e0000-0000-0000-0000-000000000000" call-id="%d" rc-code="7" `+
				`op-status="0" interval="0" last-rc-change="1795420800"/></lrm_resource>`, r, r, r, r, r)
		}
		status.WriteString(`</lrm_resources></lrm></node_state>`)
	}
	before, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">` +
		`<configuration/><status>` + status.String() + `</status></cib>`))
	if err != nil {
		b.Fatal(err)
	}
	after, err := txn.Apply(before, txn.Request{Ops: []cib.Op{modify(`<status><node_state id="17"><lrm id="17">` +
		`<lrm_resources><lrm_resource id="r321"><lrm_rsc_op id="r321_last_0" ` +
		`operation="start" rc-code="0" transition-key="9:4:0:5b1e0000-0000-0000-0000-000000000000"/></lrm_resource>` +
		`</lrm_resources></lrm></node_state></status>`)}}, "")
	if err != nil {
		b.Fatal(err)
	}
	diff := cib.Diff(before, after)
	for name, by := range map[string]Attribution{"with its diff": {Diff: diff}, "without": {}} {
		b.Run(name, func(b *testing.B) {
			var r Recorder
			for b.Loop() {
				if n := len(r.Document(before, after, by)); n != 1 {
					b.Fatalf("got %d records, want 1", n)
				}
			}
		})
	}
}

// BenchmarkChange records the change of one attribute in a configuration of 1 MiB.
func BenchmarkChange(b *testing.B) {
	var large strings.Builder
	for n := range 6000 {
		fmt.Fprintf(&large, `<nvpair id="nodes-1-large-%d" name="large-%d" value="%0100d"/>`, n, n, n)
	}
	before, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">` +
		`<configuration><nodes><node id="1"><instance_attributes id="nodes-1">` +
		large.String() + `</instance_attributes></node></nodes></configuration><status/></cib>`))
	if err != nil {
		b.Fatal(err)
	}
	var r Recorder
	for i := 0; b.Loop(); i++ {
		b.StopTimer()
		after, err := txn.Apply(before, txn.Request{Ops: []cib.Op{modify(fmt.Sprintf(`<nodes><node id="1">`+
			`<instance_attributes id="nodes-1"><nvpair id="x" name="x" value="%d"/></instance_attributes></node></nodes>`, i))}}, "")
		if err != nil {
			b.Fatal(err)
		}
		diff := cib.Diff(before, after)
		b.StartTimer()
		if n := len(r.Document(before, after, Attribution{Diff: diff})); n != 1 {
			b.Fatalf("got %d records, want 1", n)
		}
		before = after
	}
}

// BenchmarkEventGroups merges and groups the records of a busy day.
func BenchmarkEventGroups(b *testing.B) {
	var list []Record
	for i := range 20000 {
		at := startMS + int64(i)*4000
		list = append(list, Record{ID: fmt.Sprintf("t5b1e.%d", i), At: at, Kind: Transition, Decision: &Decision{Trigger: "attribute x of node n became 1"}},
			Record{ID: fmt.Sprintf("t5b1e.%d.1", i), At: at + 10, Kind: Action, Node: "n", Cause: []string{fmt.Sprintf("t5b1e.%d", i)},
				Result: &Result{Resource: fmt.Sprintf("r%d", i%100), Operation: "start", OK: true}})
	}
	for b.Loop() {
		h := History{Records: Merge(list)}
		if len(h.EventGroups()) != 20000 {
			b.Fatal("want 20000 event groups")
		}
	}
}

// An undo reverses its change between reading the CIB and submitting the result, so a slow reversal never succeeds in a cluster
// whose configuration keeps changing.
func BenchmarkLaterChanges(b *testing.B) {
	var h History
	for i := range 1500 {
		h.Records = append(h.Records, Record{ID: fmt.Sprintf("c%d.0000", i), Kind: Change,
			Edit: &Edit{Client: "cibadmin", Parts: []Part{{Path: "/cib", Name: "n", Old: fmt.Sprint(i), New: fmt.Sprint(i + 1)}}}})
	}
	for b.Loop() {
		h.laterChanges(&h.Records[0], true)
	}
}
