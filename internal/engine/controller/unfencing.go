package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Another partition may have cut a node off from its storage, and recovered its resources, without this partition's knowledge.
// If the node has kept running, unfencing it would give both instances access. A node that was not cut off still has its
// access, so waiting costs it nothing. A node that starts cluster services without active resources has no access yet, and
// must be unfenced before it can fence others; wait_for_all protects that case.

// withoutUnfencing returns the scheduler's input, in which the nodes that may have been cut off are not unfenced.
//
// Without quorum, no node is unfenced, unless the partition is just starting. With quorum, a member that has kept running
// waits until all absent nodes are known to be down. Quorum is not enough, because both nodes of a pair can have it.
func (c *Controller) withoutUnfencing(now time.Time, doc *cib.Document) *cib.Document {
	if !fence.MayUnfence(doc) {
		return doc
	}
	switch anyKeptRunning := slices.ContainsFunc(c.view.Nodes, c.keptRunning); {
	case !c.view.Quorate && c.options(now).policy != "ignore" && (anyKeptRunning || !c.quorumLostAt.IsZero()):
		return model.WithholdUnfencing(doc, func(string) bool { return true })
	case anyKeptRunning && c.hasUncleanAbsentee(now):
		return model.WithholdUnfencing(doc, func(id string) bool { return c.keptRunning(c.view.node(id)) })
	}
	return doc
}

// keptRunning reports whether a member has joined with active resources, or is this node after a restart of its daemon.
func (c *Controller) keptRunning(n Node) bool {
	return n.Online && (n.ID == c.view.Self && c.cfg.Resumed || ophistory.KeptResources(cib.NodeState(c.doc, idText(n.ID))))
}

// hasUncleanAbsentee reports whether a cluster node outside the view may be running. The scheduler does not fence every such
// node, for example in maintenance mode.
func (c *Controller) hasUncleanAbsentee(now time.Time) bool {
	if !slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return !n.Online }) {
		return false
	}
	cluster, err := model.UnpackForExecution(c.doc, now.Unix())
	return err != nil || slices.ContainsFunc(cluster.Nodes, func(n *model.Node) bool { return n.Kind == model.Member && n.Unclean && !n.Online })
}

// hasUncheckedAccess reports whether a member has kept its resources, and has not been unfenced or checked since. Its unfencing
// then only reads the devices' status. The ledger can lack the fencing of such a member: the only node that knows of it may be
// down, or the agent may have failed after acting.
func hasUncheckedAccess(doc *cib.Document, id string) bool {
	state := cib.NodeState(doc, id)
	return ophistory.KeptResources(state) && unfencedAt(state) == ""
}

// recordAccess records that the devices have confirmed a member's access.
func (c *fenceCoordinator) recordAccess(now time.Time, f *fencing, p fence.Proven) {
	ops := fence.ClearPending(c.doc, c.newRecord(now, f))
	if p.IsUnprepared {
		c.log(c.transitionNum, f.request.Target+" has access to its storage, but the monitor of its fence agent fails. "+
			"It is unfenced again once no resource that requires unfencing is active there")
		ops = append(ops, c.deferUnfencing(f, ophistory.DueWhenIdle))
	} else {
		c.log(c.transitionNum, f.request.Target+" is not unfenced again: its devices are unchanged, and none reports it as off")
	}
	f.submitSeq = c.submit(f.step, append(ops, markUnfenced(f.targetID, now, f.digests))...)
	c.submitWaiters[f.submitSeq] = f.waiters
}

// defersOutdated reports whether f is an unfencing under kept resources with changed devices, and defers it if so. The devices'
// status would show nothing about the access that the member has.
func (c *fenceCoordinator) defersOutdated(now time.Time, f *fencing) bool {
	target := f.request.Target
	if f.request.Action != fence.On || !hasUncheckedAccess(c.doc, f.targetID) || !fence.IsUnfencingOutdated(c.doc, target, f.digests[1]) {
		return false
	}
	c.log(c.transitionNum, target+" must be unfenced again, because its devices have changed. "+
		"The resources that require unfencing stop first")
	c.submit(step{}, c.deferUnfencing(f, ophistory.DueNow), markUnfenced(f.targetID, now, f.digests))
	return true
}

// deferUnfencing ends the transition that waits for f, and returns the operation that leaves the unfencing to a later one. when
// is a value of ophistory.UnfencingDueAttribute.
func (c *fenceCoordinator) deferUnfencing(f *fencing, when string) cib.Op {
	f.step.confirm(false)
	f.step = step{}
	c.decider.decideAgain()
	state := cib.NewElement("node_state", "id", f.targetID)
	state.AddChild(cib.NewTransient(f.targetID, cib.NewTransientPair(f.targetID, ophistory.UnfencingDueAttribute, when)))
	return cib.ModifyStatus(state)
}

func deleteTransient(id, name string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.TransientPath(id) + "[@name='" + name + "']"}
}

// position returns the place of a node in the node list, starting at 1, or 0 if it is not a cluster node.
func (v View) position(name string) int {
	return 1 + slices.IndexFunc(v.Nodes, func(n Node) bool { return n.Name == name })
}

// uncheckedAccess names the target of a fence agent that has ended. unfencedAt identifies its unfencing at that time.
type uncheckedAccess struct{ target, unfencedAt string }

func (c *fenceCoordinator) noteEndedAgent(target string) {
	if c.doc == nil {
		return
	}
	c.unchecked = append(slices.DeleteFunc(c.unchecked, func(u uncheckedAccess) bool { return u.target == target }),
		uncheckedAccess{target, unfencedAt(cib.NodeState(c.doc, idText(c.view.named(target).ID)))})
}

// accessChecks returns the operations that make the cluster check the storage access of members whose fence agent has ended
// without a recorded proof. The agent may have cut the node off, which then stops its resources and joins again.
func (c *fenceCoordinator) accessChecks() (ops []cib.Op) {
	c.unchecked = slices.DeleteFunc(c.unchecked, func(u uncheckedAccess) bool {
		n := c.view.named(u.target)
		id := idText(n.ID)
		if _, isStoring := c.proofSubmits[id]; isStoring || c.isBeingFenced(u.target) {
			return false
		}
		if !n.Online || c.isJoining(n) || !fence.MayUnfence(c.doc) || u.unfencedAt == "" || u.unfencedAt != unfencedAt(cib.NodeState(c.doc, id)) {
			return true
		}
		ops = append(ops, ophistory.MarkKeptResources(id), deleteTransient(id, ophistory.UnfencedAttribute))
		return false // until the CIB shows the change
	})
	return ops
}

// unfencedAt returns the time of a node's unfencing in its current membership, or "".
func unfencedAt(state *cib.Element) string { return transientValue(state, ophistory.UnfencedAttribute) }

func transientValue(state *cib.Element, name string) string {
	for _, pair := range cib.Transient(state) {
		if cib.Name(pair) == name {
			return cib.PairValue(pair)
		}
	}
	return ""
}
