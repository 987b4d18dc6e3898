package postgresql

import (
	"maps"
	"slices"
	"time"
)

// This file decides whether a primary's archive is failing. It looks only at the marks in archive_status, because
// pg_stat_archiver shows neither a command that hangs nor an archiver that crashes.

const (
	// ArchiveFailureTime is how long files may wait while the archiver completes none.
	ArchiveFailureTime = time.Minute
	// archiveRetryTime is when the archiver is told to try again. It pauses for a minute after three failures, so a
	// short outage would otherwise be reported after its end.
	archiveRetryTime = 45 * time.Second
)

// ArchiveWatch is a time during which the archiver has work, and completes none. The zero value means that it has no
// work.
type ArchiveWatch struct {
	Since time.Time
	// Oldest is the first file in the queue, and Newest is the last archived segment.
	Oldest, Newest string
	// HasRetried is true once the archiver must have been woken.
	HasRetried bool
}

// Next returns the watch after another listing of the primary's pg_wal. A file that the agent withdraws from the queue
// is not a success.
func (w ArchiveWatch) Next(s ArchiveState, now time.Time) ArchiveWatch {
	if len(s.Ready) == 0 {
		return ArchiveWatch{}
	}
	next := ArchiveWatch{
		Since:  now,
		Oldest: slices.Min(slices.Collect(maps.Keys(s.Ready))),
		Newest: ArchiveState{Done: s.Done}.NewestMarked(),
	}
	isOldestArchived := !s.Ready[w.Oldest] && (s.Done[w.Oldest] || !s.Files[w.Oldest])
	hasSucceeded := next.Newest > w.Newest || isOldestArchived
	if !w.Since.IsZero() && !w.Since.After(now) && !hasSucceeded {
		next.Since = w.Since
		next.HasRetried = now.Sub(w.Since) >= archiveRetryTime
	}
	return next
}

// IsFailing returns the value of Status.IsArchiveFailing.
func (w ArchiveWatch) IsFailing(now time.Time) bool {
	return !w.Since.IsZero() && now.Sub(w.Since) >= ArchiveFailureTime
}
