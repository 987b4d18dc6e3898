package sched

import (
	"slices"

	"gpcs/internal/base/slab"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// actionSet holds the actions of one scheduler run and the orderings between them. Every stage can add to it: for
// example, a changed definition requires a restart before any resource is assigned.
type actionSet struct {
	*workspace
	actions       []*action // in order of creation
	orderings     []*ordering
	globalActions map[string]*action // actions that belong to no resource, by key
	slabs         slabs
}

// slabs holds the allocators for the objects that a scheduler run creates in large numbers.
type slabs struct {
	actions   slab.Of[action]
	orderings slab.Of[ordering]
	relations slab.Of[relation]
	lists     slab.Of[*relation]
}

func newActionSet(ws *workspace) *actionSet {
	return &actionSet{workspace: ws, globalActions: map[string]*action{}}
}

// ensureAction returns the action of r on n with the given key, and creates it if necessary. Passing isOptional does
// not make a required action optional again.
func (as *actionSet) ensureAction(r *resource, key, task string, n *node, isOptional bool) *action {
	a := as.findExisting(r, key, n)
	if a == nil {
		a = as.newAction(r, key, task, n, isOptional)
	}
	switch {
	case r != nil && n != nil && !r.Managed && !a.is(pseudo) && a.interval == 0:
		a.set(optional)
	case !isOptional:
		a.clear(optional)
	}
	if r != nil {
		as.checkRunnable(a)
	}
	return a
}

func (as *actionSet) findExisting(r *resource, key string, n *node) *action {
	if r == nil {
		if a := as.globalActions[key]; a != nil && a.mayBeOn(n) {
			return a
		}
		return nil
	}
	for i := len(r.actions) - 1; i >= 0; i-- {
		if a := r.actions[i]; a.key == key && a.mayBeOn(n) {
			a.setNodeIfUnset(n)
			return a
		}
	}
	return nil
}

func (as *actionSet) newAction(r *resource, key, task string, n *node, isOptional bool) *action {
	_, interval, _ := splitKey(key)
	a := as.slabs.actions.New()
	*a = action{id: len(as.actions) + 1, rsc: r, node: n, task: task, key: key, interval: interval, flags: runnable, createdTask: task, createdNode: n}
	if isOptional {
		a.set(optional)
	}
	if task == graph.Shutdown || task == graph.DeleteHistory {
		a.set(onDC)
	}
	as.actions = append(as.actions, a)
	if r == nil {
		if as.globalActions[key] == nil {
			as.globalActions[key] = a
		}
		return a
	}
	if task == ophistory.Start || task == ophistory.Promote {
		a.needs = r.Requires
	}
	r.actions = append(r.actions, a)
	r.actionChanged()
	return a
}

// rscAction returns the non-recurring action of r for task, and creates it if necessary.
func (as *actionSet) rscAction(r *resource, task string, n *node, isOptional bool) *action {
	return as.ensureAction(r, r.key(task), task, n, isOptional)
}

// pseudoNamed returns the pseudo-action with the given key that belongs to no resource, and creates it if necessary.
func (as *actionSet) pseudoNamed(key string) *action {
	a := as.ensureAction(nil, key, key, nil, true)
	a.set(pseudo | runnable)
	return a
}

func (as *actionSet) checkRunnable(a *action) {
	if a.is(pseudo) {
		return
	}
	n, r := a.node, a.rsc
	switch {
	case n == nil:
		a.clear(runnable)
	case n.LeftInMaintenance && !n.Unclean && !r.Managed && slices.Contains(r.RunningOn, n) &&
		(a.task == ophistory.Start || a.task == ophistory.Promote):
		a.set(runnable) // the action stays optional, and the resources that are ordered after it keep running
	case !a.is(onDC) && !n.Online && (n.Kind != model.GuestNode || n.RequiresReset):
		a.clear(runnable)
		if r.Managed && a.task == ophistory.Stop && !n.Unclean {
			as.markFence(n, n.LossCause(), "stop is unrunnable")
		}
	case !a.is(onDC) && n.Pending:
		a.clear(runnable)
	case a.needs == model.RequiresNothing:
		a.setReason("", true)
		if n.Kind == model.GuestNode && !as.canFence(n) {
			a.clear(runnable)
		} else {
			a.set(runnable)
		}
	default:
		as.checkQuorum(a)
	}
}

func (ws *workspace) checkQuorum(a *action) {
	r := a.rsc
	switch ws.effectivePolicy(r) {
	case model.QuorumStop:
		a.clear(runnable)
		a.setReason(reasonNoQuorum, true)
	case model.QuorumFreeze:
		if !r.active() || r.NextRole > r.Role {
			a.clear(runnable)
			a.setReason("quorum freeze", true)
		}
	default:
		a.set(runnable)
	}
}

// effectivePolicy returns the no-quorum-policy that applies to r, or QuorumIgnore if the cluster has quorum. Under the
// demote policy, it also limits the next role of a promotable instance to Unpromoted.
func (ws *workspace) effectivePolicy(r *resource) model.QuorumPolicy {
	if ws.Quorate {
		return model.QuorumIgnore
	}
	switch ws.Config.NoQuorumPolicy {
	case model.QuorumFence:
		return model.QuorumStop
	case model.QuorumDemote:
		if r.Role == model.RolePromoted || r.Role == model.RoleUnpromoted {
			r.NextRole = min(r.NextRole, model.RoleUnpromoted)
			return model.QuorumIgnore
		}
		return model.QuorumStop
	}
	return ws.Config.NoQuorumPolicy
}

func (as *actionSet) order(o ordering) {
	if o.first == nil && o.firstAct != nil {
		o.first = o.firstAct.rsc
	}
	if o.then == nil && o.thenAct != nil {
		o.then = o.thenAct.rsc
	}
	if o.first == nil && o.firstAct == nil || o.then == nil && o.thenAct == nil {
		return
	}
	if o.firstKey == "" && o.firstAct != nil {
		o.firstKey = o.firstAct.key
	}
	if o.thenKey == "" && o.thenAct != nil {
		o.thenKey = o.thenAct.key
	}
	as.orderMigration(as.addOrdering(o))
}

func (as *actionSet) addOrdering(o ordering) *ordering {
	kept := as.slabs.orderings.New()
	*kept = o
	as.orderings = append(as.orderings, kept)
	return kept
}

func (as *actionSet) orderTasks(first *resource, firstTask string, then *resource, thenTask string, flags orderFlags) {
	if first == nil || then == nil {
		return
	}
	as.order(ordering{first: first, firstKey: first.key(firstTask), then: then, thenKey: then.key(thenTask), flags: flags})
}

// link orders the action "first" before the action "then", and reports whether it added a relation. It ignores
// duplicates.
func (as *actionSet) link(first, then *action, flags orderFlags) bool {
	if flags == 0 || first == nil || then == nil || first == then {
		return false
	}
	list, other := first.after, then
	if len(then.before) < len(list) { // search the shorter list; thousands of actions may wait for one fencing action
		list, other = then.before, first
	}
	for _, r := range list {
		if r.action == other && r.initialFlags&flags != 0 {
			return false
		}
	}
	as.relate(&first.after, then, flags)
	as.relate(&then.before, first, flags)
	return true
}

// relate adds one end of an ordering to an action's list.
func (as *actionSet) relate(list *[]*relation, to *action, flags orderFlags) {
	if *list == nil {
		*list = as.slabs.lists.List(4)[:0]
	}
	end := as.slabs.relations.New()
	end.action, end.flags, end.initialFlags = to, flags, flags
	*list = append(*list, end)
}
