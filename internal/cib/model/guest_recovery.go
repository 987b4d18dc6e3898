package model

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// containerAwaitsRecovery reports whether ops, the history of a guest's connection, shows an unfinished recovery: the
// connection was stopped after a failure, but the container was not restarted. A successful stop normally clears a
// failure. If it did so here, the cluster would try to connect to a dead container until the start times out.
func (s *stateReader) containerAwaitsRecovery(ops []*cib.HistoryEntry) bool {
	conn, failure := s.rsc, s.lastFailure
	if failure == nil || !conn.IsRemoteConnection || conn.ContainedBy == nil {
		return false
	}
	if !conn.Managed || !conn.ContainedBy.Managed || !s.node.Online || s.node.Maintenance {
		return false
	}
	if conn.Role != RoleStopped || ops[len(ops)-1].Task != ophistory.Stop {
		return false
	}
	return s.u.onFailOf(conn, failure).response == onFailRestartContainer && s.u.activeSinceBefore(conn.ContainedBy, s.node, failure)
}

// activeSinceBefore reports whether r became active on n before event, an operation on the same node, and is still
// active. It compares both call IDs and times, because call IDs can be reset by a daemon restart and times have a
// resolution of one second.
func (u *unpacker) activeSinceBefore(r *Resource, n *Node, event *cib.HistoryEntry) bool {
	for _, e := range cib.Histories(n.State) {
		if cib.Value(e, "id") != r.ID {
			continue
		}
		for _, h := range slices.Backward(u.OldestFirst(e)) {
			if h.IntervalMS > 0 {
				continue
			}
			active := h.Task != ophistory.Stop && h.Task != ophistory.MigrateTo && h.ExecStatus == cib.ExecDone && h.ExitStatus == ophistory.RCOK
			return active && h.CallID < event.CallID && h.LastChange <= event.LastChange
		}
	}
	return false
}
