package sched

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// orderProbes orders the probes of each resource before the actions that follow its stop, and before the restart of its
// dependents. This ensures that none of those actions has run if a probe finds the resource active.
func (oa *orderApplier) orderProbes() {
	for _, r := range oa.Resources {
		r.eachLeaf(oa.probesBeforeRestarts)
	}
	for _, o := range oa.orderings {
		oa.probesLikeStop(o)
	}
}

func (oa *orderApplier) probesLikeStop(o *ordering) {
	if o.flags == 0 || o.first == nil || o.first == o.then {
		return
	}
	if o.firstAct != nil && o.firstAct.task != ophistory.Stop || o.firstAct == nil && o.firstKey != o.first.key(ophistory.Stop) {
		return
	}
	if o.then != nil && o.first.ContainedBy == o.then {
		if o.thenAct != nil && o.thenAct.task == ophistory.Stop || o.thenKey == o.then.key(ophistory.Stop) {
			return
		}
	}
	flags := ordered | o.flags&(ifOnSameNode|ifFirstUnmigratable)
	if o.flags == ifRequiredOnSameNode || o.flags == ifOnSameNodeOrTarget {
		flags = o.flags
	}
	probes := o.first.findAll(o.first.key(ophistory.Monitor), nil)
	if len(probes) == 0 {
		return
	}
	var thens []*action
	if o.thenAct != nil {
		thens = []*action{o.thenAct}
	} else if o.then != nil {
		thens = o.then.findAll(o.thenKey, nil)
	}
	for _, a := range probes {
		for _, t := range thens {
			if probeComesBefore(a, t) {
				oa.link(a, t, flags)
			}
		}
	}
}

func (oa *orderApplier) probesBeforeRestarts(r *resource) {
	for _, probe := range r.findAll(r.key(ophistory.Monitor), nil) {
		for i := len(probe.after) - 1; i >= 0; i-- {
			oa.probeBeforeRestart(probe, probe.after[i].action)
			oa.probeBeforeStart(probe, probe.after[i])
			for _, a := range oa.visitedActions {
				a.clear(visited)
			}
			oa.visitedActions = oa.visitedActions[:0]
		}
	}
}

func (oa *orderApplier) probeBeforeRestart(probe, after *action) {
	if after.is(visited) {
		return
	}
	after.set(visited)
	oa.visitedActions = append(oa.visitedActions, after)
	r := after.rsc
	if r != nil && r.Kind == model.Primitive && r != probe.rsc && (after.task == ophistory.Start || after.task == ophistory.Promote) {
		for _, stop := range r.findAll(r.key(inverseTask[after.task]), nil) {
			if !stop.is(pseudo) {
				oa.link(probe, stop, ordered)
			}
		}
	}
	interleave := r != nil && r.Kind >= model.Clone && r.Interleave
	var partner *resource
	if interleave {
		partner = oa.compatibleInstance(probe.rsc, r, model.RoleUnknown, false)
	}
	for _, rel := range slices.Backward(after.after) {
		if rel.flags&firstImpliesThen == 0 {
			next := rel.action.rsc
			if r == nil || r.Kind < model.Group || probe.rsc.Parent == r || next == nil || next.Kind > model.Group || next.Parent != r {
				continue
			}
			if interleave && partner != next {
				continue
			}
		}
		oa.probeBeforeRestart(probe, rel.action)
	}
}

// probeBeforeStart blocks the start of a clone's inactive instances if a probe of the clone is unrunnable.
func (oa *orderApplier) probeBeforeStart(probe *action, rel *relation) {
	after := rel.action
	if after.rsc == nil || after.rsc.Kind <= model.Group || probe.is(runnable) || rel.flags&unrunnableFirstBlocks != 0 ||
		probe.rsc.top != after.rsc || after.task != ophistory.Start {
		return
	}
	for i := len(after.after) - 1; i >= 0; i-- {
		then := after.after[i].action
		if then.rsc == nil || len(then.rsc.RunningOn) > 0 || then.rsc.top != after.rsc || then.task != ophistory.Start {
			continue
		}
		oa.link(probe, then, ordered|unrunnableFirstBlocks)
	}
}
