package recorder

import (
	"slices"
	"time"

	"gpcs/internal/history"
)

// silenceDue is queued when a record of a silence may be due.
type silenceDue struct{}

// recordSilences records the pending silences if they are due, and otherwise sets a timer for that time.
func (r *Recorder) recordSilences() {
	if r.silenceTimer != nil {
		r.silenceTimer.Stop()
	}
	rank, now := 0, time.Now()
	if r.view != nil && r.view.DC != r.opts.NodeID {
		rank = 1 + slices.Index(r.view.IDs(), r.opts.NodeID)
	}
	switch due, pending := r.silences.Due(rank); {
	case !pending:
	case due.After(now):
		r.silenceTimer = time.AfterFunc(due.Sub(now), func() { r.opts.Inbox.Put(silenceDue{}) })
	default:
		peers := r.peers()
		record := r.silences.Take(r.attribution(0).View, len(peers), now)
		r.logSilence(&record)
		r.store.Add(record)
		r.broadcast(record, peers)
	}
}

func (r *Recorder) logSilence(record *history.Record) {
	r.opts.Log.Warn("nodes were silent for less than the tolerance", "observer", record.Node, "nodes", record.SilentNodes,
		"silent", time.Duration(record.SilentMS)*time.Millisecond, "outages", record.Outages,
		"tolerance", time.Duration(record.ToleranceMS)*time.Millisecond)
}
