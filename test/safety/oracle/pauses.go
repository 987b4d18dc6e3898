package oracle

import (
	"math"
	"time"
)

// No rule can stop a paused machine, so its peer can take over while the machine still has its resources. After the
// machine has resumed, they may run until:
//
//	Its clock kept running                    the release, within the guard time
//	Its clock stopped, and it hears its peer  the first exchange with that peer, and the guard time
//	Its clock stopped otherwise               the end of its lease, and the guard time
//
// A resource that is not released waits for the fencing. It may overlap only if the watchdog has stopped with the clock,
// and then until the reset.

// pauses holds what the pauses of a node since its boot permit.
type pauses struct {
	// isPaused is true from a Pause, which happened at pausedAt, until the Resume. stopsClock is from that Pause.
	isPaused, stopsClock bool
	pausedAt             time.Duration
	// releaseBy and resetBy are when the released resources and all other resources must have ended, or 0.
	releaseBy, resetBy time.Duration
}

func (p *pauses) add(e Event, c Cluster) {
	switch {
	case e.Kind == Pause:
		p.isPaused, p.stopsClock, p.pausedAt = true, e.StopsClock, e.At
	case e.Kind == Exchange:
		p.releaseBy = min(p.releaseBy, e.At+c.Guard)
		p.resetBy = min(p.resetBy, e.At+c.Guard+c.ResetTime)
	case p.stopsClock:
		length := e.At - p.pausedAt
		leaseEnd := e.At + min(length, e.LongestLease) // the lease is late by no more than the pause
		p.isPaused = false
		p.releaseBy = max(p.postpone(p.releaseBy, length), leaseEnd+c.Guard)
		p.resetBy = max(p.postpone(p.resetBy, length), leaseEnd+c.Guard+c.ResetTime)
	default:
		p.isPaused = false
		p.releaseBy = max(p.releaseBy, e.At+c.Guard)
	}
}

// postpone returns a deadline from an earlier pause, delayed by the length of the last one if it was still pending.
func (p *pauses) postpone(deadline, length time.Duration) time.Duration {
	if deadline < p.pausedAt {
		return deadline
	}
	return deadline + length
}

// deadline returns the time until which the pauses permit an overlap of a resource, or 0.
func (p *pauses) deadline(r Resource) time.Duration {
	switch {
	case p.isPaused && (r.IsReleased || p.stopsClock):
		return math.MaxInt64
	case r.IsReleased:
		return p.releaseBy
	}
	return p.resetBy
}

// isExplainedByPause reports whether a pause of either node permits an overlap now, and records until when it does.
func (o *overlaps) isExplainedByPause(s *state, pair [2]instance, now time.Duration) bool {
	name := pair[0].resource
	if due, ok := o.due[name]; ok && now > due {
		return false // a later pause does not excuse an overlap that is already overdue
	}
	r := s.resources[name]
	due := max(s.node(pair[0].node).pauses.deadline(r), s.node(pair[1].node).pauses.deadline(r))
	if due == 0 || now > due {
		return false
	}
	o.due[name] = due
	return true
}
