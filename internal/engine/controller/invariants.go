package controller

import (
	"strings"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/transition"
)

// The functions in this file assert the invariants that guard an action. Other code establishes them, so a violation is
// a bug. If a function returns false, the caller must refuse the action.

// maySchedule checks the invariants of a scheduler run.
func (c *Controller) maySchedule() bool {
	return invariant.Check(c.tr == nil, "the scheduler runs only between transitions") &&
		invariant.Check(len(c.pendingSubmits) == 0, "the scheduler's input has all of the DC's own writes")
}

// maySend checks the invariants of a resource action that is about to be sent. The passes over the graph establish
// them.
func (c *Controller) maySend(tr *transition.Transition, a *graph.Action) bool {
	switch {
	case !invariant.Check(c.view.DC, "only the DC sends actions"):
		return false
	case !invariant.Check(c.inFlight[tr.Key(a)] == nil, "an action is sent only once"):
		return false
	case isOperation(a, ophistory.Start, ophistory.Promote):
		return c.mayActivate(tr, a)
	}
	return true
}

// mayActivate checks the invariants of a start or a promotion. Each of them keeps a resource from running twice.
func (c *Controller) mayActivate(tr *transition.Transition, a *graph.Action) bool {
	if !invariant.Check(!c.awaitsRecord(),
		"nothing is started or promoted before all members have sent their operation records") {
		return false
	}
	// On a node whose join is not recorded, a proof for its earlier membership would erase the resource from the CIB.
	// Two cases are exempt, because they need no bug: a user has deleted the node_state, or the view or the CIB has
	// changed since the transition was planned.
	executor := c.view.executingNode(a)
	if state := c.stateOf(executor); state != nil && tr.Aborted() == "" {
		isAdmitted := cib.RecordedUp(state) && cib.Incarnation(state) == executor.membershipID()
		if !invariant.Check(isAdmitted, "a resource is activated only on a member whose join the CIB records") {
			return false
		}
	}
	return invariant.Check(!c.isStartingElsewhere(a),
		"a resource is not started while its start on another node is in flight")
}

// isStartingElsewhere reports whether a starts a resource that is not cloned, and whose start on another node is in
// flight.
func (c *Controller) isStartingElsewhere(a *graph.Action) bool {
	isCloned := a.Attr("CRM_meta_clone") != "" || strings.Contains(a.Rsc.LongID, ":")
	if a.Operation != ophistory.Start || isCloned {
		return false
	}
	for _, f := range c.inFlight {
		if f.act.Operation == ophistory.Start && f.act.Rsc.ID == a.Rsc.ID && f.act.NodeID != a.NodeID {
			return true
		}
	}
	return false
}

// mayBegin checks the invariants of a fencing or unfencing that is about to be passed to the fencer.
func (c *fenceCoordinator) mayBegin(f *fencing) bool {
	isSecondFencing := !f.isUnfencing() && c.inProgress(f.request.Target, (*fencing).mayTakeTargetDown)
	return invariant.Check(c.view.DC, "only the DC begins a fencing") &&
		invariant.Check(!isSecondFencing, "a node is not fenced while an unproven fencing of it is in progress")
}

// mayRecordProof checks the invariants of a proof that is about to be submitted.
func (c *fenceCoordinator) mayRecordProof(f *fencing) bool {
	return invariant.Check(c.view.DC, "only the DC records a proof") &&
		invariant.Check(!f.isProven, "an operation is proven only once")
}
