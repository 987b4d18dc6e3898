package fence

import (
	"cmp"
	"time"
)

// A node can promise to release some resources at the end of its lease. Its peers then start those resources one guard
// time after the lease has ended, without waiting for the watchdog. gpcsd performs the release. If gpcsd hangs or has died,
// the watchdog process keeps the promise by resetting the machine. The guard time is divided as follows:
//
//	1/8  until the watchdog process sees the end of the lease
//	4/8  for gpcsd to confirm the release
//	3/8  for the reset, scheduling delays and clock drift

// minReleaseTick keeps a very short tolerance from making the watchdog process spin.
const minReleaseTick = 2 * time.Millisecond

// ReleaseEvidence is the input of a ReleaseCheck. Times are measured since boot.
type ReleaseEvidence struct {
	// MustRelease is true while a promised resource may be active. gpcsd confirms the release by clearing it.
	MustRelease bool
	LeaseExpiry time.Duration
	// Guard is how long the peers wait after the end of the lease. It is 0 if it is not known yet.
	Guard time.Duration
}

// ReleaseCheck decides when a node that has not released its resources is reset. The zero value is ready for use. Its
// methods do not allocate.
type ReleaseCheck struct {
	// deadline is the time of the reset, or 0 while no release is due.
	deadline time.Duration
	// lastCall is the time of the latest call of IsOverdue, and sleep is the result of Sleep after that call.
	lastCall, sleep time.Duration
}

// IsOverdue reports whether the machine must be reset now.
//
// The wait counts from the first call that finds the release due, and starts again after a stall of the caller. A paused
// machine therefore gives gpcsd its full time after it has resumed.
func (c *ReleaseCheck) IsOverdue(now time.Duration, e ReleaseEvidence) bool {
	if e.Guard <= 0 {
		return false
	}
	tick := min(max(e.Guard/8, minReleaseTick), SelfFenceTick)
	hasStalled := now-c.lastCall > c.sleep+max(e.Guard/8, minReleaseTick)
	c.lastCall = now
	c.sleep = tick

	switch {
	case !e.MustRelease, now < e.LeaseExpiry:
		c.deadline = 0
		return false
	case c.deadline == 0, hasStalled:
		c.deadline = now + e.Guard/2
	}
	if now >= c.deadline {
		return true
	}
	c.sleep = min(tick, c.deadline-now)
	return false
}

// Sleep returns the time until the next call of IsOverdue. The maximum is SelfFenceTick.
func (c *ReleaseCheck) Sleep() time.Duration { return cmp.Or(c.sleep, SelfFenceTick) }
