package sched

import "gpcs/internal/cib/ophistory"

// This file schedules live migrations, which replace a stop and a start.

func canMigrate(r *resource, now *node) bool {
	return r.AllowMigrate && r.Managed && !r.Failed && !r.StartPending && now != nil && !now.Unclean &&
		r.assignedTo != nil && !r.assignedTo.Unclean
}

// migrate creates the actions of a live migration: migrate_to on the source, migrate_from on the target, stop on the
// source, and a pseudo-action for the start.
func (ab *actionBuilder) migrate(r *resource, now *node) {
	start := ab.rscAction(r, ophistory.Start, r.assignedTo, true)
	stop := ab.rscAction(r, ophistory.Stop, now, true)
	key := r.key
	within := func(first, then string, flags orderFlags) {
		ab.order(ordering{first: r, firstKey: key(first), then: r, thenKey: key(then), flags: flags})
	}
	continued := r.PartialTarget != nil
	var to *action
	if !continued {
		to = ab.rscAction(r, ophistory.MigrateTo, now, start.is(optional))
	}
	from := ab.rscAction(r, ophistory.MigrateFrom, r.assignedTo, start.is(optional))
	start.set(migratable | pseudo)
	stop.set(migratable)
	from.set(migratable)
	if !continued {
		to.set(migratable)
		to.needs = start.needs
		within(ophistory.Monitor, ophistory.MigrateTo, ordered)
		within(ophistory.MigrateTo, ophistory.MigrateFrom, ordered|unmigratableThenBlocks)
		migrationMeta(to, now, r.assignedTo)
		if !r.IsRemoteConnection {
			to.meta.Set("record-pending", "true")
		}
	} else {
		from.needs = start.needs
		within(ophistory.Monitor, ophistory.MigrateFrom, ordered)
	}
	within(ophistory.MigrateFrom, ophistory.Stop, ordered|unmigratableThenBlocks)
	within(ophistory.MigrateFrom, ophistory.Start, ordered|firstElseThen|unmigratableThenBlocks)
	migrationMeta(from, now, r.assignedTo)
}

func migrationMeta(a *action, source, target *node) {
	a.meta.Set("migrate_source", source.Name)
	a.meta.Set("migrate_target", target.Name)
}

// orderMigration extends an ordering of starts or stops to the migration actions that may replace them.
func (as *actionSet) orderMigration(o *ordering) {
	a, b := o.first, o.then
	if a == nil || b == nil || o.flags&(ordered|firstImpliesThen|thenImpliesFirst) == 0 || !b.AllowMigrate ||
		b.Within(a.Resource) || a.Within(b.Resource) {
		return
	}
	firstTask, _, ok1 := splitKey(o.firstKey)
	thenTask, _, ok2 := splitKey(o.thenKey)
	if !ok1 || !ok2 {
		return
	}
	flags := ordered
	if a.AllowMigrate {
		flags |= ifFirstUnmigratable
	}
	switch {
	case as.nativeRules() && thenTask == ophistory.Stop && o.firstAct.leavesNodeOf(b):
		// The action uses the old connection, even if it is part of a live migration.
		as.addOrdering(ordering{first: a, firstAct: o.firstAct, firstKey: o.firstKey, then: b, thenKey: b.key(ophistory.MigrateTo),
			flags: ordered | guestAllowed})
	case thenTask == ophistory.Start && (firstTask == ophistory.Start || firstTask == ophistory.Promote):
		if a.AllowMigrate && firstTask == ophistory.Start {
			as.orderRaw(a, ophistory.MigrateFrom, b, ophistory.MigrateTo, ordered)
		}
		as.orderRaw(a, firstTask, b, ophistory.MigrateTo, flags)
	case thenTask == ophistory.Stop && (firstTask == ophistory.Stop || firstTask == ophistory.Demote):
		as.orderRaw(a, firstTask, b, ophistory.MigrateTo, flags)
		if b.PartialTarget != nil {
			as.orderRaw(a, firstTask, b, ophistory.MigrateFrom, flags)
		}
	}
}

func (as *actionSet) orderRaw(first *resource, firstTask string, then *resource, thenTask string, flags orderFlags) {
	as.addOrdering(ordering{first: first, firstKey: first.key(firstTask), then: then, thenKey: then.key(thenTask), flags: flags})
}
