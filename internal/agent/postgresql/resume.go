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
	if !r.HasPrimary() { // the first election has compared the WAL of all instances
		return verdict.Outcome == Allowed
	}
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

// FirstResumption returns the first record of a database whose first primary keeps its timeline. The candidate must
// have won the election of the first start, which shows that every other instance has a prefix of its WAL. Its server
// must have been shut down cleanly, with its last record at checkpoint.
//
// The synchronous set is empty, because the standbys may lack the commits from outside the cluster.
func (e Election) FirstResumption(checkpoint wal.LSN) Record {
	own, r := e.report(e.Candidate), e.Record
	r.System = own.System
	r.Primary = e.Candidate
	r.Timeline = own.Timeline
	r.Final = checkpoint
	return r.Resumed()
}

// Resumed returns the record to store before the primary starts again. The synchronous set still has every acknowledged commit.
func (r Record) Resumed() Record {
	r.Confirmed, r.Final = r.Lowest(), 0
	return r
}
