package controller

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// As in Pacemaker, the scheduler starts nothing until all lost nodes are fenced. A slow or failing fence device would
// then delay every recovery. This file lets resources start early if they are certainly not running on a lost node.

// lostNode is what the DC knew about a node's resources at the moment when it lost the node.
type lostNode struct {
	known   map[string]bool // primitives that were configured or had history on the node
	stopped map[string]bool // resources known to be stopped on the node
}

// recordLostNodes records the resource states of the nodes that the new view has lost. That knowledge is valid only as
// long as no other DC can have sent actions to such a node. It is therefore neither recorded nor kept unless this DC
// has kept its majority, and it is dropped if the node was a member of a view that this DC has missed.
func (c *Controller) recordLostNodes(now time.Time, before View) {
	// With no-quorum-policy=ignore, a lost node can be its own DC.
	if c.doc == nil || !c.view.keepsMajorityOf(before) || c.options(now).ignoresQuorum() {
		clear(c.lostNodes)
		return
	}
	for _, n := range c.view.Nodes {
		wasInMissedView := n.LastView > before.Number
		switch {
		case n.Online || wasInMissedView:
			delete(c.lostNodes, n.cibID())
		case before.node(n.cibID()).Online:
			c.lostNodes[n.cibID()] = c.lostNodeOf(n.cibID())
		}
	}
}

// keepsMajorityOf reports whether this node has been the DC of a quorate majority since the view before. More than half
// of the nodes, including this one, must have been members without interruption, so that no other partition can have
// had a majority in between.
func (v View) keepsMajorityOf(before View) bool {
	stayed := 0
	for _, n := range v.Nodes {
		if was := before.node(n.cibID()); was.Online && n.hasStayedSince(was) {
			stayed++
		}
	}
	hasStayedDC := before.DC && v.MembershipID() == before.MembershipID()
	hasStayedQuorate := before.Quorate && v.Quorate
	return hasStayedDC && hasStayedQuorate && 2*stayed > max(len(v.Nodes), len(before.Nodes))
}

// lostNodeOf returns what the DC knows at this moment about the resources on the node with the given ID.
func (c *Controller) lostNodeOf(nodeID string) lostNode {
	l := lostNode{known: map[string]bool{}, stopped: map[string]bool{}}
	for _, p := range cib.AllPrimitives(c.doc) {
		l.known[cib.ID(p)] = true
	}
	if state := cib.NodeState(c.doc, nodeID); state != nil {
		for _, history := range cib.Histories(state) {
			l.known[cib.ID(history)] = true
			l.stopped[cib.ID(history)] = cib.Stopped(history)
		}
	}
	// The history lacks the effects of the actions in flight, and of a migrate_to on another node.
	for _, f := range c.inFlight {
		involvesNode := f.act.NodeID == nodeID || c.view.executingNode(f.act).cibID() == nodeID
		if involvesNode && f.act.Operation != ophistory.Monitor {
			l.stopped[f.act.Rsc.ID] = false
		}
	}
	name := cmp.Or(c.view.node(nodeID).Name, nodeID) // a remote node's ID is its name
	for m := range c.migrations {
		if m.target == name {
			l.stopped[m.rsc] = false
		}
	}
	return l
}

// startUnaffected lets resources that cannot be running on a lost node start without waiting for that node's fencing.
// It requires that this partition has a majority, because a lost node with quorum could start those resources itself.
// A start on a node that is being fenced, or through such a node, always waits.
func (c *Controller) startUnaffected(now time.Time, g *graph.Graph) {
	hasQuorateMajority := c.view.Quorate && c.view.hasMajority()
	invariant.Check(hasQuorateMajority || len(c.lostNodes) == 0, "knowledge about lost nodes ends with the majority")
	if !hasQuorateMajority || c.options(now).ignoresQuorum() {
		return
	}
	mayStartWithout := map[int]func(rsc string) bool{} // by the ID of a fencing action
	isTarget := map[string]bool{}                      // by node name
	for _, s := range g.Synapses {
		if a := s.Actions[0]; isFencing(a) {
			mayStartWithout[a.ID] = c.unaffectedBy(a.NodeID, relationsOf(c.doc))
			isTarget[a.Node] = true
		}
	}
	if len(mayStartWithout) == 0 {
		return
	}
	isBeingFenced := func(node string) bool { return isTarget[node] || c.fencing.fencingOf(node) != nil }
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if !isOperation(a, ophistory.Start) || isBeingFenced(a.Node) || isBeingFenced(a.Router) {
			continue
		}
		s.Inputs = slices.DeleteFunc(s.Inputs, func(input int) bool {
			isUnaffected := mayStartWithout[input]
			return isUnaffected != nil && isUnaffected(a.Rsc.ID)
		})
	}
}

// unaffectedBy returns a function that reports whether neither a resource nor any related resource can be running on a
// lost node. For a remote node, the current CIB is reliable, because the router is still a member. Clones and bundles
// always count as affected, because their instances may wait for a peer on the lost node.
func (c *Controller) unaffectedBy(nodeID string, related relations) func(rsc string) bool {
	l, isKnown := c.lostNodes[nodeID]
	if c.snapshot.node(nodeID).remote {
		l = c.lostNodeOf(nodeID)
	} else if !isKnown {
		return func(string) bool { return false }
	}
	isAffected := map[string]bool{} // by the root of a set of related resources
	for id := range l.known {
		if !l.stopped[id] {
			isAffected[related.root(id)] = true
		}
	}
	for _, p := range cib.AllPrimitives(c.doc) {
		if !l.known[cib.ID(p)] { // never probed there, and its service may have been started by hand
			isAffected[related.root(cib.ID(p))] = true
		}
	}
	for _, e := range cib.TopResources(c.doc) {
		if cib.IsClone(e) || e.Tag == "bundle" {
			isAffected[related.root(cib.ID(e))] = true
		}
	}
	return func(rsc string) bool { return !isAffected[related.root(rsc)] }
}
