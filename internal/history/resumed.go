package history

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// After a restart of gpcsd, a node submits the results from its operation record, and its resources are not probed.

// joinedNodes returns the IDs of the nodes whose operation record has arrived with a diff.
func joinedNodes(before, after *cib.Document, diff *cib.Element) (ids []string) {
	for _, c := range cib.Changes(diff) {
		path := cib.ChangePath(c)
		if cib.ChangeOperation(c) != "delete" || idOf(path, "nvpair") == "" {
			continue
		}
		id := idOf(path, "node_state")
		if state := cib.NodeState(before, id); state != nil && ophistory.RecordAwaited(state) && !slices.Contains(ids, id) {
			if now := cib.NodeState(after, id); now != nil && !ophistory.RecordAwaited(now) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// forgetResumed forgets the expected resources that the nodes in joined have confirmed; see noteRejoined.
func (r *Recorder) forgetResumed(doc *cib.Document, joined []string) {
	if len(joined) == 0 {
		return
	}
	maps.DeleteFunc(r.expected, func(p historyKey, _ string) bool {
		list, _ := entries(doc, p)
		return slices.Contains(joined, p.node) && lastIfWorking(list) != nil
	})
}

// survival returns the record of a successful probe if an operation record has restored the history of a running resource. It shows
// that all daemons have restarted, and not all machines; see blackout.go.
func (r *Recorder) survival(p historyKey, restored []*cib.Element, doc *cib.Document, by Attribution) []Record {
	last := lastIfWorking(restored)
	if last == nil || by.Replaced {
		return nil
	}
	probe := *last
	probe.Task, probe.Expected, probe.TransitionKey, probe.ExecTimeMS, probe.QueueTimeMS = ophistory.Monitor, ophistory.RCNotRunning, "", 0, 0
	if last.Task == ophistory.Promote {
		probe.ExitStatus = ophistory.RCPromoted
	}
	return []Record{r.action(last.EventID()+"."+by.View, p, &probe, doc, by)}
}

// precedesProbe reports whether h is older than a probe in the same history. If both are new, the probe has restored h.
func precedesProbe(h *cib.HistoryEntry, entries []*cib.Element) bool {
	return !h.Probe() && slices.ContainsFunc(entries, func(e *cib.Element) bool {
		probe := cib.ReadEntry(e)
		return probe.Probe() && probe.CallID > h.CallID
	})
}

// lastIfWorking returns the last one-time operation in the entries of a history, if it has left the resource running and no
// operation has failed since. Otherwise it returns nil.
func lastIfWorking(entries []*cib.Element) (last *cib.HistoryEntry) {
	failedCall := 0
	for _, e := range entries {
		h, raw := cib.ReadEntry(e), cib.ReadRawEntry(e)
		isActive := h.ExecStatus == cib.ExecDone && isActiveRC(h.ExitStatus)
		if !isExpected(h) && !(h.Probe() && isActive) {
			failedCall = max(failedCall, h.CallID)
		} else if raw.IsLast() && isActive && h.Task != ophistory.Stop && h.Task != ophistory.MigrateTo {
			last = h
		}
	}
	if last == nil || failedCall > last.CallID {
		return nil
	}
	return last
}
