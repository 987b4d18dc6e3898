package controller

import (
	"strings"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/transition"
)

// maySend checks the invariants of a resource action that is about to be sent. The passes over the graph establish
// them. If it returns false, the action must not be sent.
func (c *Controller) maySend(tr *transition.Transition, a *graph.Action) bool {
	ok := invariant.Check(c.inFlight[tr.Key(a)] == nil, "an action is sent only once")
	if a.Operation != ophistory.Start && a.Operation != ophistory.Promote {
		return ok
	}
	if tr.Aborted() != "" && c.awaitsRecord() { // an action with infinite priority outlasts the abort for a joining node
		return false
	}
	ok = invariant.Check(!c.awaitsRecord(), "nothing is started or promoted before all members have sent their operation records") && ok
	if a.Operation != ophistory.Start || a.Attr("CRM_meta_clone") != "" || strings.Contains(a.Rsc.LongID, ":") {
		return ok
	}
	for _, f := range c.inFlight {
		isSecond := f.act.Operation == ophistory.Start && f.act.Rsc.ID == a.Rsc.ID && f.act.NodeID != a.NodeID
		ok = invariant.Check(!isSecond, "a resource is not started while its start on another node is in flight") && ok
	}
	return ok
}
