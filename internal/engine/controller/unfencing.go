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

// expectedAccess returns the devices through which a member that has kept its resources should still have access. The ledger
// can lack the fencing of such a member: the only node that knows of it may be down, or the agent may have failed after acting.
// Once the member has been unfenced in this membership, a further unfencing means that a device has changed.
func expectedAccess(doc *cib.Document, v View, id string) []string {
	state, name := cib.NodeState(doc, id), v.node(id).Name
	if !ophistory.KeptResources(state) || unfencedAt(state) != "" {
		return nil
	}
	return fence.UnfencedBy(doc, name, v.position(name))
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
		ops = append(ops, ophistory.MarkKeptResources(id),
			cib.Op{Kind: cib.Delete, Path: cib.TransientPath(id) + "[@name='" + ophistory.UnfencedAttribute + "']"})
		return false // until the CIB shows the change
	})
	return ops
}

// unfencedAt returns the time of a node's unfencing in its current membership, or "".
func unfencedAt(state *cib.Element) string {
	for _, pair := range cib.Transient(state) {
		if cib.Name(pair) == ophistory.UnfencedAttribute {
			return cib.PairValue(pair)
		}
	}
	return ""
}
