package controller

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/fence"
)

// As in Pacemaker, the scheduler starts nothing until all lost nodes are fenced. A slow or failing fence device would
// then delay every recovery. This file lets resources start early if they are certainly not running on a lost node.

// lostNode is what the DC knew about a node's resources at the moment when it lost the node.
type lostNode struct {
	known   map[string]bool // primitives that were configured or had history on the node
	stopped map[string]bool // resources known to be stopped on the node
}

// recordLostNodes records the resource states of the nodes that the new view has lost. That knowledge is valid only as
// long as no other DC can have sent actions to such a node. It is therefore neither recorded nor kept unless this DC has
// kept its majority, and it is dropped if the node was a member of a view that this DC has missed.
func (c *Controller) recordLostNodes(now time.Time, before View) {
	if c.doc == nil || !c.view.keepsMajorityOf(before) || c.options(now).policy == "ignore" {
		clear(c.lostNodes)
		return
	}
	for _, n := range c.view.Nodes {
		id := idText(n.ID)
		switch {
		case n.Online || n.LastView > before.Number:
			delete(c.lostNodes, id)
		case before.node(id).Online:
			c.lostNodes[id] = c.lostNodeOf(id)
		}
	}
}

// keepsMajorityOf reports whether this node has been the DC of a quorate majority since the view before. More than half
// of the nodes, including this one, must have been members without interruption, so that no other partition can have had
// a majority in between.
func (v View) keepsMajorityOf(before View) bool {
	stayed := 0
	for _, n := range v.Nodes {
		if was := before.node(idText(n.ID)); n.Online && was.Online && n.membershipID() == was.membershipID() {
			stayed++
		}
	}
	return before.DC && before.Quorate && v.Quorate && v.MembershipID() == before.MembershipID() &&
		2*stayed > max(len(v.Nodes), len(before.Nodes))
}

func (c *Controller) lostNodeOf(node string) lostNode {
	l := lostNode{map[string]bool{}, map[string]bool{}}
	for _, p := range cib.AllPrimitives(c.doc) {
		l.known[cib.ID(p)] = true
	}
	if state := cib.NodeState(c.doc, node); state != nil {
		for _, rsc := range cib.Histories(state) {
			l.known[cib.ID(rsc)], l.stopped[cib.ID(rsc)] = true, cib.Stopped(rsc)
		}
	}
	for _, f := range c.inFlight {
		if (f.act.NodeID == node || idText(c.view.executingNode(f.act).ID) == node) && f.act.Operation != "monitor" {
			l.stopped[f.act.Rsc.ID] = false
		}
	}
	for m := range c.migrations {
		if m.target == cmp.Or(c.view.node(node).Name, node) {
			l.stopped[m.rsc] = false
		}
	}
	return l
}

// startUnaffected lets resources that cannot be running on a lost node start without waiting for that node's fencing.
// It requires that this partition has a majority, because a lost node with quorum could start those resources itself.
// A start on a node that is being fenced, or through such a node, always waits.
func (c *Controller) startUnaffected(now time.Time, g *graph.Graph) {
	if !c.view.Quorate || !c.view.hasMajority() || c.options(now).policy == "ignore" {
		return
	}
	targets := map[int]func(rsc string) bool{} // for each fencing action ID, reports whether rsc can start without it
	fenced := map[string]bool{}                // by node name
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Operation == graph.Fence && a.Attr("CRM_meta_stonith_action") != fence.On {
			targets[a.ID] = c.unaffectedBy(now, a.NodeID, relationsOf(c.doc))
			fenced[a.Node] = true
		}
	}
	beingFenced := func(node string) bool { return fenced[node] || c.fencing.fencingOf(node) != nil }
	for _, s := range g.Synapses {
		if a := s.Actions[0]; len(targets) > 0 && a.Kind == graph.RscOp && a.Operation == "start" &&
			!beingFenced(a.Node) && !beingFenced(a.Router) {
			s.Inputs = slices.DeleteFunc(s.Inputs, func(in int) bool { return targets[in] != nil && targets[in](a.Rsc.ID) })
		}
	}
}

// unaffectedBy returns a function that reports whether neither a resource nor any related resource can be running on a
// lost node. For a remote node, the current CIB is reliable, because the router is still a member. Clones and bundles
// always count as affected, because their instances may wait for a peer on the lost node.
func (c *Controller) unaffectedBy(now time.Time, node string, related relations) func(rsc string) bool {
	l, ok := c.lostNodes[node]
	if c.snapshot.node(node).remote {
		l, ok = c.lostNodeOf(node), true
	}
	if !ok {
		return func(string) bool { return false }
	}
	touched := map[string]bool{}
	for id := range l.known {
		if !l.stopped[id] {
			touched[related.root(id)] = true
		}
	}
	for _, p := range cib.AllPrimitives(c.doc) {
		if !l.known[cib.ID(p)] { // never probed there, and its service may have been started by hand
			touched[related.root(cib.ID(p))] = true
		}
	}
	for _, e := range cib.TopResources(c.doc) {
		if cib.IsClone(e) || e.Tag == "bundle" {
			touched[related.root(cib.ID(e))] = true
		}
	}
	return func(rsc string) bool { return !touched[related.root(rsc)] }
}
