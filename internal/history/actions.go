package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/fence"
)

// historyKey identifies the operation history of one resource on one node.
type historyKey struct{ node, resource string }

// actions returns a record for each operation result that is in after but not in before. For a recurring monitor, that
// is the first result and each result that differs from the previous one. Probes with the expected result,
// notifications and pending operations are not recorded.
func (r *Recorder) actions(before, after *cib.Document, diff *cib.Element, by Attribution) []Record {
	var list []Record
	joined := joinedNodes(before, after, diff)
	r.forgetResumed(after, joined)
	for _, p := range changedHistories(diff, after) {
		by := by
		recorded := map[string]bool{}
		oldEntries, _ := entries(before, p)
		newEntries, device := entries(after, p)
		if isReleased(after, p) && !isActive(before, p) {
			continue // the release has changed nothing
		}
		if slices.Contains(joined, p.node) {
			if len(oldEntries) == 0 {
				list = append(list, r.survival(p, newEntries, after, by)...)
			}
			by.Replaced = true // the results are from the node's operation record, and may be old
		}
		for _, e := range oldEntries {
			if h := cib.ReadEntry(e); h.ExecStatus != cib.ExecPending {
				recorded[h.EventID()] = true
			}
		}
		for _, e := range newEntries {
			h, by := cib.ReadEntry(e), by
			by.Replaced = by.Replaced || len(oldEntries) == 0 && precedesProbe(h, newEntries)
			id := h.EventID()
			if !recorded[id] {
				if view := r.vanishedIn(p, h); view != "" {
					a := r.action(id, p, h, after, by)
					a.OK, a.Vanished, a.Cause = false, true, []string{view}
					a.Text = a.Result.Summary(a.Node)
					recorded[id], list = true, append(list, a)
				}
			}
			if !recorded[id] && isRecordable(h) {
				recorded[id] = true // a failure has two entries in the operation history
				a := r.action(id, p, h, after, by)
				if a.Fences = device; a.IsFault() {
					r.failures = append(r.failures[max(0, len(r.failures)+1-recentFailures):], a)
				}
				list = append(list, a)
			}
			list = append(list, r.withOutput(id, agentoutput.Read(e))...)
		}
	}
	return list
}

// recentFailures is the number of failures that the recorder remembers until their output arrives.
const recentFailures = 64

// withOutput returns a new copy of a recent failure's record if that record lacks the given output. The history then keeps the output
// after a fencing or a cleanup has removed it from the CIB.
func (r *Recorder) withOutput(id string, output []string) []Record {
	if len(output) == 0 {
		return nil
	}
	i := slices.IndexFunc(r.failures, func(f Record) bool { return f.ID == id })
	if i < 0 || slices.Equal(r.failures[i].Output, output) {
		return nil
	}
	result := *r.failures[i].Result
	result.Output = output
	r.failures[i].Result = &result
	return []Record{r.failures[i]}
}

// IsFault reports whether the record shows a failed operation, a lost node, or a fencing that the cluster has decided on.
func (r *Record) IsFault() bool {
	switch r.Kind {
	case Action:
		return !r.OK && !r.foundActive() && !r.foundUnavailable() && r.Operation != ophistory.Notify && cib.ExecStatus(r.Status) != cib.ExecCancelled
	case View:
		return len(r.lost()) > 0
	}
	if r.Kind != Fencing || r.Because.Is(cause.Requested) && IsUserClient(r.Because.Client) { // a new DC completes a request in its own name
		return false
	}
	return r.Act != fence.Leave && !IsUserClient(r.Requester) && (r.Act != fence.On || r.State == fence.Failed)
}

// isRecordable reports whether an operation result belongs in the history.
func isRecordable(h *cib.HistoryEntry) bool {
	switch {
	case h.ExecStatus == cib.ExecPending, h.Task == ophistory.Notify:
		return false
	case h.Probe(): // a start that never ran is also reported as a "not running" probe
		return !isExpected(h) && h.ExitStatus != ophistory.RCNotRunning
	}
	return true
}

// isExpected reports whether a result is the one that the transition expected.
func isExpected(h *cib.HistoryEntry) bool {
	return h.ExecStatus == cib.ExecDone && (h.Expected < 0 && h.ExitStatus == ophistory.RCOK || h.ExitStatus == h.Expected)
}

func (r *Recorder) action(id string, p historyKey, h *cib.HistoryEntry, doc *cib.Document, by Attribution) Record {
	e := &Result{Resource: p.resource, Operation: h.Task, Interval: h.IntervalMS, OK: isExpected(h), RC: h.ExitStatus, Status: int(h.ExecStatus),
		Why: r.mask(h.ExitReason), Queued: h.QueueTimeMS, ExecMS: h.ExecTimeMS}
	rec := Record{ID: id, Kind: Action, Node: cmp.Or(cib.NodeName(cib.NodeState(doc, p.node)), h.Node, p.node), Result: e}
	if h.Node != rec.Node { // for a remote node, on_node names the member that holds the connection
		e.Via = h.Node
	}
	k, hasKey := cib.ParseTransitionKey(h.TransitionKey)
	e.Disconnected = hasKey && k.UUID == cib.NoTransition && h.Task == ophistory.Stop && e.OK &&
		cib.Value(cib.History(doc, p.node, p.resource), "type") == "remote"
	e.Released = h.Task == ophistory.Stop && isReleased(doc, p)
	rec.Text = e.Summary(rec.Node)
	// A recurring monitor that fails later was not caused by the transition that started it.
	if hasKey && k.UUID != cib.NoTransition && (h.IntervalMS == 0 || e.OK) {
		rec.Cause = []string{cib.TransitionID(k.UUID, k.Transition)}
	}
	if by.Replaced { // the time at which the result was added to the CIB is unknown
		rec.At = h.LastChange*1000 + h.ExecTimeMS
		return rec
	}
	if e.Released && by.View != "" {
		rec.Cause = []string{by.View} // it lacks the node
	}
	return by.stamped(rec)
}

// isReleased reports whether the DC has recorded that a lost node has released a resource.
func isReleased(doc *cib.Document, p historyKey) bool {
	history := cib.History(doc, p.node, p.resource)
	return history != nil && stateless.IsReleased(cib.NodeState(doc, p.node), history)
}

// isActive reports whether a resource may be active on a node.
func isActive(doc *cib.Document, p historyKey) bool {
	history := cib.History(doc, p.node, p.resource)
	return history != nil && cib.MayBeActive(history)
}

// Summary returns the text of the record for a result on the given node.
func (e *Result) Summary(node string) string {
	text := fmt.Sprintf("%s of %s on %s", e.Operation, e.Resource, node)
	switch {
	case e.Vanished:
		return e.Resource + " no longer ran on " + node
	case e.Released:
		return node + " gave up " + e.Resource + ", because its lease had ended"
	case e.Disconnected:
		return node + " lost its connection to " + e.Resource + ", which was unmanaged or in maintenance"
	case e.foundActive():
		return e.Resource + " was found running on " + node
	case e.OK:
		return text + ": ok"
	}
	return text + " failed: " + e.statusText()
}

// foundActive reports whether the result is from a probe that found the resource running.
func (e *Result) foundActive() bool {
	return e.Operation == ophistory.Monitor && e.Interval == 0 && cib.ExecStatus(e.Status) == cib.ExecDone && isActiveRC(e.RC)
}

// foundUnavailable reports whether a probe has found that the resource cannot run on its node. The cluster treats that as stopped.
func (e *Result) foundUnavailable() bool {
	return e.Operation == ophistory.Monitor && e.Interval == 0 &&
		(e.RC == ophistory.RCInstalled || e.RC == ophistory.RCArgs || cib.ExecStatus(e.Status) == cib.ExecNotInstalled)
}

func isActiveRC(rc int) bool { return rc == ophistory.RCOK || rc == ophistory.RCPromoted }

// statusText returns the agent's exit status and exit reason, or the reason why the agent could not be executed.
func (e *Result) statusText() string {
	switch what := cib.ExecStatus(e.Status); {
	case what == cib.ExecTimeout:
		return "timed out"
	case what != cib.ExecDone && e.Why != "":
		return e.Why
	case what != cib.ExecDone && e.RC == ophistory.RCOK:
		return strings.ToLower(what.String())
	}
	text := `"` + ophistory.ExitText(e.RC) + `"`
	if cib.ExecStatus(e.Status) == cib.ExecDone {
		text = `"` + ophistory.FailureText(e.RC) + `"`
	}
	if e.Why != "" {
		text += " (" + e.Why + ")"
	}
	return text
}

// changedHistories returns the operation histories that a diff may have changed.
func changedHistories(diff *cib.Element, after *cib.Document) []historyKey {
	var list []historyKey
	known := map[historyKey]bool{}
	add := func(p historyKey) {
		if p.resource != "" && !known[p] {
			known[p] = true
			list = append(list, p)
		}
	}
	for _, c := range cib.Changes(diff) {
		path := cib.ChangePath(c)
		if !strings.HasPrefix(path, "/cib/status") && path != "/cib" || cib.ChangeOperation(c) == "delete" {
			continue
		}
		node, rsc := idOf(path, "node_state"), idOf(path, "lrm_resource")
		if rsc != "" {
			add(historyKey{node, rsc})
			continue
		}
		if cib.ChangeOperation(c) == "modify" {
			continue // only the attributes of an enclosing element changed
		}
		if created := c.SelectElement("lrm_resource"); created != nil {
			add(historyKey{node, cib.ID(created)})
			continue
		}
		if created := c.SelectElement("node_state"); created != nil && cib.ChangeOperation(c) == "create" {
			node = cib.ID(created)
		}
		for _, state := range cib.NodeStates(after) {
			if node != "" && cib.ID(state) != node {
				continue
			}
			for _, h := range cib.Histories(state) {
				add(historyKey{cib.ID(state), cib.ID(h)})
			}
		}
	}
	return list
}

// idOf returns the ID in the path segment with the given tag, such as "1" for /node_state[@id='1'].
func idOf(path, tag string) string {
	_, rest, _ := strings.Cut(path, "/"+tag+"[@id='")
	id, _, _ := strings.Cut(rest, "']")
	return id
}

// entries returns the entries of one operation history in a CIB, and reports whether the resource is a fence device.
func entries(doc *cib.Document, p historyKey) (list []*cib.Element, device bool) {
	h := cib.History(doc, p.node, p.resource)
	if h == nil {
		return nil, false
	}
	return cib.Operations(h), cib.AgentClass(h) == "stonith"
}
