package simulate

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// RunLive is like Run, but follows a running cluster where crm_simulate does not. It clears fail counts and deletes
// operation history as the controller does. An action for which stalls returns true never completes. stalls may be nil.
func RunLive(doc *cib.Document, g *graph.Graph, known func(id string) bool, nowS int64, stalls func(*graph.Action) bool) Report {
	return (&runner{doc: doc, known: known, now: nowS, live: true, stalls: stalls}).run(g)
}

// forget applies an action that deletes a resource's failures or its whole history on a node.
func (r *runner) forget(a *graph.Action) {
	state := r.nodeState(a)
	remove := func(e *cib.Element) {
		e.Parent().RemoveChild(e)
		r.forgot = true
	}
	for _, history := range cib.Histories(state) {
		if cib.ID(history) != a.Rsc.ID {
			continue
		}
		if a.Operation != graph.ClearFailCount {
			delete(r.histories[history.Parent()], a.Rsc.ID)
			remove(history)
			continue
		}
		for _, op := range cib.OperationsWithRecovered(history) {
			if cib.ID(op) == a.Rsc.ID+"_last_failure_0" || op.Tag == cib.RecoveredTag {
				remove(op)
			}
		}
	}
	if a.Operation != graph.ClearFailCount {
		return
	}
	for _, pair := range cib.Transient(state) {
		if name, _, _ := strings.Cut(cib.Name(pair), "#"); name == "fail-count-"+a.Rsc.ID || name == "last-failure-"+a.Rsc.ID {
			remove(pair)
		}
	}
}

// forgets reports whether an action deletes failures or operation history.
func forgets(a *graph.Action) bool {
	return a.Kind != graph.Pseudo && a.Rsc != nil &&
		(a.Operation == graph.ClearFailCount || a.Operation == graph.DeleteHistory || a.Operation == "delete")
}
