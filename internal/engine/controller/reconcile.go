package controller

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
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

// reconcile compares a new graph with the actions in flight and with the remaining actions of aborted transitions. The
// scheduler has planned without their results. The graph may adopt an action that it contains too. Any other one blocks
// its related resources, because the graph could contradict it.
func (c *Controller) reconcile(now time.Time, g *graph.Graph) reconciliation {
	if len(c.inFlight) == 0 && len(c.draining) == 0 {
		return reconciliation{}
	}
	r := reconciliation{
		related:   relationsOf(c.doc),
		usage:     utilizationOf(c.doc, now.Unix()),
		busySets:  map[string]bool{},
		busyNodes: map[string]bool{},
		changing:  map[string]bool{},
		moving:    map[string]bool{},
	}
	index := newGraphIndex(g, r.related, c.inFlight)
	for _, key := range slices.Sorted(maps.Keys(c.inFlight)) {
		f := c.inFlight[key]
		if a := index.wanted[actionIdentity(f.act)]; a != nil && index.canAdopt(f, a) {
			r.adopted = append(r.adopted, adoption{f, a})
		} else {
			r.markBusy(c.view, f.act)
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

// markBusy records an action in flight that the new graph does not adopt. The graph was planned without its result.
func (r reconciliation) markBusy(v View, a *graph.Action) {
	r.busySets[r.related.root(a.Rsc.ID)] = true
	r.busyNodes[a.NodeID] = true
	r.busyNodes[v.executingNode(a).cibID()] = true
	r.usage.addInFlight(a)
	if a.Operation != ophistory.Monitor {
		r.changing[a.Rsc.ID] = true
	}
	if a.Operation == ophistory.MigrateFrom {
		r.moving[a.Rsc.ID] = true
		// The resource has yet to be stopped on the source, which the scheduler may omit until the migration has ended.
		r.busyNodes[v.named(a.Attr("CRM_meta_migrate_source")).cibID()] = true
	}
}

// isBusy reports whether the resource of an action, or a related one, has work outstanding.
func (r reconciliation) isBusy(a *graph.Action) bool {
	return a.Rsc != nil && len(r.busySets) > 0 && r.busySets[r.related.root(a.Rsc.ID)]
}

// withholds reports whether an action has to wait for the next scheduler run. A remote node has the name of its
// connection, so a node ID can be the key of a resource, and the reverse.
func (r reconciliation) withholds(a *graph.Action) bool {
	switch {
	case r.isBusy(a):
		return true
	case a.Rsc != nil && r.usage.mayLackCapacity(a):
		return true
	case a.Rsc != nil && endsConnection(a) && r.busyNodes[a.Rsc.ID]:
		return true // the result of the action on that remote node would be lost
	case a.Router != "" && r.changing[a.NodeID]:
		return true // the action needs a connection that is being opened, closed or moved
	case a.Operation == graph.Fence:
		return r.moving[a.NodeID] // the scheduler takes a move that cannot continue for a lost connection
	case a.Operation == graph.Shutdown:
		return r.busyNodes[a.NodeID]
	}
	return false
}

// adopt makes the current transition wait for the adopted actions, and drops the aborted transitions that have no work
// left as a result.
func (c *Controller) adopt(now time.Time, adopted []adoption) {
	for _, pair := range adopted {
		c.adoptAction(now, pair.sent, pair.action)
	}
	c.draining = slices.DeleteFunc(c.draining, func(tr *transition.Transition) bool {
		return tr.Outcome() != transition.Running
	})
}

// graphIndex indexes the resource operations of a new graph for the comparison with the actions in flight.
type graphIndex struct {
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

// newGraphIndex indexes g, and pairs its actions with the equivalent ones in flight.
func newGraphIndex(g *graph.Graph, related relations, inFlight map[string]*sentAction) graphIndex {
	x := graphIndex{
		related:       related,
		before:        precedenceOf(g),
		wanted:        map[string]*graph.Action{},
		same:          map[int]*sentAction{},
		added:         map[string][]*graph.Action{},
		stopping:      map[setOnNode]bool{},
		leaving:       map[string][]*graph.Action{},
		disconnecting: map[string]bool{},
	}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Kind == graph.RscOp {
				x.wanted[actionIdentity(a)] = a
			}
		}
	}
	for _, f := range inFlight {
		a := x.wanted[actionIdentity(f.act)]
		if a == nil || !f.matches(a) {
			continue
		}
		// Adoption releases the action from its transition, which would then never send the notifications that follow
		// it.
		isStillAwaited := f.tr != nil && f.tr.HasRemainingDependents(f.id)
		if !isStillAwaited {
			x.same[a.ID] = f
		}
	}
	for _, a := range x.wanted {
		if x.same[a.ID] != nil {
			continue
		}
		primitive := primitiveOf(a.Rsc.ID)
		x.added[primitive] = append(x.added[primitive], a)
		if endsConnection(a) {
			x.disconnecting[a.Rsc.ID] = true
		}
		if deactivates(a) {
			x.stopping[setOnNode{related.root(a.Rsc.ID), a.NodeID}] = true
			x.leaving[a.NodeID] = append(x.leaving[a.NodeID], a)
		}
	}
	return x
}

// canAdopt reports whether the graph stays valid if the action in flight f takes the place of its action a.
func (x graphIndex) canAdopt(f *sentAction, a *graph.Action) bool {
	switch {
	case x.same[a.ID] != f:
		return false
	case x.stopsBeforeProbe(a), x.misjudges(f.act): // the graph would be different with the result of f
		return false
	case x.disconnecting[a.NodeID]: // the graph closes the connection over which that result has to arrive
		return false
	case x.ordersRelatedFirst(a), x.usesTooEarly(a): // the actions would run in the wrong order
		return false
	}
	return true
}

// usesTooEarly reports whether a opens a connection, and the graph has a stop or demotion on that node that does not
// wait for it. The scheduler treats a pending start as complete. Such an action would fail, and the node would be
// fenced.
func (x graphIndex) usesTooEarly(a *graph.Action) bool {
	isUnordered := func(b *graph.Action) bool { return !x.before.precedes(a, b) }
	return opensConnection(a) && slices.ContainsFunc(x.leaving[a.Rsc.ID], isUnordered)
}

// stopsBeforeProbe reports whether a is a probe on a node where the graph stops a related resource. For example, a
// restarted daemon may have found the virtual IP but not yet the database that it belongs to.
func (x graphIndex) stopsBeforeProbe(a *graph.Action) bool {
	return isProbe(a) && x.stopping[setOnNode{x.related.root(a.Rsc.ID), a.NodeID}]
}

// misjudges reports whether the graph has an action that is premature: the scheduler planned it only because it
// misinterprets a pending action of the same primitive.
func (x graphIndex) misjudges(pending *graph.Action) bool {
	return slices.ContainsFunc(x.added[primitiveOf(pending.Rsc.ID)], func(b *graph.Action) bool {
		switch pending.Operation {
		case ophistory.Start:
			// The scheduler treats a pending start as complete, so it does not order the promotion after it.
			return b.Operation == ophistory.Promote
		case ophistory.Stop:
			// The pending stop that ends a live migration has replaced migrate_to in the history, so the resource looks
			// active on two nodes.
			isSameInstance := b.Rsc.ID == pending.Rsc.ID && b.Attr("CRM_meta_clone") == pending.Attr("CRM_meta_clone")
			return b.Operation == ophistory.Stop && isSameInstance
		}
		return false
	})
}

// ordersRelatedFirst reports whether the graph orders a related action that has not begun before a.
func (x graphIndex) ordersRelatedFirst(a *graph.Action) bool {
	return x.before.anyPredecessor(a.ID, func(b *graph.Action) bool {
		switch {
		case b.Kind != graph.RscOp || x.same[b.ID] != nil:
			return false
		case endsConnection(a) && b.NodeID == a.Rsc.ID: // b needs the connection that a ends
			return true
		case isProbe(b) && b.NodeID != a.NodeID: // such as on a node that has just joined; it may run concurrently
			return false
		}
		return x.related.root(b.Rsc.ID) == x.related.root(a.Rsc.ID)
	})
}
