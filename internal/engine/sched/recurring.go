package sched

import (
	"strconv"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// This file schedules and cancels recurring operations.

type recurringOp struct {
	task     string
	key      string
	interval int64
	role     model.Role
}

// recurring creates the recurring operations of r for its assigned node and next role.
func (ab *actionBuilder) recurring(r *resource) {
	if r.Blocked || r.Maintenance && !ab.keepsMonitorInMaintenance(r) {
		return
	}
	n := r.assignedTo
	var start *action
	switch {
	case n == nil, n.Maintenance && !ab.keepsMonitorInMaintenance(r):
	case r.NextRole != model.RoleStopped || !r.Managed:
		start = ab.rscAction(r, ophistory.Start, n, true)
	}
	for _, c := range ab.Ops(r.Resource) {
		op, ok := ab.recurringOp(r, c)
		if !ok {
			continue
		}
		if start != nil && op.role != model.RoleStopped {
			ab.recurWhereActive(r, start, n, op)
		}
		if op.role == model.RoleStopped {
			ab.recurWhereStopped(r, n, op)
		}
	}
}

// keepsMonitorInMaintenance reports whether r is exempt from the rule that maintenance mode ends all monitors. Pacemaker has no
// such exemption, and no agent that needs it.
func (ws *workspace) keepsMonitorInMaintenance(r *resource) bool {
	return r.Role == model.RolePromoted && r.Has(trait.TendsInMaintenance) && ws.nativeRules()
}

// recurringOp converts a configured operation. It returns false if the operation is not recurring, is disabled, or is
// configured twice with the same name and interval.
func (ab *actionBuilder) recurringOp(r *resource, c model.ConfiguredOp) (recurringOp, bool) {
	if c.IntervalMS == 0 || !c.Enabled {
		return recurringOp{}, false
	}
	switch c.Name {
	case ophistory.Start, ophistory.Stop, ophistory.Promote, ophistory.Demote, ophistory.Notify, ophistory.MigrateTo, ophistory.MigrateFrom:
		return recurringOp{}, false
	}
	same := 0
	for _, o := range ab.Ops(r.Resource) {
		if o.Name == c.Name && o.IntervalMS == c.IntervalMS {
			same++
		}
	}
	return recurringOp{task: c.Name, key: ophistory.OpKey(r.ID, c.Name, c.IntervalMS), interval: c.IntervalMS,
		role: c.Role()}, same == 1
}

func (ab *actionBuilder) recurWhereActive(r *resource, start *action, n *node, op recurringOp) {
	a := r.find(op.key, "", n)
	isOptional := a != nil && start.is(optional) && !a.resend
	role := op.role
	if role == model.RoleUnknown && r.NextRole == model.RolePromoted || role != model.RoleUnknown && role != r.NextRole {
		if isOptional {
			ab.cancelForRole(r, n, op)
		}
		return
	}
	mon := ab.ensureAction(r, op.key, op.task, n, isOptional)
	if !start.is(runnable) || !n.Online || n.Unclean {
		mon.clear(runnable)
	}
	if r.NextRole == model.RolePromoted {
		mon.expect(ophistory.RCPromoted)
	}
	if !r.Managed {
		return
	}
	flags := firstImpliesThen | unrunnableFirstBlocks
	ab.order(ordering{first: r, firstKey: r.key(ophistory.Start), then: r, thenAct: mon, flags: flags})
	ab.order(ordering{first: r, firstKey: r.key(ophistory.ReloadAgent), then: r, thenAct: mon, flags: flags})
	switch {
	case r.NextRole == model.RolePromoted:
		ab.order(ordering{first: r, firstKey: r.key(ophistory.Promote), then: r, thenAct: mon, flags: ordered | unrunnableFirstBlocks})
	case r.Role == model.RolePromoted:
		ab.order(ordering{first: r, firstKey: r.key(ophistory.Demote), then: r, thenAct: mon, flags: ordered | unrunnableFirstBlocks})
	}
}

// expect sets the expected exit status of the action.
func (a *action) expect(status int) { a.meta.Set("op_target_rc", strconv.Itoa(status)) }

// cancelForRole cancels a recurring operation for a role that the resource is leaving.
func (ab *actionBuilder) cancelForRole(r *resource, n *node, op recurringOp) {
	c := ab.cancel(r, op.task, op.interval, n)
	after := ""
	switch {
	case r.Role == model.RolePromoted:
		after = ophistory.Demote
	case r.Role >= model.RoleStarted && r.NextRole == model.RolePromoted:
		after = ophistory.Promote
	case r.Role >= model.RoleStarted && r.NextRole == model.RoleStopped:
		after = ophistory.Stop
	}
	if after != "" {
		ab.order(ordering{firstAct: c, first: r, then: r, thenKey: r.key(after), flags: unrunnableFirstBlocks})
	}
}

func (as *actionSet) cancel(r *resource, task string, interval int64, n *node) *action {
	a := as.ensureAction(r, ophistory.OpKey(r.ID, task, interval), ophistory.Cancel, n, false)
	a.task = ophistory.Cancel
	a.rsc.actionChanged()
	a.meta.Set("operation", task)
	a.meta.Set("interval", strconv.FormatInt(interval, 10))
	return a
}

// cancelIfRunning cancels a monitor for the Stopped role before the resource starts on n.
func (ab *actionBuilder) cancelIfRunning(r *resource, n *node, op recurringOp) {
	if r.find(op.key, "", n) == nil {
		return
	}
	c := ab.cancel(r, op.task, op.interval, n)
	if r.NextRole == model.RoleStarted || r.NextRole == model.RoleUnpromoted {
		ab.order(ordering{firstAct: c, first: r, then: r, thenKey: r.key(ophistory.Start), flags: unrunnableFirstBlocks})
	}
}

// orderAfterStops orders a monitor for the Stopped role after the stops of r on n. A required stop also restarts the
// monitor.
func (ab *actionBuilder) orderAfterStops(r *resource, n *node, mon *action) {
	for _, stop := range r.findAll(r.key(ophistory.Stop), n) {
		if stop.node != n {
			continue
		}
		if !r.Managed && !stop.is(optional) {
			mon.set(optional)
		}
		if !stop.is(runnable) {
			mon.clear(runnable)
		}
		if r.Managed {
			ab.order(ordering{firstAct: stop, then: r, thenAct: mon, flags: firstImpliesThen | unrunnableFirstBlocks})
		}
	}
}

// recurWhereStopped schedules a monitor for the Stopped role on each node where r must not run. The monitor detects if
// r is started outside the cluster's control.
func (ab *actionBuilder) recurWhereStopped(r *resource, active *node, op recurringOp) {
	if !r.Unique {
		return
	}
	for _, n := range ab.Nodes {
		if n == active {
			ab.cancelIfRunning(r, n, op)
			continue
		}
		mon := ab.ensureAction(r, op.key, op.task, n, r.find(op.key, "", n) != nil)
		mon.expect(ophistory.RCNotRunning)
		if r.Managed {
			for _, a := range r.findAll(r.key(ophistory.Monitor), n) {
				ab.link(a, mon, unrunnableFirstBlocks)
			}
		}
		ab.orderAfterStops(r, n, mon)
		if !n.Online || n.Unclean {
			mon.clear(runnable)
		}
	}
}
