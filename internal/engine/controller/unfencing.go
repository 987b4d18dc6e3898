package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Another partition may have cut a node off from its storage, and recovered its resources, without this partition's
// knowledge. If the node has kept running, unfencing it would give both instances access. A node that was not cut off
// still has its access, so waiting costs it nothing. A node that starts cluster services without active resources has
// no access yet, and must be unfenced before it can fence others; wait_for_all protects that case.

// withoutUnfencing returns the scheduler's input, in which the nodes that may have been cut off are not unfenced.
//
// Without quorum, no node is unfenced, unless the partition is just starting. With quorum, a member that has kept
// running waits until all absent nodes are known to be down. Quorum is not enough, because both nodes of a pair can
// have it.
func (c *Controller) withoutUnfencing(now time.Time, doc *cib.Document) *cib.Document {
	if !fence.MayUnfence(doc) {
		return doc
	}
	anyKeptRunning := slices.ContainsFunc(c.view.Nodes, c.keptRunning)
	lacksQuorum := !c.view.Quorate && !c.options(now).ignoresQuorum()
	isJustStarting := !anyKeptRunning && c.quorumLostAt.IsZero()
	switch {
	case lacksQuorum && !isJustStarting:
		return model.WithholdUnfencing(doc, func(string) bool { return true })
	case anyKeptRunning && c.hasUncleanAbsentee(now):
		return model.WithholdUnfencing(doc, func(id string) bool { return c.keptRunning(c.view.node(id)) })
	}
	return doc
}

// keptRunning reports whether a member has joined with active resources, or is this node after a restart of its daemon.
func (c *Controller) keptRunning(n Node) bool {
	isResumedSelf := n.ID == c.view.Self && c.cfg.Resumed
	return n.Online && (isResumedSelf || ophistory.KeptResources(c.stateOf(n)))
}

// hasUncleanAbsentee reports whether a cluster node outside the view may be running. The scheduler does not fence every
// such node, for example in maintenance mode.
func (c *Controller) hasUncleanAbsentee(now time.Time) bool {
	if !slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return !n.Online }) {
		return false
	}
	cluster, err := model.UnpackForExecution(c.doc, now.Unix())
	if err != nil {
		return true // nothing shows that the absent nodes are down
	}
	return slices.ContainsFunc(cluster.Nodes, func(n *model.Node) bool {
		return n.Kind == model.Member && n.Unclean && !n.Online
	})
}

// hasUncheckedAccess reports whether a member has kept its resources, and has not been unfenced or checked since. Its
// unfencing then only reads the devices' status. The ledger can lack the fencing of such a member: the only node that
// knows of it may be down, or the agent may have failed after acting.
func hasUncheckedAccess(doc *cib.Document, id string) bool {
	state := cib.NodeState(doc, id)
	return ophistory.KeptResources(state) && unfencedAt(state) == ""
}

// recordAccess ends an unfencing in which the devices have only confirmed that the member still reaches its storage;
// see hasUncheckedAccess. It marks the node as unfenced, so that its resources may run. The ledger gets no record,
// because no device has acted.
func (c *fenceCoordinator) recordAccess(now time.Time, f *fencing, p fence.Proven) {
	ops := fence.ClearPending(c.doc, c.newRecord(now, f))
	// A real unfencing writes files on the target that a reboot removes, and without which the target cannot fence
	// another node. If they are missing, a real unfencing follows once no resource there depends on the storage.
	if p.IsUnprepared {
		c.logf("%s has access to its storage, but the monitor of its fence agent fails. "+
			"It is unfenced again once no resource that requires unfencing is active there", f.request.Target)
		ops = append(ops, c.abortForLaterUnfencing(f, ophistory.DueWhenIdle))
	} else {
		c.logf("%s is not unfenced again: its devices are unchanged, and none reports it as off", f.request.Target)
	}
	seq := c.submit(f.step, append(ops, markUnfenced(f.targetID, now, f.digests))...)
	c.submitWaiters[seq] = f.waiters
}

// isOutdatedUnderResources reports whether f is the unfencing of a member that has kept its resources, and whose
// devices have changed. The devices' status would show nothing about the access that the member has.
func (c *fenceCoordinator) isOutdatedUnderResources(f *fencing) bool {
	return f.isUnfencing() && hasUncheckedAccess(c.doc, f.targetID) &&
		fence.IsUnfencingOutdated(c.doc, f.request.Target, f.digests.secure)
}

// stopResourcesBeforeUnfencing replaces an unfencing for which isOutdatedUnderResources is true. The next transition
// stops the resources, and then unfences the node.
func (c *fenceCoordinator) stopResourcesBeforeUnfencing(now time.Time, f *fencing) {
	c.logf("%s must be unfenced again, because its devices have changed. "+
		"The resources that require unfencing stop first", f.request.Target)
	c.submit(noStep, c.abortForLaterUnfencing(f, ophistory.DueNow), markUnfenced(f.targetID, now, f.digests))
}

// abortForLaterUnfencing ends the transition that waits for f, and returns the operation that leaves the unfencing to a
// later one. when is a value of ophistory.UnfencingDueAttribute.
func (c *fenceCoordinator) abortForLaterUnfencing(f *fencing, when string) cib.Op {
	f.failStep()
	c.decider.scheduleAgain()
	return setTransient(f.targetID, cib.NewTransientPair(f.targetID, ophistory.UnfencingDueAttribute, when))
}

// uncheckedAccess names the target of a fence agent that has ended. unfencedAt identifies its unfencing at that time.
type uncheckedAccess struct{ target, unfencedAt string }

// recordEndedAgent makes takeAccessChecks consider the target of a fence agent that has ended.
func (c *fenceCoordinator) recordEndedAgent(target string) {
	if c.doc == nil {
		return
	}
	c.unchecked = slices.DeleteFunc(c.unchecked, func(u uncheckedAccess) bool { return u.target == target })
	c.unchecked = append(c.unchecked, uncheckedAccess{target, unfencedAt(c.stateOf(c.view.named(target)))})
}

// takeAccessChecks returns the operations that make the cluster check the storage access of members whose fence agent
// has ended without a recorded proof. The agent may have cut the node off, which then stops its resources and joins
// again. It forgets the targets that need no check.
func (c *fenceCoordinator) takeAccessChecks() (ops []cib.Op) {
	c.unchecked = slices.DeleteFunc(c.unchecked, func(u uncheckedAccess) (isDone bool) {
		n := c.view.named(u.target)
		switch {
		case c.awaitsOutcome(n.cibID(), u.target): // a proof may still come
			return false
		case !n.Online, c.isJoining(n): // its next join leads to an unfencing or a check anyway
			return true
		case !fence.MayUnfence(c.doc), u.unfencedAt == "": // the node had no access to lose
			return true
		case u.unfencedAt != unfencedAt(c.stateOf(n)): // the CIB no longer relies on that unfencing
			return true
		}
		// These changes make hasUncheckedAccess true. They are repeated until the CIB shows them.
		ops = append(ops, ophistory.MarkKeptResources(n.cibID()))
		ops = append(ops, deleteTransient(n.cibID(), ophistory.UnfencedAttribute))
		return false
	})
	return ops
}

// unfencedAt returns the time of a node's unfencing in its current membership, or "".
func unfencedAt(state *cib.Element) string { return transientValue(state, ophistory.UnfencedAttribute) }
