package controller

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// deleteFailCounts returns the operations that remove a resource's fail counts on a node.
func deleteFailCounts(nodeID, rsc string) []cib.Op {
	path := fmt.Sprintf("%s[starts-with(@name,'fail-count-%s#') or starts-with(@name,'last-failure-%s#')]", cib.TransientPath(nodeID), rsc, rsc)
	return []cib.Op{{Kind: cib.Delete, Path: path}}
}

// clearFailures returns the operations that remove a resource's fail counts and its last failure on a node.
//
// An executor reports only the changes of a monitor's result. If a monitor is still failing, the history would show its
// earlier success from now on, and no new result would follow. clearFailures therefore deletes that success too. Every
// later transition then restarts the monitor until it has reported again, even if the current transition is aborted.
func clearFailures(doc *cib.Document, nodeID, rsc string) []cib.Op {
	entries := cib.HistoryPath(nodeID, rsc) + "/lrm_rsc_op"
	ops := append(deleteFailCounts(nodeID, rsc), cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("%s[@id='%s_last_failure_0']", entries, rsc)})
	for _, h := range doubtfulSuccesses(doc, nodeID, rsc) {
		// The call ID protects the result of a restarted monitor, which can reach the CIB first.
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("%s[@id='%s' and @call-id='%d']", entries, h.ID, h.CallID)})
	}
	return ops
}

// doubtfulSuccesses returns the history entries with the last success of the monitors that may have failed since. It
// omits an entry if the resource would have another role without it.
func doubtfulSuccesses(doc *cib.Document, nodeID, rsc string) (doubtful []*cib.HistoryEntry) {
	state := cib.NodeState(doc, nodeID)
	last, failure := readEntry(doc, nodeID, rsc, rsc+"_last_0"), readEntry(doc, nodeID, rsc, rsc+"_last_failure_0")
	if state == nil || last == nil {
		return nil
	}
	var failed []string // operation keys
	for _, name := range failCounts(state, rsc) {
		_, operation, _ := strings.Cut(name, "#")
		failed = append(failed, rsc+"_"+operation)
	}
	if failure != nil && !slices.Contains(failed, failure.Key) {
		failed = append(failed, failure.Key)
	}
	for _, key := range failed {
		h := readEntry(doc, nodeID, rsc, key)
		if h != nil && h.IntervalMS > 0 && !supersedes(h, failure) && roleAfter(h) != "" && roleAfter(h) == roleAfter(last) {
			doubtful = append(doubtful, h)
		}
	}
	return doubtful
}

// supersedes reports whether success is a later result of the same operation as failure, which may be nil.
func supersedes(success, failure *cib.HistoryEntry) bool {
	return failure != nil && success.Key == failure.Key &&
		(success.CallID > failure.CallID || success.CallID == failure.CallID && success.LastChange > failure.LastChange)
}

// roleAfter returns the role in which an operation left or found its resource, or "" if the entry does not show it.
func roleAfter(h *cib.HistoryEntry) string {
	if h.ExecStatus != cib.ExecDone {
		return ""
	}
	ok := h.ExitStatus == ophistory.RCOK || h.ExitStatus == ophistory.RCDegraded
	switch {
	case h.Task == ophistory.Stop && ok, h.Task == ophistory.Monitor && h.ExitStatus == ophistory.RCNotRunning:
		return "Stopped"
	case h.Task == ophistory.Promote && ok, h.ExitStatus == ophistory.RCPromoted, h.ExitStatus == ophistory.RCDegradedProm:
		return "Promoted"
	case ok && h.Task != ophistory.MigrateTo:
		return "Started"
	}
	return ""
}

// readEntry returns an entry of a resource's history on a node, or nil.
func readEntry(doc *cib.Document, nodeID, rsc, id string) *cib.HistoryEntry {
	if e := cib.FindEntry(doc, nodeID, rsc, id); e != nil {
		return cib.ReadEntry(e)
	}
	return nil
}
