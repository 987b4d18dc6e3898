package fencer

import (
	"slices"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// term identifies a period in which one daemon was the DC, and both it and this node were members without interruption.
// When the term changes, the DC may have forgotten its jobs and the results that it received, and messages in transit
// may have been lost.
type term struct {
	dc            uint32
	dcIncarnation uint64
	// dcSince and selfSince are the views in which the DC and this node joined.
	dcSince, selfSince uint64
}

// noTerm is the term while there is no DC.
var noTerm term

func (c *Core) currentTerm() term {
	if c.isViewForming() {
		return noTerm
	}
	dc := c.nodeByID(c.cluster.DC)
	return term{dc: dc.ID, dcIncarnation: dc.Incarnation, dcSince: dc.Since, selfSince: c.nodeByID(c.cfg.Self).Since}
}

// isViewForming reports whether the members are agreeing on a new view. There is no DC in that time.
func (c *Core) isViewForming() bool { return c.cluster.DC == 0 }

// nodeByID returns a configured cluster node, or the zero Node.
func (c *Core) nodeByID(id uint32) controller.Node {
	return c.findNode(func(n controller.Node) bool { return n.ID == id })
}

// nodeByName returns a configured cluster node. For a remote node or an external host, it returns the zero Node, which
// is offline.
func (c *Core) nodeByName(name string) controller.Node {
	return c.findNode(func(n controller.Node) bool { return n.Name == name })
}

func (c *Core) findNode(match func(controller.Node) bool) controller.Node {
	if i := slices.IndexFunc(c.cluster.View.Nodes, match); i >= 0 {
		return c.cluster.View.Nodes[i]
	}
	return controller.Node{}
}

// isClusterNode reports whether a result of nodeByName is a configured cluster node.
func isClusterNode(n controller.Node) bool { return n.ID != 0 }

// isSameMembership reports whether a and b, two states of one node, have neither a restart nor a rejoin between them.
func isSameMembership(a, b controller.Node) bool {
	return a.Incarnation == b.Incarnation && a.Since == b.Since
}

// joinedNodes returns the IDs of the members of after whose membership is not in before.
func joinedNodes(before, after controller.View) (ids []uint32) {
	for _, n := range after.Nodes {
		isUnchanged := func(was controller.Node) bool { return was.ID == n.ID && isSameMembership(was, n) }
		if n.Online && !slices.ContainsFunc(before.Nodes, isUnchanged) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

func (c *Core) isSuspect(id uint32) bool { return slices.Contains(c.cluster.Suspects, id) }

// isDispensable reports whether the other members have quorum without a node.
func (c *Core) isDispensable(id uint32) bool { return slices.Contains(c.cluster.Dispensable, id) }

// members returns the nodes that can run devices, with this node first.
func (c *Core) members() []fence.Member {
	list := []fence.Member{{ID: c.cfg.Self, Name: c.cfg.Name}}
	for _, n := range c.cluster.View.Nodes {
		if n.Online && n.ID != c.cfg.Self {
			list = append(list, fence.Member{ID: n.ID, Name: n.Name})
		}
	}
	return list
}
