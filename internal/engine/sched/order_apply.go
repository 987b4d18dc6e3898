package sched

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// This file turns orderings between resources into relations between actions, and propagates action flags along the
// relations until nothing changes. See DESIGN.md.

// applyOrderings turns the orderings into relations, in order of creation, and then propagates the action flags.
func (oa *orderApplier) applyOrderings() {
	for i := 0; i < len(oa.orderings); i++ {
		o := oa.orderings[i]
		switch {
		case o.first != nil:
			oa.orderFirst(o)
		case o.then != nil:
			oa.orderThen(o.firstAct, o.then, o)
		default:
			oa.link(o.firstAct, o.thenAct, o.flags)
		}
	}
	for i := len(oa.actions) - 1; i >= 0; i-- {
		oa.blockDependents(oa.actions[i])
	}
	oa.orderProbes()
	for i := len(oa.actions) - 1; i >= 0; i-- {
		oa.update(oa.actions[i])
	}
	oa.updateAfterBlockedChildren()
	oa.dropInvalidOrderings()
	oa.orderAfterPartialStops()
}

// updateAfterBlockedChildren updates the actions that follow a blocked action of a group member or clone instance. An
// ordering of the parent blocks the child's action without updating that action's successors. The graph omits
// unrunnable inputs, so the successors would run without their prerequisite. This is a separate pass so that the
// reported reasons match Pacemaker's.
func (oa *orderApplier) updateAfterBlockedChildren() {
	for i := 0; i < len(oa.blockedChildren); i++ { // update may append to the list
		for _, next := range slices.Backward(oa.blockedChildren[i].after) {
			if next.action.is(runnable) {
				oa.update(next.action)
			}
		}
	}
}

// byKey returns the actions of r with the given key. If there are none, it retries with the resource name in the key
// replaced by r.ID.
func byKey(r *resource, key string) []*action {
	list := r.findAll(key, nil)
	if len(list) > 0 {
		return list
	}
	if task, ms, ok := splitKey(key); ok {
		if k := ophistory.OpKey(r.ID, task, ms); k != key {
			return r.findAll(k, nil)
		}
	}
	return nil
}

// waitsForCompletedStep reports whether o orders a stop or demote after a stop or demote that has already happened.
// The first action is then absent, which must not block the second one. Otherwise a transition that is recomputed
// between the two actions would never stop or demote the second resource.
func (o *ordering) waitsForCompletedStep() bool {
	firstTask, _, _ := splitKey(o.firstKey)
	thenTask, _, _ := splitKey(o.thenKey)
	if thenTask != ophistory.Stop && thenTask != ophistory.Demote {
		return false
	}
	role := o.first.highestRole(true)
	return firstTask == ophistory.Stop && role == model.RoleStopped ||
		firstTask == ophistory.Demote && role >= model.RoleStopped && role < model.RolePromoted
}

func (oa *orderApplier) orderFirst(o *ordering) {
	if o.flags&asymmetric != 0 && o.waitsForCompletedStep() {
		o.flags &^= asymmetric
	}
	var firsts []*action
	if o.firstAct != nil {
		firsts = []*action{o.firstAct}
	} else {
		firsts = byKey(o.first, o.firstKey)
	}
	if len(firsts) == 0 && o.first != o.then {
		task, ms, _ := splitKey(o.firstKey)
		role := o.first.highestRole(true)
		if (role > model.RoleStopped || task != ophistory.Stop) && (role != model.RoleUnpromoted || task != ophistory.Demote) {
			firsts = []*action{oa.ensureAction(o.first, ophistory.OpKey(o.first.ID, task, ms), task, nil, true)}
		}
	}
	then := o.then
	if then == nil && o.thenAct != nil {
		then = o.thenAct.rsc
	}
	for _, f := range firsts {
		if then == nil {
			oa.link(f, o.thenAct, o.flags)
		} else {
			oa.orderThen(f, then, o)
		}
	}
}

func (oa *orderApplier) orderThen(first *action, r *resource, o *ordering) {
	flags := o.flags
	thens := []*action{o.thenAct}
	if o.thenAct == nil {
		thens = byKey(r, o.thenKey)
	}
	if first != nil && first.rsc == r && first.is(abortMigrate) {
		flags &^= firstImpliesThen
	}
	for _, t := range thens {
		if first != nil {
			oa.link(first, t, flags)
		} else if flags&firstImpliesThen != 0 {
			t.clear(runnable)
		}
	}
}

// completionOf returns the action to use when a is the first action of an ordering. For a group, clone or bundle, that
// is the pseudo-action that marks the completion of a. Otherwise it is a itself.
func (oa *orderApplier) completionOf(a *action) *action {
	r := a.rsc
	if r == nil || r.Kind < model.Group || strings.Contains(a.key, "notify") {
		return a
	}
	done := ""
	switch a.task {
	case ophistory.Start, taskRunning:
		done = taskRunning
	case ophistory.Stop, taskStopped:
		done = taskStopped
	case ophistory.Promote, taskPromoted:
		done = taskPromoted
	case ophistory.Demote, taskDemoted:
		done = taskDemoted
	default:
		return a
	}
	key := ophistory.OpKey(r.ID, done, a.interval)
	// A bundle has no notification pseudo-actions. If it has notify=true, Pacemaker looks for one anyway, and then lets
	// dependents proceed before the action has completed.
	if r.Notify && (r.Kind == model.Clone || r.Kind == model.Bundle && !oa.nativeRules()) {
		key = r.ID + "_confirmed-post_notify_" + done + "_0"
	}
	return cmp.Or(r.find(key, "", nil), a)
}

type changed uint8

const (
	firstChanged changed = 1 << iota
	thenChanged
)

// orderingNode returns the node of an action for the purpose of same-node orderings. For the start of a group, that is
// the group's assigned node.
func orderingNode(a *action) *node {
	if a.rsc != nil && a.rsc.Kind == model.Group && a.task == ophistory.Start {
		return a.rsc.plannedNode()
	}
	return a.node
}

// update propagates flags between the action "then" and its inputs, in both directions. It recurses into every action
// that is affected by a change.
func (oa *orderApplier) update(then *action) {
	var all changed
	last := then.flags
	if then.is(minRunnable) {
		then.runnableInputs, then.minInputs = 0, max(1, then.minInputs)
		then.clear(runnable)
	}
	for i := len(then.before) - 1; i >= 0; i-- {
		all |= oa.updateInput(then, then.before[i])
	}
	if then.is(minRunnable) {
		all &^= thenChanged
		if last != then.flags {
			all |= thenChanged
		}
	}
	if all&thenChanged == 0 {
		return
	}
	if last&runnable != 0 && !then.is(runnable) {
		oa.blockDependents(then)
	}
	oa.update(then)
	for i := len(then.after) - 1; i >= 0; i-- {
		oa.update(then.after[i].action)
	}
}

func (oa *orderApplier) updateInput(then *action, in *relation) changed {
	first := in.action
	thenNode, firstNode := orderingNode(then), orderingNode(first)
	if in.flags&ifOnSameNode != 0 && firstNode != nil && thenNode != nil && firstNode != thenNode {
		in.flags = 0
		return 0
	}
	var ch changed
	if first.rsc != nil && in.flags&thenCancelsFirst != 0 && !then.is(optional) {
		first.set(optional)
		if first.task == ophistory.ReloadAgent {
			first.rsc.reload = false
		}
	}
	if first.rsc != nil && then.rsc != nil && !then.rsc.Within(first.rsc.Resource) {
		first = oa.completionOf(first)
	}
	if first == in.action {
		ch = oa.propagateFlags(first, then, oa.flagsForOrdering(first, thenNode), oa.flagsForOrdering(then, firstNode), in)
	} else {
		if oa.link(first, then, in.flags) {
			ch = thenChanged
		}
		in.flags = 0 // disable this relation; the relation with the completion action replaces it
	}
	if ch&firstChanged != 0 {
		for i := len(first.after) - 1; i >= 0; i-- {
			oa.update(first.after[i].action)
		}
		oa.update(first)
	}
	return ch
}

func (oa *orderApplier) propagateFlags(first, then *action, firstFlags, thenFlags actionFlags, in *relation) changed {
	var ch changed
	node := then.node
	if in.flags&firstImpliesSameNodeThen != 0 {
		in.flags = in.flags&^firstImpliesSameNodeThen | firstImpliesThen
		node = first.node
	}
	apply := func(when orderFlags, flags, filter actionFlags) bool {
		if in.flags&when == 0 || then.rsc == nil {
			return in.flags&when != 0
		}
		ch |= oa.updateOrdered(then.rsc, first, then, node, flags, filter, when)
		return false
	}
	if apply(firstImpliesThen, firstFlags&optional, optional) && firstFlags&optional == 0 && then.is(optional) {
		then.clear(optional)
		ch |= thenChanged
	}
	apply(intermediateStop, firstFlags, optional|runnable)
	if in.flags&thenImpliesFirst != 0 {
		if first.rsc != nil {
			ch |= oa.updateOrdered(first.rsc, first, then, node, firstFlags, optional, thenImpliesFirst)
		} else if firstFlags&optional == 0 && first.is(runnable) {
			first.clear(runnable)
			ch |= firstChanged
		}
	}
	apply(promotedThenImpliesFirst, firstFlags&optional, optional)
	if in.flags&needsMinRunnable != 0 {
		if then.rsc != nil {
			ch |= oa.updateOrdered(then.rsc, first, then, node, firstFlags, runnable, needsMinRunnable)
		} else if firstFlags&runnable != 0 {
			then.runnableInputs++
			if then.runnableInputs >= then.minInputs && !then.is(runnable) {
				then.set(runnable)
				ch |= thenChanged
			}
		}
	}
	if in.flags&nestedRemoteProbe != 0 && then.rsc != nil {
		if firstFlags&runnable == 0 && len(first.rsc.RunningOn) > 0 {
			in.flags = 0
		} else {
			ch |= oa.updateOrdered(then.rsc, first, then, node, firstFlags, runnable, unrunnableFirstBlocks)
		}
	}
	if apply(unrunnableFirstBlocks, firstFlags, runnable) && firstFlags&runnable == 0 && then.is(runnable) {
		then.clear(runnable)
		ch |= thenChanged
	}
	apply(unmigratableThenBlocks, firstFlags, optional)
	apply(firstElseThen, firstFlags, optional)
	apply(ordered, firstFlags, runnable)
	apply(asymmetric, firstFlags, runnable)
	return ch | propagateGraphFlags(first, then, firstFlags, thenFlags, in.flags)
}

// propagateGraphFlags forces implied pseudo-actions into the graph. It also makes the action "then" unrunnable if
// "first" is a blocked stop.
func propagateGraphFlags(first, then *action, firstFlags, thenFlags actionFlags, flags orderFlags) changed {
	if first.is(runnable) && flags&firstImpliesThenGraphed != 0 && firstFlags&optional == 0 {
		then.set(alwaysInGraph)
	}
	if flags&thenImpliesFirstGraphed != 0 && thenFlags&optional == 0 {
		first.set(alwaysInGraph)
	}
	if flags&(firstImpliesThen|thenImpliesFirst|intermediateStop) != 0 && first.rsc != nil && !first.rsc.Managed && first.rsc.Blocked &&
		!first.is(runnable) && first.task == ophistory.Stop && then.is(runnable) {
		then.clear(runnable)
		return thenChanged
	}
	return 0
}
