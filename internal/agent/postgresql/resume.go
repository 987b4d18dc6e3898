package postgresql

import (
	"slices"

	"gpcs/internal/agent/postgresql/wal"
)

// This file decides whether the last primary may continue its timeline after a clean shutdown. A promotion begins in
// recovery, and every start in recovery empties the unlogged tables.

// CanResume reports whether the candidate may start as the primary without a new timeline. Its server must have been shut
// down cleanly, with its last record at checkpoint.
//
// No node may have WAL after that record, because it would append the new WAL to its own. Either the record or the reports
// of all nodes must show that.
func (e Election) CanResume(verdict Verdict, checkpoint wal.LSN) bool {
	r, own := e.Record, e.report(e.Candidate)
	if verdict.Outcome != Allowed || r.Primary != e.Candidate || r.IsPending || !r.isOnTimeline(own) || own.End < r.Lowest() {
		return false
	}
	if best, _ := e.latest(func(Node) bool { return true }); best.End > own.End {
		return false
	}
	hasUnknownWAL := func(n Node) bool {
		d := e.report(n.Name)
		return !d.IsDatabase() && d.Kind != Empty
	}
	return r.Final == checkpoint || r.Final == 0 && !slices.ContainsFunc(e.Nodes, hasUnknownWAL)
}

// Continuing returns the record under which the primary of kept could resume, if r is the new record of a resource that was deleted
// and has come back. It has no synchronous set, because that server may have run outside the cluster. It never replaces the election
// of a first start, which compares all data.
func (r Record) Continuing(kept Record) Record {
	if r.HasPrimary() || kept.IsPending {
		return r
	}
	r.System, r.Port, r.Primary, r.Timeline, r.Parent, r.Confirmed = kept.System, kept.Port, kept.Primary, kept.Timeline, kept.Parent, kept.Lowest()
	return r
}

// Resumed returns the record to store before the primary starts again. The synchronous set still has every acknowledged commit.
func (r Record) Resumed() Record {
	r.Confirmed, r.Final = r.Lowest(), 0
	return r
}
