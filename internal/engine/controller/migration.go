package controller

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// A migrate_to operation runs on the source, but it makes the resource active on the target. Until migrate_from has
// run, the target's history still says that the resource is stopped, and only the source's history says otherwise.
// That evidence disappears when the source stops the resource, rejoins, is fenced or is cleaned up. The scheduler also
// ignores it if the source is lost and fencing is disabled. Every node therefore remembers the migrations that it has
// seen, and the DC probes the target of each one that was not finished.

// migration is a live migration that may have begun. source is a node ID, and target is a node name. key is the
// transition key of migrate_to.
type migration struct{ rsc, source, target, key string }

// migrationState tracks the probe of the target after the source of a migration has gone down.
type migrationState struct {
	// reprobed is true if the target's outdated history has been seen removed since the source went down. The history
	// of a node that is down does not change, so the target would otherwise be probed endlessly.
	reprobed bool
}

// migrationTarget returns the target's name if the latest operation in a resource's history is migrate_to. It returns
// "" for a remote connection resource, which does not move until migrate_from.
func migrationTarget(rsc *cib.Element, op *cib.RawEntry) string {
	if op.Task != ophistory.MigrateTo || op.ID != ophistory.OpKey(cib.ID(rsc), "last", 0) {
		return ""
	}
	agent := graph.Resource{Class: cib.AgentClass(rsc), Provider: cib.AgentProvider(rsc), Type: cib.AgentType(rsc)}
	if agent.RemoteConnection() {
		return ""
	}
	return op.MigrateTarget
}

// trackCommand remembers a migration that this DC orders. The source may be lost before it can write to the CIB.
func (c *Controller) trackCommand(a *graph.Action, key string) {
	if a.Operation == ophistory.MigrateTo && !a.Rsc.RemoteConnection() {
		c.migrations[migration{a.Rsc.ID, a.NodeID, destination(a), key}] = migrationState{}
	}
}

// trackMigrations remembers the migrations in the current CIB, and forgets those that need no probe. A migration must
// be remembered beyond its history entry, because that entry may be the only sign that the resource is active on the
// target.
func (c *Controller) trackMigrations() {
	for _, n := range c.snapshot.nodes {
		for _, m := range n.migrations {
			if _, known := c.migrations[m]; !known {
				c.migrations[m] = migrationState{}
			}
		}
	}
	for m, state := range c.migrations {
		isTargetKnown := c.staleTarget(m) == ""
		if isTargetKnown && c.hasEndedOnSource(m) {
			delete(c.migrations, m)
		} else {
			c.migrations[m] = migrationState{reprobed: c.isSourceDown(m) && (state.reprobed || isTargetKnown)}
		}
	}
}

// hasEndedOnSource reports whether migrate_to is no longer running, and the source's history no longer shows the
// migration to the scheduler.
func (c *Controller) hasEndedOnSource(m migration) bool {
	return c.hasLeftSource(m) && !c.isHiddenByCleanup(m)
}

// isSourceDown reports whether the CIB shows the source node as down.
func (c *Controller) isSourceDown(m migration) bool {
	return isRecordedDown(cib.NodeState(c.doc, m.source))
}

// hasLeftSource reports whether the source node's history shows the resource as neither active nor migrating.
func (c *Controller) hasLeftSource(m migration) bool {
	state := cib.NodeState(c.doc, m.source)
	if c.snapshot.node(m.source).history(m.rsc) != nil {
		return isStopped(state, m.rsc)
	}
	return !ophistory.RecordAwaited(state) // the record of a joining node may still have migrate_to
}

// staleTarget returns the ID of the target if its history says that the resource is stopped and does not show that the
// migration has reached it. Otherwise it returns "". The scheduler would trust that history, and could start a second
// copy.
func (c *Controller) staleTarget(m migration) string {
	for _, state := range cib.NodeStates(c.doc) {
		if cib.NodeName(state) == m.target && isStopped(state, m.rsc) && !ranMigrateFrom(state, m) {
			return cib.ID(state)
		}
	}
	return ""
}

// ranMigrateFrom reports whether the history in state has a migrate_from that was ordered with or after the migration.
// A failed migrate_from stays in the history after the resource has been stopped.
func ranMigrateFrom(state *cib.Element, m migration) bool {
	for _, h := range cib.Histories(state) {
		if cib.ID(h) != m.rsc {
			continue
		}
		for _, e := range cib.Operations(h) {
			op := cib.ReadRawEntry(e)
			order, isComparable := cib.CompareTransitions(op.TransitionKey, m.key)
			if op.Task == ophistory.MigrateFrom && isComparable && order >= 0 {
				return true
			}
		}
	}
	return false
}

// isStopped reports whether the history in a node_state, which may be nil, shows a resource as stopped.
func isStopped(state *cib.Element, rsc string) bool {
	showsStopped := func(h *cib.Element) bool { return cib.ID(h) == rsc && cib.Stopped(h) }
	return slices.ContainsFunc(cib.Histories(state), showsStopped)
}

// reprobeTargets aborts the current transition if a migration was left unfinished. It returns the operations that
// delete the resource's history on the target, which makes the scheduler probe it there before any start.
func (c *Controller) reprobeTargets(now time.Time) (ops []cib.Op) {
	for m, state := range c.migrations {
		target := c.staleTarget(m)
		if target == "" {
			continue
		}
		// Without fencing, a lost source keeps its history, but the scheduler ignores it.
		isAbandoned := !state.reprobed && c.isSourceDown(m) && !c.options(now).fencing
		if c.hasEndedOnSource(m) || isAbandoned {
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(target, m.rsc) + "/lrm_rsc_op"})
		}
	}
	if len(ops) > 0 {
		c.abortTransition("a live migration was not finished")
	}
	slices.SortFunc(ops, func(a, b cib.Op) int { return cmp.Compare(a.Path, b.Path) })
	return slices.CompactFunc(ops, func(a, b cib.Op) bool { return a.Path == b.Path })
}

// isHiddenByCleanup reports whether migrate_to may still be running although a cleanup has erased it from the source's
// history. A probe of the target would be too early.
func (c *Controller) isHiddenByCleanup(m migration) bool {
	return c.unreliableResults[m.key] && !c.isSourceDown(m) && c.snapshot.node(m.source).history(m.rsc) == nil
}

// isMigrationArriving reports whether migrate_to may be making a resource active on the named node.
func (c *Controller) isMigrationArriving(node string) bool {
	for m := range c.migrations {
		mayBeRunning := c.inFlight[m.key] != nil || c.isHiddenByCleanup(m)
		if m.target == node && mayBeRunning {
			return true
		}
	}
	return false
}
