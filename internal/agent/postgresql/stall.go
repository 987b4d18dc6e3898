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
