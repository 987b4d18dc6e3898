package controller

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/fence"
)

// causeOf returns the cause to record for a fencing action of the current transition. The target of an unfinished
// fencing may be lost because of that fencing, for example if it was the DC. The original cause then still applies.
func (c *fenceCoordinator) causeOf(a *graph.Action) *cause.Cause {
	if a.Cause == nil {
		return nil
	}
	if a.Cause.Is(cause.NodeLost) || a.Cause.Is(cause.ConnectionLost) {
		if earlier := fence.PendingCause(c.doc, a.Node); earlier != nil {
			return earlier
		}
	}
	why := *a.Cause
	if why.Event == "" && why.Kind != cause.NodeLost { // the view that lost the node has a record of its own
		why.Event = cib.TransitionID(c.cfg.UUID, c.transitionNum)
	}
	if why.Is(cause.NodeUnseen) && c.view.node(a.NodeID).wasLostDuringRestart() {
		why.Kind = cause.NodeLost // the cluster has not just started
	}
	return &why
}

// recordedCause returns the cause for the records of f. An unfencing has none.
func (c *fenceCoordinator) recordedCause(f *fencing) *cause.Cause {
	switch {
	case f.isUnfencing():
		return nil
	case f.cause != nil:
		return f.cause
	case f.request.Client != controllerClient && f.request.Client != "": // an administrator's request
		return &cause.Cause{Kind: cause.Requested, Node: f.request.Origin, Client: f.request.Client}
	}
	return fence.PendingCause(c.doc, f.request.Target) // an earlier DC began the fencing
}
