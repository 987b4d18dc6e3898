package postgresql

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// This file keeps a node whose data has gone back in time, as after a restored snapshot, from replacing better data.

// ConfirmInterval is the time between two updates of Record.Confirmed while clients write.
const ConfirmInterval = 30 * time.Second

// Lowest returns the lowest end of the WAL with which a node may be promoted.
func (r Record) Lowest() wal.LSN {
	if r.Final != 0 {
		return max(r.Confirmed, r.Final+1)
	}
	return r.Confirmed
}

// Confirmable returns the value for Record.Confirmed once the WAL before inserted is on the disks that a failover relies
// on. inserted is the end of a record that the primary has written. A flushed position would not do, because it can lie
// within a record whose end no node ever stores.
func (r Record) Confirmable(inserted, flushed wal.LSN, senders []Sender, maxLoss Size) (position wal.LSN, isStored bool) {
	position = min(inserted, r.ConfirmLimit(flushed, maxLoss))
	return position, flushed >= inserted && (len(r.Standbys) == 0 || HasTakenOver(r.Standbys, senders, inserted))
}

// ConfirmLimit returns the highest value of Record.Confirmed that suits the parameters. maxLoss is 0 for no limit.
func (r Record) ConfirmLimit(flushed wal.LSN, maxLoss Size) wal.LSN {
	switch loss := wal.LSN(maxLoss.Bytes()); {
	case !r.Asynchronous:
		return flushed
	case loss == 0 || loss > flushed:
		return 0
	default:
		return flushed - loss
	}
}

// CheckRewind returns an error if a rewind to fork would undo commits that an earlier record has covered. That happens if
// the other nodes, together with their CIBs, were restored from snapshots.
func (r Record) CheckRewind(d Data, fork wal.LSN, earlier []Record) error {
	at := slices.IndexFunc(earlier, func(e Record) bool { return e.ID == r.ID && e.isOnTimeline(d) && fork < e.Lowest() })
	if at < 0 {
		return nil
	}
	return fmt.Errorf("this node has commits between %s and %s that the primary %s lacks, so its data is left unchanged",
		fork, earlier[at].Lowest(), r.Primary)
}

// CheckFork returns an error unless a promotion has begun the recorded timeline with all of the elected WAL.
func (r Record) CheckFork(history wal.History) error {
	if len(history) < 2 || history[len(history)-2] != r.Parent || history.Last().Begin < r.Timeline.Begin {
		return fmt.Errorf("PostgreSQL began timeline %d at %s, but had to replay timeline %d up to %s first",
			history.Last().ID, history.Last().Begin, r.Parent.ID, r.Timeline.Begin)
	}
	return nil
}
