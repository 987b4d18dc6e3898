package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
)

// reconciliation says which actions in flight a new graph adopts, and which of its own actions it withholds. See the
// package comment for the reasons.
type reconciliation struct {
	related relations
	usage   utilization
	adopted []adoption

	busySets  map[string]bool // roots of the sets of related resources that have work outstanding
	busyNodes map[string]bool // IDs of the nodes that run or relay such work
	changing  map[string]bool // resources that are changing state; a connection cannot be used meanwhile
	moving    map[string]bool // resources whose migrate_from is in flight, and is not part of the new graph
}

// adoption pairs an action in flight with the equivalent action of the new graph.
type adoption struct {
	sent   *sentAction
	action *graph.Action
}

// reconcile compares a new graph with the actions in flight and with the remaining actions of aborted transitions.
func (c *Controller) reconcile(now time.Time, g *graph.Graph) reconciliation {
	if len(c.inFlight) == 0 && len(c.draining) == 0 {
		return reconciliation{}
	}
	r := reconciliation{related: relationsOf(c.doc), usage: utilizationOf(c.doc, now.Unix()),
		busySets: map[string]bool{}, busyNodes: map[string]bool{}, changing: map[string]bool{}, moving: map[string]bool{}}
	p := newPlan(g, r.related, c.inFlight)
	for _, key := range c.sentActions(func(*sentAction) bool { return true }) {
		f := c.inFlight[key]
		if a := p.wanted[actionIdentity(f.act)]; a != nil && p.canAdopt(f, a) {
			r.adopted = append(r.adopted, adoption{f, a})
			continue
		}
		r.busySets[r.related.root(f.act.Rsc.ID)] = true
		r.busyNodes[f.act.NodeID], r.busyNodes[idText(c.view.executingNode(f.act).ID)] = true, true
		r.usage.addInFlight(f.act)
		if f.act.Operation != "monitor" {
			r.changing[f.act.Rsc.ID] = true
		}
		if f.act.Operation == "migrate_from" {
			r.moving[f.act.Rsc.ID] = true
			// The resource has yet to be stopped on the source, which the scheduler may omit until the migration has ended.
			r.busyNodes[idText(c.view.named(f.act.Attr("CRM_meta_migrate_source")).ID)] = true
		}
	}
	for _, tr := range c.draining {
		for _, a := range tr.RemainingActions() {
			if a.Rsc != nil {
				r.busySets[r.related.root(a.Rsc.ID)] = true
			}
		}
	}
	return r
}

// isBusy reports whether the resource of an action, or a related one, has work outstanding.
func (r reconciliation) isBusy(a *graph.Action) bool {
	return a.Rsc != nil && len(r.busySets) > 0 && r.busySets[r.related.root(a.Rsc.ID)]
}

// withholds reports whether an action has to wait for the next scheduler run. The connection to a remote node is not
// closed while an action is in flight there. A remote node is not fenced while its connection moves, because the scheduler
// takes a move that cannot continue for a lost connection.
func (r reconciliation) withholds(a *graph.Action) bool {
	return r.isBusy(a) ||
		a.Rsc != nil && (r.usage.mayLackCapacity(a) || endsConnection(a) && r.busyNodes[a.Rsc.ID]) ||
		a.Router != "" && r.changing[a.NodeID] ||
		a.Operation == graph.Fence && r.moving[a.NodeID] ||
		a.Operation == graph.Shutdown && r.busyNodes[a.NodeID]
}

// adopt makes the current transition wait for the adopted actions, and drops the aborted transitions that have no work
// left as a result.
func (c *Controller) adopt(now time.Time, adopted []adoption) {
	for _, pair := range adopted {
		c.takeOver(now, pair.sent, pair.action)
	}
	c.draining = slices.DeleteFunc(c.draining, func(tr *transition.Transition) bool { return tr.Outcome() != transition.Running })
}

// plan indexes the resource operations of a new graph for the comparison with the actions in flight.
type plan struct {
	related relations
	before  precedence
	wanted  map[string]*graph.Action // by actionIdentity
	same    map[int]*sentAction      // actions in flight, by the ID of the equivalent action in the graph

	// The remaining fields cover only the actions that are not in flight yet.
	added         map[string][]*graph.Action // by primitive
	stopping      map[setOnNode]bool         // a resource of the set stops, is demoted or migrates away
	leaving       map[string][]*graph.Action // those actions, by node ID
	disconnecting map[string]bool            // remote nodes whose connection is closed
}

// setOnNode identifies a set of related resources by its root, on a node with the given ID.
type setOnNode struct{ root, node string }

func newPlan(g *graph.Graph, related relations, inFlight map[string]*sentAction) plan {
	p := plan{related: related, before: precedenceOf(g), wanted: map[string]*graph.Action{}, same: map[int]*sentAction{},
		added: map[string][]*graph.Action{}, stopping: map[setOnNode]bool{}, disconnecting: map[string]bool{},
		leaving: map[string][]*graph.Action{}}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Kind == graph.RscOp {
				p.wanted[actionIdentity(a)] = a
			}
		}
	}
	for _, f := range inFlight {
		if a := p.wanted[actionIdentity(f.act)]; a != nil && f.matches(a) && (f.tr == nil || !f.tr.HasRemainingDependents(f.id)) {
			p.same[a.ID] = f
		}
	}
	for _, a := range p.wanted {
		if p.same[a.ID] != nil {
			continue
		}
		primitive := primitiveOf(a.Rsc.ID)
		p.added[primitive] = append(p.added[primitive], a)
		if endsConnection(a) {
			p.disconnecting[a.Rsc.ID] = true
		}
		if a.Operation == "stop" || a.Operation == "demote" || a.Operation == "migrate_to" {
			p.stopping[setOnNode{related.root(a.Rsc.ID), a.NodeID}] = true
			p.leaving[a.NodeID] = append(p.leaving[a.NodeID], a)
		}
	}
	return p
}

// canAdopt reports whether the graph stays valid if the action in flight f takes the place of its action a.
func (p plan) canAdopt(f *sentAction, a *graph.Action) bool {
	return p.same[a.ID] == f && !p.stopsBeforeProbe(a) && !p.misjudges(f.act) && !p.disconnecting[a.NodeID] && !p.ordersRelatedFirst(a) &&
		!p.usesTooEarly(a)
}

// usesTooEarly reports whether a opens a connection, and the graph has a stop or demotion on that node that does not wait for it.
// The scheduler treats a pending start as complete. Such an action would fail, and the node would be fenced.
func (p plan) usesTooEarly(a *graph.Action) bool {
	return a.Operation == "start" && transition.ManagesConnection(a) && slices.ContainsFunc(p.leaving[a.Rsc.ID], func(b *graph.Action) bool {
		return !p.before.anyPredecessor(b.ID, func(earlier *graph.Action) bool { return earlier == a })
	})
}

// stopsBeforeProbe reports whether a is a probe on a node where the graph stops a related resource. For example, a
// restarted daemon may have found the virtual IP but not yet the database that it belongs to.
func (p plan) stopsBeforeProbe(a *graph.Action) bool {
	return isProbe(a) && p.stopping[setOnNode{p.related.root(a.Rsc.ID), a.NodeID}]
}

// misjudges reports whether the graph has an action that is premature: the scheduler planned it only because it
// misinterprets a pending action of the same primitive.
func (p plan) misjudges(pending *graph.Action) bool {
	return slices.ContainsFunc(p.added[primitiveOf(pending.Rsc.ID)], func(b *graph.Action) bool {
		switch pending.Operation {
		case "start":
			// The scheduler treats a pending start as complete, so it does not order the promotion after it.
			return b.Operation == "promote"
		case "stop":
			// The pending stop that ends a live migration has replaced migrate_to in the history, so the resource looks
			// active on two nodes.
			return b.Operation == "stop" && b.Rsc.ID == pending.Rsc.ID && b.Attr("CRM_meta_clone") == pending.Attr("CRM_meta_clone")
		}
		return false
	})
}

// ordersRelatedFirst reports whether the graph orders a related action that has not begun before a. A probe on another
// node, such as one that has just joined, does not count, because it may run concurrently.
func (p plan) ordersRelatedFirst(a *graph.Action) bool {
	return p.before.anyPredecessor(a.ID, func(b *graph.Action) bool {
		if b.Kind != graph.RscOp || p.same[b.ID] != nil {
			return false
		}
		return endsConnection(a) && b.NodeID == a.Rsc.ID ||
			p.related.root(b.Rsc.ID) == p.related.root(a.Rsc.ID) && (b.NodeID == a.NodeID || !isProbe(b))
	})
}
