package controller

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// mustKeepLastResult reports whether a refresh has to keep the last result in rsc, a resource's history in state. The
// result is kept if it shows the resource as active and no probe would find it again. The scheduler would otherwise
// consider the resource stopped and start it on another node.
func mustKeepLastResult(doc *cib.Document, now int64, state, rsc *cib.Element) bool {
	return slices.ContainsFunc(cib.Operations(rsc), showsActive) && ophistory.MayNeverBeProbed(doc, now, state, rsc)
}

// showsActive reports whether the history entry e is a last result that has left the resource active, or that is still
// pending.
func showsActive(e *cib.Element) bool {
	op := cib.ReadRawEntry(e)
	switch {
	case !op.IsLast():
		return false
	case op.Pending():
		return true
	case op.Task == ophistory.Stop, op.Task == ophistory.MigrateTo:
		return false // their success has the exit status of a running resource
	}
	return op.ExitedActive()
}

// forgetAllButLastResult returns the operations that reduce rsc, a resource's history on a node, to its last result.
// The scheduler then restarts the recurring monitors, which report the present state.
func forgetAllButLastResult(nodeID string, rsc *cib.Element) (ops []cib.Op) {
	for _, e := range cib.Operations(rsc) {
		if op := cib.ReadRawEntry(e); !op.IsLast() {
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.OperationPath(nodeID, cib.ID(rsc), op.ID)})
		}
	}
	if cib.RecoveredFailure(rsc) != nil {
		ops = append(ops, ophistory.ForgetRecovered(nodeID, cib.ID(rsc)))
	}
	return ops
}
