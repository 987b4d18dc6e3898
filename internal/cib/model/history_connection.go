package model

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A move of a remote connection changes nothing until the target has connected. If the move does not finish, that says
// nothing about the remote node, so the connection does not count as failed. Pacemaker fences the remote node.

// movesConnection reports whether the rules of this file apply to the migrations in the history.
func (s *stateReader) movesConnection() bool {
	return s.rsc.IsRemoteConnection && (s.u.forExecution || s.node.recordedByGPCS())
}

// latestTakeover returns the migrate_from of a connection from source, if it is the latest operation on target.
func (s *stateReader) latestTakeover(source, target string) *cib.HistoryEntry {
	var latest *cib.HistoryEntry
	for _, h := range s.u.entries(s.rsc.NameInHistory(), target) {
		if h.IntervalMS == 0 && (latest == nil || newer(h, latest, true)) {
			latest = h
		}
	}
	if latest == nil || latest.Task != ophistory.MigrateFrom || cib.Value(latest.XML, "migrate_source") != source {
		return nil
	}
	return latest
}

// endConnectionMove sets the state of a connection on the source of a move that has not succeeded. from is the result of
// latestTakeover. It returns false if the move can continue.
func (s *stateReader) endConnectionMove(from *cib.HistoryEntry, canContinue bool) bool {
	isRecurring := func(h *cib.HistoryEntry) bool { return h.IntervalMS > 0 }
	switch {
	case slices.ContainsFunc(s.later, isRecurring): // the source has resumed its monitor
	case from != nil && from.ExecStatus != cib.ExecPending:
		// The target could not connect, so the source still has the connection. migrate_to has cancelled its monitor.
		for _, h := range s.u.entries(s.rsc.NameInHistory(), s.node.Name) {
			if isRecurring(h) {
				s.u.expiredEntries[h.XML] = true
			}
		}
	case canContinue:
		return false
	default:
		// The target may have displaced the source before it was lost. A start replaces any connection that is left.
		s.rsc.Role = RoleStopped
	}
	return true
}

// takeoverFailed handles a failed migrate_from of a connection. The target has no connection to stop. It may try again
// once the source is gone.
func (s *stateReader) takeoverFailed(h *cib.HistoryEntry) {
	s.rsc.Role = RoleStopped
	s.u.recordFailure(s.rsc, s.node, h)
	if source := s.u.nodeByName[cib.Value(h.XML, "migrate_source")]; source != nil && source.Online && !source.Unclean {
		s.u.banFrom(s.rsc, s.node)
	}
}
