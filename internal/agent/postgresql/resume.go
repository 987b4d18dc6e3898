package postgresql

import "gpcs/internal/agent/postgresql/wal"

// This file decides whether the last primary may continue its timeline after a clean shutdown. A promotion begins in
// recovery, and every start in recovery empties the unlogged tables.

// CanResume reports whether the candidate may start as the primary without a new timeline. Its server must have been
// shut down cleanly, with its last record at checkpoint.
//
// No node may have WAL after that record, because it would append the new WAL to its own. Either the record or the
// reports of all nodes must show that.
func (e Election) CanResume(verdict Verdict, checkpoint wal.LSN) bool {
	if verdict.Outcome != Allowed {
		return false
	}
	r := e.Record
	if !r.HasPrimary() { // the first election has compared the WAL of all instances
		return true
	}
	own := e.report(e.Candidate)
	best, _ := e.mostWAL(anyNode)
	switch {
	case r.Primary != e.Candidate, r.IsPending, !r.isOnTimeline(own):
		return false // only the node that has begun a timeline may write to it
	case own.End < r.Lowest(), own.End < best.End:
		return false // the candidate's data has gone back in time
	}
	// The record shows that this shutdown was the last one. If it has another, the data is from a snapshot.
	isRecordedShutdown := r.Final == checkpoint
	// Without a recorded shutdown, the server may have run since the checkpoint, and any node may have that WAL.
	isShownByReports := r.Final == 0 && e.knowsAllWAL()
	return isRecordedShutdown || isShownByReports
}

// knowsAllWAL reports whether every node has reported the end of its WAL, or an empty directory. The synchronous set is
// not enough here: any standby can have WAL that was never acknowledged, and would append the resumed primary's to it.
func (e Election) knowsAllWAL() bool {
	for _, n := range e.Nodes {
		if d := e.report(n.Name); !d.IsDatabase() && d.Kind != Empty {
			return false
		}
	}
	return true
}

// FirstResumption returns the first record of a database whose first primary keeps its timeline. The candidate must
// have won the election of the first start, which shows that every other instance has a prefix of its WAL. Its server
// must have been shut down cleanly, with its last record at checkpoint.
//
// The synchronous set is empty, because the standbys may lack the commits from outside the cluster.
func (e Election) FirstResumption(checkpoint wal.LSN) Record {
	own := e.report(e.Candidate)
	r := e.Record
	r.System = own.System
	r.Primary = e.Candidate
	r.Timeline = own.Timeline
	r.Final = checkpoint
	return r.Resumed()
}

// Resumed returns the record to store before the primary starts again. The synchronous set still has every acknowledged
// commit. The position of the shutdown is no longer final, but it stays the lowest one.
func (r Record) Resumed() Record {
	r.Confirmed = r.Lowest()
	r.Final = 0
	return r
}
