// Package ophistorytest stands in for the executors of the members in tests of a DC.
package ophistorytest

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// EmptyRecords returns the operations by which each node whose operation record the DC awaits submits an empty one.
func EmptyRecords(doc *cib.Document) (ops []cib.Op) {
	for _, state := range doc.Section("status").SelectElements("node_state") {
		if ophistory.RecordAwaited(state) || ophistory.ResultsAwaited(state) {
			record := &ophistory.NodeRecord{Life: cib.Value(state, "incarnation"), Update: !ophistory.RecordAwaited(state)}
			ops = append(ops, ophistory.Batch(doc, ophistory.Node{ID: cib.ID(state)}, []ophistory.Result{{Record: record}},
				func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, 0)...)
		}
	}
	return ops
}
