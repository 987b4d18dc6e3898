package postgresql

import (
	"fmt"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// This file keeps a node whose data has gone back in time, as after a restored snapshot, from replacing better data.

// ConfirmInterval is the time between two updates of Record.Confirmed while clients write.
const ConfirmInterval = 30 * time.Second

// Lowest returns the lowest end of the WAL with which a node may be promoted.
func (r Record) Lowest() wal.LSN {
	if r.Final != 0 {
		// Final is the start of the last WAL record, so only a node that ends after it has that record.
		return max(r.Confirmed, r.Final+1)
	}
	return r.Confirmed
}

// Confirmable returns a value for Record.Confirmed, which may be recorded if isStored is true. The WAL before inserted
// is then on the disks that a failover relies on. If it were recorded earlier and the primary crashed, the election
// could refuse all remaining nodes.
//
// inserted is the end of a WAL record that the primary has written. A flushed position would not do, because it can lie
// within a WAL record whose end no node ever stores.
func (r Record) Confirmable(inserted, flushed wal.LSN, senders []Sender,
	maxLoss Size) (position wal.LSN, isStored bool) {
	isOnPrimary := flushed >= inserted
	isOnSyncSet := len(r.Standbys) == 0 || HasTakenOver(r.Standbys, senders, inserted)
	return min(inserted, r.ConfirmLimit(flushed, maxLoss)), isOnPrimary && isOnSyncSet
}

// ConfirmLimit returns the highest value of Record.Confirmed that suits the parameters. With asynchronous replication,
// a higher one would refuse a standby whose loss the administrator has accepted. maxLoss is 0 for no limit.
func (r Record) ConfirmLimit(flushed wal.LSN, maxLoss Size) wal.LSN {
	if !r.Asynchronous {
		return flushed
	}
	loss := wal.LSN(maxLoss.Bytes())
	if loss == 0 || loss > flushed { // all WAL may be lost
		return 0
	}
	return flushed - loss
}

// CheckRewind returns an error if a rewind to fork would undo commits that an earlier record has covered. That happens
// if the other nodes, together with their CIBs, were restored from snapshots. earlier has the last records that this
// node has seen of earlier timelines.
func (r Record) CheckRewind(d Data, fork wal.LSN, earlier []Record) error {
	for _, e := range earlier {
		appliesToData := e.ID == r.ID && e.isOnTimeline(d)
		if appliesToData && fork < e.Lowest() {
			return fmt.Errorf("this node has commits between %s and %s that the primary %s lacks, "+
				"so its data is left unchanged", fork, e.Lowest(), r.Primary)
		}
	}
	return nil
}

// CheckFork returns an error unless a promotion has begun the recorded timeline with all of the elected WAL. history is
// that of the promoted server. A server whose replay has ended early forks before commits that it has received.
func (r Record) CheckFork(history wal.History) error {
	begun := history.Last()
	hasRecordedParent := len(history) >= 2 && history[len(history)-2] == r.Parent
	if !hasRecordedParent || begun.Begin < r.Timeline.Begin {
		return fmt.Errorf("PostgreSQL began timeline %d at %s, but had to replay timeline %d up to %s first",
			begun.ID, begun.Begin, r.Parent.ID, r.Timeline.Begin)
	}
	return nil
}
