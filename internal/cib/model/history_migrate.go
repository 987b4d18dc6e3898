package model

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"slices"
)

// A live migration consists of migrate_to on the source, migrate_from on the target, and stop on the source. The
// history of either node may have been erased since.

// migratedTo updates the resource's state for a successful migrate_to.
func (s *stateReader) migratedTo(h *cib.HistoryEntry) {
	u, r := s.u, s.rsc
	source, target := cib.Value(h.XML, "migrate_source"), cib.Value(h.XML, "migrate_target")
	if source == "" || target == "" {
		return
	}
	id := r.NameInHistory()
	sourceNewer := u.nonMonitorAfter(id, source, h, true)
	from := u.findMigration(id, ophistory.MigrateFrom, target, source, false)
	if s.movesConnection() {
		from = s.latestTakeover(source, target)
	}
	if from != nil && sourceNewer {
		return
	}
	isHalfway := from == nil && s.isLatestStep(h, target)
	targetNewer := !isHalfway && u.newerAfterMigration(id, target, h, from)
	if sourceNewer && targetNewer {
		return
	}
	if from != nil && from.ExitStatus == ophistory.RCOK && from.ExecStatus == cib.ExecDone {
		r.DanglingMigrations, r.Role = slices.Insert(r.DanglingMigrations, 0, s.node), RoleStopped
		return
	}
	r.Role = RoleStarted
	node := u.nodeByName[target]
	onTarget := !targetNewer && node != nil && node.Online
	switch {
	case s.movesConnection() && s.endConnectionMove(from, onTarget && !u.unknownOn(id, target)):
	case from != nil && from.ExecStatus != cib.ExecPending:
		if onTarget {
			u.setRunning(r, node, true)
			return
		}
		r.failMigration()
	case !isHalfway && node != nil && node.Online && u.unknownOn(id, target):
		// The history on the target was cleaned up, so a probe will determine the state.
	case onTarget:
		u.setRunning(r, node, false)
		if src := u.nodeByName[source]; src != nil && src.Online {
			r.PartialSource, r.PartialTarget, r.MigrationSource = src, node, src
		}
	case !sourceNewer:
		r.failMigration()
	}
}

// isLatestStep reports whether nothing has followed the migrate_to h, except for a probe on the target. A restart of gpcsd
// on all nodes causes such a probe. It cannot show that the resource has not reached the target, because some agents
// report the resource as running only after migrate_from. Pacemaker lets the probe decide, and repeats migrate_to.
func (s *stateReader) isLatestStep(h *cib.HistoryEntry, target string) bool {
	u, id := s.u, s.rsc.NameInHistory()
	isRecordedByGPCS := u.forExecution || s.node.recordedByGPCS()
	if !isRecordedByGPCS || !s.node.Online || s.rsc.IsRemoteConnection {
		return false
	}
	hasMonitorFollowed := slices.ContainsFunc(s.later, func(e *cib.HistoryEntry) bool { return e.Task == ophistory.Monitor })
	hasActionFollowed := u.nonMonitorAfter(id, s.node.Name, h, true) || u.nonMonitorAfter(id, target, h, false)
	return !hasMonitorFollowed && !hasActionFollowed
}

// failMigration marks a resource whose migration failed, so that it is recovered instead of migrated.
func (r *Resource) failMigration() {
	r.Failed, r.StopIfFailed, r.AllowMigrate = true, true, false
}

// migrationFailed updates the resource's state for a failed migrate_to or migrate_from. The resource may be active on
// both nodes.
func (s *stateReader) migrationFailed(h *cib.HistoryEntry) {
	u, r, id := s.u, s.rsc, s.rsc.NameInHistory()
	source, target := cib.Value(h.XML, "migrate_source"), cib.Value(h.XML, "migrate_target")
	if source == "" || target == "" {
		return
	}
	r.Role = RoleStarted
	if h.Task == ophistory.MigrateFrom {
		to := u.findMigration(id, ophistory.MigrateTo, source, target, true)
		if n := u.nodeByName[source]; n != nil && n.Online && !u.unknownOn(id, source) &&
			!u.newerAfterMigration(id, source, to, h) && !u.recoveredAfter(id, source, h) {
			u.setRunning(r, n, true)
			r.MigrationSource = n
		}
		return
	}
	from := u.findMigration(id, ophistory.MigrateFrom, target, source, true)
	switch {
	case from == nil && s.isLatestStep(h, target),
		!u.unknownOn(id, target) && !u.newerAfterMigration(id, target, h, from):
		if n := u.nodeByName[target]; n != nil && n.Online {
			u.setRunning(r, n, false)
		}
	case !u.nonMonitorAfter(id, source, h, true):
		r.DanglingMigrations = slices.Insert(r.DanglingMigrations, 0, s.node)
	}
}

// entries returns the history entries of the resource with the given ID on the named node.
func (c *Cluster) entries(id, node string) []*cib.HistoryEntry {
	n := c.nodeByName[node]
	if n == nil || n.State == nil {
		return nil
	}
	var out []*cib.HistoryEntry
	for _, e := range cib.Histories(n.State) {
		if cib.ID(e) != id {
			continue
		}
		for _, op := range cib.Operations(e) {
			out = append(out, cib.ReadEntry(op))
		}
		break
	}
	return out
}

// findMigration returns the migrate_to or migrate_from entry on node whose other end is peer, or nil.
func (u *unpacker) findMigration(id, task, node, peer string, successful bool) *cib.HistoryEntry {
	other := "migrate_source"
	if task == ophistory.MigrateTo {
		other = "migrate_target"
	}
	for _, h := range u.entries(id, node) {
		if h.Task == task && h.XML.SelectAttrValue(other, "") == peer &&
			(!successful || h.ExitStatus == ophistory.RCOK && h.ExecStatus == cib.ExecDone) {
			return h
		}
	}
	return nil
}

// nonMonitorAfter reports whether the history on node has a start, stop, promote, demote or migration newer than h.
func (u *unpacker) nonMonitorAfter(id, node string, h *cib.HistoryEntry, sameNode bool) bool {
	for _, e := range u.entries(id, node) {
		switch e.Task {
		case ophistory.Start, ophistory.Stop, ophistory.Promote, ophistory.Demote, ophistory.MigrateTo, ophistory.MigrateFrom:
			if newer(e, h, sameNode) {
				return true
			}
		}
	}
	return false
}

// recoveredAfter reports whether the history on node has a successful start or stop that the DC ordered after h.
// Timestamps cannot show that if both ran within one second, or if the nodes' clocks differ.
func (u *unpacker) recoveredAfter(id, node string, h *cib.HistoryEntry) bool {
	return slices.ContainsFunc(u.entries(id, node), func(e *cib.HistoryEntry) bool {
		order, ok := cib.CompareTransitions(e.TransitionKey, h.TransitionKey)
		return ok && order > 0 && (e.Task == ophistory.Start || e.Task == ophistory.Stop) &&
			e.ExitStatus == ophistory.RCOK && e.ExecStatus == cib.ExecDone
	})
}

// newerAfterMigration reports whether the history on node records a state that is newer than the given migration.
func (u *unpacker) newerAfterMigration(id, node string, to, from *cib.HistoryEntry) bool {
	ref, same := to, false
	if from != nil {
		ref = from
	}
	if ref == nil {
		return false
	}
	if node == cib.Value(ref.XML, "migrate_target") {
		same = from != nil
	} else if to != nil {
		ref, same = to, true
	}
	if u.nonMonitorAfter(id, node, ref, same) {
		return true
	}
	return slices.ContainsFunc(u.entries(id, node), func(e *cib.HistoryEntry) bool {
		return e.Task == ophistory.Monitor && e.ExitStatus == ophistory.RCNotRunning && newer(e, ref, same)
	})
}

// newer reports whether e is newer than h. Call IDs are compared only within one node.
func newer(e, h *cib.HistoryEntry, sameNode bool) bool { return compareAge(e, h, sameNode) > 0 }

// unknownOn reports whether the history on node has no completed operation of the resource.
func (u *unpacker) unknownOn(id, node string) bool {
	return !slices.ContainsFunc(u.entries(id, node), func(h *cib.HistoryEntry) bool {
		return h.ExitStatus >= 0 && h.ExitStatus != ophistory.RCUnknown
	})
}
