package postgresql

import (
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// minStall is how long the standbys must confirm nothing before the primary reports it.
const minStall = 3 * time.Second

// Stall is a time during which the primary has WAL that no synchronous standby confirms, so that all commits wait. If
// packets are dropped silently, the standbys still count as streaming for much longer. The zero value means that
// nothing waits.
type Stall struct {
	Confirmed wal.LSN   // the highest position that a standby has confirmed
	Since     time.Time // when that position was first seen to be behind the primary's
}

// Next returns the stall after another reading of a primary whose commits need a standby.
func (s Stall) Next(flushed wal.LSN, senders []Sender, now time.Time) Stall {
	confirmed := s.Confirmed // a standby that disconnects does not begin a new stall
	for _, sender := range senders {
		if sender.Counts {
			confirmed = max(confirmed, sender.Flushed)
		}
	}
	switch {
	case confirmed >= flushed:
		return Stall{}
	case s.Since.IsZero(), s.Since.After(now), confirmed > s.Confirmed:
		return Stall{confirmed, now}
	}
	return s
}

// ReportedSinceMS returns the value of Status.StalledSinceMS.
func (s Stall) ReportedSinceMS(now time.Time) int64 {
	if s.Since.IsZero() || now.Sub(s.Since) < minStall {
		return 0
	}
	return s.Since.UnixMilli()
}

// WALStall is a time during which the primary tries to write WAL, and flushes none. The zero value means that it makes
// progress, or has nothing to write.
type WALStall struct {
	Flushed wal.LSN
	Since   time.Time // when a process was first seen to wait at that position
}

// Next returns the stall after another reading. The positions alone do not show a stall, because the WAL of an open
// transaction can stay in memory for a long time.
func (s WALStall) Next(flushed, inserted wal.LSN, isWriting bool, now time.Time) WALStall {
	switch {
	case !isWriting, inserted <= flushed:
		return WALStall{}
	case s.Since.IsZero(), s.Since.After(now), flushed != s.Flushed:
		return WALStall{flushed, now}
	}
	return s
}

// ReportedSinceMS returns the value of Status.WALStalledSinceMS.
func (s WALStall) ReportedSinceMS(now time.Time) int64 {
	return Stall{Since: s.Since}.ReportedSinceMS(now)
}

// HasWALFailed reports whether a primary is to be recovered for its stall. A backup can freeze a file system for a while,
// so the stall must outlast the monitor's timeout. A restart on the same disk would not help.
func (c Cluster) HasWALFailed(s WALStall, monitorTimeout time.Duration, now time.Time) bool {
	return !s.Since.IsZero() && now.Sub(s.Since) > monitorTimeout && c.hasSuccessor()
}
