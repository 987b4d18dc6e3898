package controller

import (
	"path"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// handleChanges processes the differences between the current CIB and doc, in a deterministic order. next is the
// snapshot of doc. Results of actions in flight confirm those actions. Any other change triggers a new scheduler run.
func (c *Controller) handleChanges(doc *cib.Document, next snapshot) {
	if next.config != c.snapshot.config {
		c.handleConfigChange(doc, next)
	}
	if next.otherStatus != c.snapshot.otherStatus {
		c.abortWithCause(describeTicketChanges(c.snapshot.tickets, next.tickets))
	}
	for _, id := range next.changedNodes(c.snapshot) {
		c.handleNodeChange(id, c.snapshot.node(id), next.nodes[id])
	}
	for _, resultPath := range next.diff(c.snapshot) {
		if result, _ := next.lookup(resultPath); !result.pending {
			c.handleResult(doc, resultPath, result)
		}
	}
	for _, resultPath := range c.snapshot.diff(next) {
		if _, exists := next.lookup(resultPath); !exists {
			c.handleRemoval(next, resultPath)
		}
	}
}

// handleConfigChange aborts the transition, because it was planned for the previous configuration.
func (c *Controller) handleConfigChange(doc *cib.Document, next snapshot) {
	c.fencing.forgetFailures() // a fence device may have been fixed
	c.addReason(reason{Cause: Cause{Epoch: next.config.Epoch}})
	c.drains.requested = true
	if c.onlyRegistersRemoteNodes(doc, next) {
		c.mustSchedule = true
	} else {
		c.abortTransition("the configuration changed")
	}
}

// handleNodeChange processes the changes in a node_state, except those in its operation history. As a rule, it aborts
// the transition, because node attributes and membership decide where resources may run.
func (c *Controller) handleNodeChange(id string, was, is *nodeSnapshot) {
	hasNewMembership := is.membershipID != was.membershipID
	switch {
	case is.remote && !is.connected:
		// An action has disconnected the node, so the transition continues. A remote node that has completed its own
		// shutdown may return at any time, so schedule a new connection.
		if was.wantsShutdown() && !is.wantsShutdown() {
			c.mustSchedule = true
		}
		return
	case is.remote && hasNewMembership && c.probesNode(id):
		c.mustSchedule = true // the transition expects the connection, but resources may prefer the reconnected node
	case is.remote && hasNewMembership:
		c.abortWithCause("remote node " + id + " is connected")
	}
	if was.state == is.state {
		return
	}
	if isDeferred := c.deferScoreChange(id, was, is); isDeferred {
		return
	}
	c.drains.recordAttributeChanges(id, was.state, is.state)
	cause := c.stateChange(id, is.state)
	c.addReason(reason{Cause: cause})
	c.abortTransition(cause.Text)
	member := c.view.node(id)
	isOverwritten := member.Online && hasNewMembership && is.membershipID != member.membershipID()
	if isOverwritten {
		c.abandonOnNode(id)
	}
}

// handleRemoval processes the removal of the history entry at a node/resource/operation path. After a cleanup or a
// refresh, the state of the resource is unknown until the scheduler has had it probed.
func (c *Controller) handleRemoval(next snapshot, resultPath string) {
	// While this DC has a write in flight, the removal is taken to be its own, such as that of a cancelled monitor.
	if len(c.pendingSubmits) == 0 {
		c.abortWithCause(c.describeRemoval(resultPath))
	}
	if instance := path.Dir(resultPath); next.results(instance) == nil {
		c.abandonCleanedUp(instance)
	}
}

// onlyRegistersRemoteNodes reports whether the only configuration change in doc is the entry that a remote node gets
// on its first connection; see remotenode.RegisterOps. The entry has no effect while the node is connected, so the
// current transition stays valid. Aborting it would run the scheduler once for each new remote node.
func (c *Controller) onlyRegistersRemoteNodes(doc *cib.Document, next snapshot) bool {
	added := cib.AddedRemoteNodes(c.doc, doc)
	isDisconnected := func(id string) bool { return !next.node(id).connected }
	return len(added) > 0 && !slices.ContainsFunc(added, isDisconnected)
}

// probesNode reports whether the current transition probes any resource on a node. There are no such probes if the
// node's resource states were known when the transition was planned.
func (c *Controller) probesNode(nodeID string) bool {
	isProbeThere := func(a *graph.Action) bool { return a.NodeID == nodeID && a.Kind == graph.RscOp && isProbe(a) }
	return c.tr != nil && c.tr.Has(isProbeThere)
}

// handleResult processes one new history entry in doc. The transition continues only after a result that it has
// expected.
func (c *Controller) handleResult(doc *cib.Document, resultPath string, result opResult) {
	switch f := c.inFlight[result.key]; {
	case c.unreliableResults[result.key] && result.ok:
		c.deleteStaleResult(doc, resultPath, result)
		c.actionDone(result.key, stepFailed)
	case f != nil:
		c.handleAwaitedResult(f, resultPath, result)
	case c.isHarmlessRepeat(result):
	default: // the transition was planned without this result, such as the failure of a recurring monitor
		c.addReason(reason{path: resultPath})
		c.abortTransition("result at " + resultPath)
		c.abandonProbes(path.Dir(resultPath), result)
		c.abandonDisplaced(path.Dir(resultPath), result)
	}
}

// handleAwaitedResult ends the action in flight f with its result.
func (c *Controller) handleAwaitedResult(f *sentAction, resultPath string, result opResult) {
	mayContinue := result.ok || f.act.Operation == ophistory.Notify // the exit status of a notification is ignored
	if !mayContinue {
		c.addReason(reason{path: resultPath})
		c.mustSchedule = true
		mayContinue = result.notInstalled && c.survivesBan(f, result.key)
	}
	// Resources may prefer the connected node. Its node_state does not change if an earlier start has already recorded
	// it.
	if opensConnection(f.act) {
		c.mustSchedule = true
	}
	c.actionDone(result.key, stepOutcome(mayContinue))
}

// isHarmlessRepeat reports whether a result that matches no action in flight belongs to the current transition, and
// gives no reason to abort it. The same result can appear in two entries (last and last_failure), of which the first
// ends the action.
func (c *Controller) isHarmlessRepeat(result opResult) bool {
	if c.tr == nil {
		return false
	}
	key, isValid := cib.ParseTransitionKey(result.key)
	isHarmless := result.ok || result.notInstalled
	return isValid && isHarmless && c.tr.OwnsKey(key)
}
