package controller

import (
	"fmt"

	"gpcs/internal/cib"
)

// staleDigest replaces the op-digest of a recurring operation that has to be restarted. It matches no parameters.
const staleDigest = "failure-cleared"

// deleteFailCounts returns the operations that remove a resource's fail counts on a node.
func deleteFailCounts(nodeID, rsc string) []cib.Op {
	path := fmt.Sprintf("%s[starts-with(@name,'fail-count-%s#') or starts-with(@name,'last-failure-%s#')]", cib.TransientPath(nodeID), rsc, rsc)
	return []cib.Op{{Kind: cib.Delete, Path: path}}
}

// clearFailures returns the operations that remove a resource's fail counts and its last failure on a node.
//
// An executor reports only the changes of a recurring operation's result. If such an operation is still failing, the
// history shows its earlier success once the failure is removed, and no new result follows. The transition restarts
// the operation for that reason, but a transition can be aborted. clearFailures therefore also invalidates the digest
// of that success, so that every later transition restarts the operation until it has reported again.
func clearFailures(doc *cib.Document, nodeID, rsc string) []cib.Op {
	history, failureID := cib.HistoryPath(nodeID, rsc), rsc+"_last_failure_0"
	ops := append(deleteFailCounts(nodeID, rsc), cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("%s/lrm_rsc_op[@id='%s']", history, failureID)})
	if id := supersededSuccess(doc, nodeID, rsc, failureID); id != "" {
		// The condition makes the request fail if the entry has just been deleted. Modify would create it otherwise.
		ops = append(ops, cib.Op{Kind: cib.Modify, Path: fmt.Sprintf("%s[lrm_rsc_op[@id='%s']]", history, id),
			XML: fmt.Sprintf(`<lrm_rsc_op id="%s" op-digest="%s"/>`, id, staleDigest)})
	}
	return ops
}

// supersededSuccess returns the ID of the history entry in which a failed recurring operation recorded its last success.
// It returns "" if there is no such entry, or if the operation has reported a success since the failure.
func supersededSuccess(doc *cib.Document, nodeID, rsc, failureID string) string {
	e := cib.FindEntry(doc, nodeID, rsc, failureID)
	if e == nil {
		return ""
	}
	failure := cib.ReadEntry(e)
	if e = cib.FindEntry(doc, nodeID, rsc, failure.Key); e == nil || failure.IntervalMS == 0 {
		return ""
	}
	success := cib.ReadEntry(e)
	if success.CallID > failure.CallID || success.CallID == failure.CallID && success.LastChange > failure.LastChange {
		return ""
	}
	return success.ID
}
