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
	known   map[string]bool // primitives that were configured
	stopped map[string]bool // resources known to be stopped on the node
}

// recordLostNodes records the resource states of the nodes that the new view has lost. It does so only if this node was
// already the DC, because otherwise another DC may have sent actions that this node does not know about.
func (c *Controller) recordLostNodes(before View) {
	for _, n := range c.view.Nodes {
		id := idText(n.ID)
		was := before.node(id)
		switch {
		case n.Online:
			delete(c.lostNodes, id)
		case was.Online && before.DC && c.doc != nil:
			c.lostNodes[id] = c.lostNodeOf(id)
		}
	}
}

func (c *Controller) lostNodeOf(node string) lostNode {
	l := lostNode{map[string]bool{}, map[string]bool{}}
	for _, p := range cib.AllPrimitives(c.doc) {
		l.known[cib.ID(p)] = true
	}
	if state := cib.NodeState(c.doc, node); state != nil {
		for _, rsc := range cib.Histories(state) {
			l.stopped[cib.ID(rsc)] = cib.Stopped(rsc)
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
func (c *Controller) startUnaffected(now time.Time, g *graph.Graph) {
	if !c.view.Quorate || !c.view.hasMajority() || c.options(now).policy == "ignore" {
		return
	}
	targets := map[int]func(rsc string) bool{} // for each fencing action ID, reports whether rsc can start without it
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Operation == "stonith" && a.Attr("CRM_meta_stonith_action") != fence.On {
			targets[a.ID] = c.unaffectedBy(now, a.NodeID, relationsOf(c.doc))
		}
	}
	for _, s := range g.Synapses {
		if a := s.Actions[0]; len(targets) > 0 && a.Kind == graph.RscOp && a.Operation == "start" {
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
	for _, e := range cib.TopResources(c.doc) {
		if cib.IsClone(e) || e.Tag == "bundle" {
			touched[related.root(cib.ID(e))] = true
		}
	}
	return func(rsc string) bool { return !touched[related.root(rsc)] }
}
