package sched

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// Resources change roles one step at a time. A start leads from Stopped to Unpromoted, and a promote from Unpromoted to
// Promoted. Demote and stop reverse these steps.

// nextStep returns the next role on the way from one role to another.
func nextStep(from, to model.Role) model.Role {
	switch {
	case from == to:
		return from
	case from <= model.RoleStopped:
		switch to {
		case model.RoleStarted:
			return model.RoleStarted
		case model.RoleUnpromoted, model.RolePromoted:
			return model.RoleUnpromoted
		}
		return model.RoleStopped
	case from == model.RoleStarted:
		if to < model.RoleStarted {
			return model.RoleStopped
		}
		return to
	case from == model.RoleUnpromoted:
		if to == model.RolePromoted {
			return to
		}
		return model.RoleStopped
	}
	return model.RoleUnpromoted
}

// step creates the actions that take r from one role to an adjacent role.
func (ab *actionBuilder) step(r *resource, from, to model.Role, n *node, isOptional, restarting bool) {
	switch {
	case from == to || from == model.RoleStarted && to == model.RoleUnpromoted:
	case from <= model.RoleStopped && to > model.RoleStopped:
		ab.start(r, n, isOptional, restarting)
	case to == model.RolePromoted:
		ab.promote(r, n, isOptional, restarting)
	case from == model.RolePromoted:
		ab.demote(r, isOptional, restarting)
	case from > model.RoleStopped:
		ab.stop(r, isOptional, restarting)
	}
}

// staysOn reports whether r keeps running on n while multiple-active=stop_unexpected stops it on the other nodes.
func (r *resource) staysOn(n *node) bool {
	return r.keepExpected && r.NextRole > model.RoleStopped && n == r.assignedTo && slices.Contains(r.RunningOn, n)
}

func (ab *actionBuilder) start(r *resource, n *node, isOptional, restarting bool) {
	a := ab.rscAction(r, ophistory.Start, n, true)
	ab.orderVsUnfence(r, n, a, firstImpliesThen)
	if a.is(runnable) && !isOptional {
		a.clear(optional)
	}
	if restarting && r.staysOn(n) {
		a.set(pseudo)
	}
}

func (ab *actionBuilder) promote(r *resource, n *node, isOptional, restarting bool) {
	for _, a := range r.findAll(r.key(ophistory.Start), n) {
		if !a.is(runnable) {
			for _, pr := range r.findAll(r.key(ophistory.Promote), n) {
				pr.clear(runnable)
			}
			return
		}
	}
	if a := ab.rscAction(r, ophistory.Promote, n, isOptional); restarting && r.staysOn(n) {
		a.set(pseudo)
	}
}

func (ab *actionBuilder) demote(r *resource, isOptional, restarting bool) {
	for _, n := range r.RunningOn {
		if !restarting || !r.staysOn(n) {
			ab.rscAction(r, ophistory.Demote, n, isOptional)
		}
	}
}

// stop creates a stop action on each node where r is active.
func (ab *actionBuilder) stop(r *resource, isOptional, restarting bool) {
	for _, n := range r.RunningOn {
		if restarting && r.staysOn(n) {
			continue
		}
		if r.PartialTarget != nil {
			if n == r.PartialTarget && n == r.assignedTo {
				continue
			}
			isOptional = false
		}
		a := ab.rscAction(r, ophistory.Stop, n, isOptional)
		switch {
		case r.assignedTo == nil:
			a.setReason("node availability", true)
		case restarting && r.keepExpected:
			a.setReason("being multiply active", true)
		}
		if !r.Managed {
			a.clear(runnable)
		}
		if ab.needsUnfencing(r) && !n.keptAccess() { // unfence the node again before the resource restarts
			ab.link(a, ab.fenceAction(n, "on", true, "", false), thenImpliesFirst)
		}
	}
}

func (ab *actionBuilder) createActions(r *resource) {
	switch r.Kind {
	case model.Group:
		ab.createGroupActions(r)
	case model.Clone:
		ab.createCloneActions(r)
	case model.Bundle:
		ab.createBundleActions(r)
	default:
		ab.createPrimitiveActions(r)
		return
	}
	if ab.nativeRules() {
		ab.keepPendingStartOrdered(r)
	}
}

// keepPendingStartOrdered keeps the "running" pseudo-action of a group, clone or bundle in the graph while the start
// of a member is pending. That start is optional, so the pseudo-action would be omitted, and with it every ordering
// after r. Pacemaker does not need this, because it waits for all pending actions before it starts a transition.
func (ab *actionBuilder) keepPendingStartOrdered(r *resource) {
	pending := false
	r.eachLeaf(func(leaf *resource) { pending = pending || leaf.StartPending && leaf.assignedTo != nil })
	if pending {
		ab.rscAction(r, taskRunning, nil, true).set(alwaysInGraph)
	}
}

func (ab *actionBuilder) createPrimitiveActions(r *resource) {
	if r.NextRole == model.RoleUnknown {
		r.NextRole = model.RoleStopped
		if r.assignedTo != nil {
			r.NextRole = model.RoleStarted
		}
	}
	now := r.current()
	for _, n := range r.DanglingMigrations {
		ab.rscAction(r, ophistory.Stop, n, false).set(abortMigrate)
	}
	needStop, multiple := checkMultiple(r, now)
	needPromote := false
	moving := now != nil && r.assignedTo != nil && now != r.assignedTo && r.NextRole >= model.RoleStarted
	migrate := moving && !multiple && canMigrate(r, now)
	needStop = needStop || moving
	if r.StartPending && r.assignedTo != nil {
		ab.rscAction(r, ophistory.Start, r.assignedTo, true).set(alwaysInGraph)
	}
	switch {
	case moving: // the remaining cases apply only to resources that stay on their node
	case r.Failed:
		needStop = needStop || r.StopIfFailed
		needPromote = r.NextRole == model.RolePromoted
	case r.Blocked:
		needStop = true
	case r.Role > model.RoleStarted && now != nil && r.assignedTo != nil:
		needStop = !ab.rscAction(r, ophistory.Start, r.assignedTo, true).is(optional) || needStop
	}
	ab.restart(r, now, needStop, needPromote)
	for role := r.Role; role != r.NextRole; {
		next := nextStep(role, r.NextRole)
		ab.step(r, role, next, r.assignedTo, false, false)
		role = next
	}
	r.markStopsAfterFailedProbe()
	r.markDemotionBeforeRestart()
	ab.recurring(r)
	if migrate {
		ab.migrate(r, now)
	}
}

// checkMultiple checks whether r is active on several nodes. It returns multiple if it is, and needStop if r must be
// stopped as a result. A partial migration is treated as multiply active only if it cannot continue.
func checkMultiple(r *resource, now *node) (needStop, multiple bool) {
	count := 0
	// An instance on a lost node is counted only if the resource requires fencing. Otherwise the resource may start
	// elsewhere before that node is fenced.
	for _, n := range r.RunningOn {
		if r.RequiresOf(n.Node) >= model.RequiresFencing || n.Online && !n.Unclean {
			count++
		}
	}
	partial := r.PartialSource != nil || r.PartialTarget != nil
	switch {
	case partial && len(r.RunningOn) == 2 && r.assignedTo != nil && now == r.PartialSource && r.assignedTo == r.PartialTarget && canMigrate(r, now):
		return false, false
	case partial:
		r.PartialSource, r.PartialTarget, r.abandonsMigration = nil, nil, true
		return true, true
	case count > 1:
		r.keepExpected = r.MultipleActive == model.StopUnexpected
		return r.MultipleActive == model.StopStart || r.MultipleActive == model.StopUnexpected, true
	}
	return false, false
}

// restart creates the actions that stop r and bring it back to its current role on its assigned node. The actions are
// optional unless needStop is true. needPromote makes just the promote required.
func (ab *actionBuilder) restart(r *resource, now *node, needStop, needPromote bool) {
	role := r.Role
	for role > model.RoleStopped {
		next := nextStep(role, model.RoleStopped)
		ab.step(r, role, next, now, !needStop, true)
		role = next
	}
	for r.Role <= r.NextRole && role != r.Role && !r.Blocked {
		next := nextStep(role, r.Role)
		required := needStop || next == model.RolePromoted && needPromote
		ab.step(r, role, next, r.assignedTo, !required, true)
		role = next
	}
}

func (ab *actionBuilder) createGroupActions(r *resource) {
	for _, m := range r.Children {
		ab.createActions(m)
	}
	tasks := []string{ophistory.Start, taskRunning, ophistory.Stop, taskStopped}
	if r.top.Promotable {
		tasks = append(tasks, ophistory.Demote, taskDemoted, ophistory.Promote, taskPromoted)
	}
	for _, t := range tasks {
		ab.pseudoOf(r, t, true, true)
	}
}

// instanceState summarizes the state and the scheduled actions of a clone's instances.
type instanceState struct{ starting, stopping, active, restarting bool }

func (s *instanceState) add(r *resource) {
	s.active = s.active || len(r.RunningOn) > 0
	starting, stopping := false, false
	for _, a := range r.actions {
		switch {
		case a.is(optional):
		case a.task == ophistory.Start && a.is(runnable):
			starting = true
		case a.task == ophistory.Stop && a.any(pseudo|runnable):
			stopping = true
		}
	}
	s.starting = s.starting || starting
	s.stopping = s.stopping || stopping
	s.restarting = s.restarting || starting && stopping
}

func (ab *actionBuilder) createCloneActions(r *resource) {
	var s instanceState
	for _, k := range r.Children {
		ab.createActions(k)
		k.eachLeaf(s.add)
	}
	start, started, stop, stopped := ab.instancePseudos(r, s)
	r.cloneActs = ab.notifyPseudos(r, start, started, stop, stopped)
	if r.Promotable {
		ab.createPromotableActions(r)
	}
}

// instancePseudos creates the pseudo-actions that surround the starts and stops of a clone's or bundle's instances.
func (ab *actionBuilder) instancePseudos(r *resource, s instanceState) (start, started, stop, stopped *action) {
	start = ab.pseudoOf(r, ophistory.Start, !s.starting, true)
	started = ab.pseudoOf(r, taskRunning, !s.starting, s.active || s.starting)
	started.priority = model.Infinity
	stop = ab.pseudoOf(r, ophistory.Stop, !s.stopping, true)
	stopped = ab.pseudoOf(r, taskStopped, !s.stopping, true)
	stopped.priority = model.Infinity
	if !s.restarting {
		stop.set(migratable)
	}
	return start, started, stop, stopped
}

func (ab *actionBuilder) createPromotableActions(r *resource) {
	promoting, demoting := false, false
	r.eachLeaf(func(k *resource) {
		for _, a := range k.actions {
			promoting = promoting || !a.is(optional) && a.task == ophistory.Promote
			demoting = demoting || !a.is(optional) && a.task == ophistory.Demote
		}
	})
	promote := ab.pseudoOf(r, ophistory.Promote, !promoting, true)
	promoted := ab.pseudoOf(r, taskPromoted, !promoting, true)
	promoted.priority = model.Infinity
	r.cloneActs.promote = ab.newNotification(r, ophistory.Promote, promote, promoted)
	demote := ab.pseudoOf(r, ophistory.Demote, !demoting, true)
	demoted := ab.pseudoOf(r, taskDemoted, !demoting, true)
	demoted.priority = model.Infinity
	r.cloneActs.demote = ab.newNotification(r, ophistory.Demote, demote, demoted)
	ab.orderNotifications(&r.cloneActs)
	for _, k := range r.Children {
		k.Priority = r.Priority // discard the promotion priority, which is no longer needed
	}
}

// cleanUp schedules deletion of the history of r on n, after its stop and before any start.
func (cb *constraintBuilder) cleanUp(r *resource, n *node, isOptional bool) {
	if r.Failed || n.Unclean || !n.Online {
		return
	}
	cb.rscAction(r, ophistory.Delete, n, isOptional)
	flags := ordered
	if isOptional {
		flags = firstImpliesThen
	}
	cb.orderTasks(r, ophistory.Stop, r, ophistory.Delete, flags)
	cb.orderTasks(r, ophistory.Delete, r, ophistory.Start, flags)
}
