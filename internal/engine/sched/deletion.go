package sched

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/stopmark"
)

// This file stops the resources that are marked for a deletion, without stopping the resources that depend on them.
// The other resources are placed as if the marked ones were already deleted. The marked ones keep their stop order.

// isMarked reports whether r, its bundle or all of its members have a mark that spares dependents. r may be nil.
func (r *resource) isMarked() bool {
	if r == nil {
		return false
	}
	for k := r.Resource; k != nil; k = k.Parent {
		if k.TargetRole == model.RoleStopped && stopmark.Spares(k.XML) {
			return true
		}
	}
	return len(r.Children) > 0 && !slices.ContainsFunc(r.Children, isUnmarked)
}

func isUnmarked(r *resource) bool { return !r.isMarked() }

// spareDependents returns the constraints under which the dependents of marked resources keep running. plain has the
// configured constraints, and is returned if there are no such dependents.
func spareDependents(plain constrained, v variant) constrained {
	if !plain.nativeRules() || !slices.ContainsFunc(plain.All, (*resource).isMarked) {
		return plain
	}
	stops := stopOrderOfMarked(plain)
	dependents := dependentsOfMarked(plain, stops)
	if len(dependents) == 0 {
		return plain
	}
	ws := newVariantWorkspace(plain.Cluster, plain.opts, v)
	ws.sparesDependents = true
	for _, r := range dependents {
		if len(r.RunningOn) == 0 { // it must not start without its prerequisite, because the deletion can still fail
			ws.All[r.Index].NextRole = model.RoleStopped
		}
	}
	ws.detachMarkedMembers(plain.workspace)
	out := buildConstraints(ws)
	for _, pair := range stops {
		first, then, flags := pair[0], pair[1], ordered
		if first.task == ophistory.Stop && len(first.rsc.RunningOn) > 0 && first.rsc.isMarked() {
			flags |= intermediateStop // as in a group, a blocked stop blocks the next one
		}
		out.orderTasks(ws.All[first.rsc.Index], first.task, ws.All[then.rsc.Index], then.task, flags)
	}
	return out
}

// dependentsOfMarked returns the unmarked primitives that are ordered after a marked resource, or colocated with one.
func dependentsOfMarked(plain constrained, stops [][2]stopStep) (list []*resource) {
	add := func(r *resource) { list = append(list, r) }
	for _, pair := range stops {
		add(pair[0].rsc)
	}
	for _, r := range plain.All {
		hasMarked := false
		r.eachLeaf(func(k *resource) { hasMarked = hasMarked || k.isMarked() })
		for _, c := range r.colocWith {
			if hasMarked && c.score > 0 {
				c.dependent.eachLeaf(add)
			}
		}
	}
	return slices.DeleteFunc(list, (*resource).isMarked)
}

// detachMarkedMembers takes the marked members out of the groups that remain. It skips clones with notifications or
// roles, whose actions must cover all members. plain has the node tables that the members had in their groups.
func (ws *workspace) detachMarkedMembers(plain *workspace) {
	for _, g := range ws.All {
		if g.Kind != model.Group || g.isMarked() || g.top.Notify || g.top.Promotable {
			continue
		}
		g.detached = slices.DeleteFunc(slices.Clone(g.Children), isUnmarked)
		g.Children = slices.DeleteFunc(g.Children, (*resource).isMarked)
		for _, m := range g.detached {
			copy(m.Allowed, plain.All[m.Index].Allowed)
		}
		ws.Resources = append(ws.Resources, g.detached...)
	}
}

// withoutMarked returns the sets of a constraint as they will be after the deletion.
func (ws *workspace) withoutMarked(sets []resourceSet) (remaining []resourceSet) {
	hasUnmarked := func(s resourceSet) bool { return slices.ContainsFunc(s.list, isUnmarked) }
	if !ws.sparesDependents || !slices.ContainsFunc(sets, hasUnmarked) {
		return sets
	}
	for _, s := range sets {
		if s.Action != ophistory.Stop && s.Action != ophistory.Demote { // "stop A, then start B" must still hold
			s.Members = slices.DeleteFunc(slices.Clone(s.Members), func(r *model.Resource) bool {
				return ws.resource(r).isMarked()
			})
			s.list = ws.resourcesOf(s.Members)
		}
		if len(s.list) > 0 {
			remaining = append(remaining, s)
		}
	}
	return remaining
}

// spares reports whether dependent no longer needs prerequisite, which is about to be deleted.
func (ws *workspace) spares(dependent, prerequisite *resource) bool {
	return ws.sparesDependents && prerequisite.isMarked() && !dependent.isMarked()
}

// stopStep is a stop or demotion of a resource, or the completion of one.
type stopStep struct {
	rsc  *resource
	task string
}

func stopStepOf(r *resource, key string) (stopStep, bool) {
	for _, task := range []string{ophistory.Stop, taskStopped, ophistory.Demote, taskDemoted} {
		if r != nil && key == r.key(task) {
			return stopStep{r, task}, true
		}
	}
	return stopStep{}, false
}

// stopOrderOfMarked returns the ordered pairs of steps of two primitives, of which at least one is marked. It includes
// the pairs that are ordered only through other resources.
func stopOrderOfMarked(plain constrained) (pairs [][2]stopStep) {
	completion := map[string]string{ophistory.Stop: taskStopped, ophistory.Demote: taskDemoted}
	later, earlier := map[stopStep][]stopStep{}, map[stopStep][]stopStep{}
	for _, o := range plain.orderings {
		first, isFirstStop := stopStepOf(o.first, o.firstKey)
		then, isThenStop := stopStepOf(o.then, o.thenKey)
		if !isFirstStop || !isThenStop {
			continue
		}
		done := completion[first.task]
		if done != "" && o.first.Kind != model.Primitive && o.then != o.first && !o.then.Within(o.first.Resource) {
			first.task = done // as in completionOf
		}
		later[first], earlier[then] = append(later[first], then), append(earlier[then], first)
	}
	for _, r := range plain.All {
		if r.Kind != model.Primitive || !r.isMarked() {
			continue
		}
		for _, step := range []stopStep{{r, ophistory.Demote}, {r, ophistory.Stop}} {
			for _, then := range reachableSteps(later, step) {
				pairs = append(pairs, [2]stopStep{step, then})
			}
			for _, first := range reachableSteps(earlier, step) {
				pairs = append(pairs, [2]stopStep{first, step})
			}
		}
	}
	return pairs
}

// reachableSteps returns the steps of other primitives that edges lead to. A path ends at the stop of an active marked
// primitive, which has its own pairs.
func reachableSteps(edges map[stopStep][]stopStep, from stopStep) (found []stopStep) {
	seen := map[stopStep]bool{from: true}
	for queue := slices.Clone(edges[from]); len(queue) > 0; queue = queue[1:] {
		step := queue[0]
		if seen[step] {
			continue
		}
		seen[step] = true
		if r := step.rsc; r.Kind == model.Primitive && r != from.rsc {
			found = append(found, step)
			if step.task == ophistory.Stop && len(r.RunningOn) > 0 && r.isMarked() {
				continue
			}
		}
		queue = append(queue, edges[step]...)
	}
	return found
}
