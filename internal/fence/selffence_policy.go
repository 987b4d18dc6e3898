package fence

import (
	"slices"
	"time"

	"gpcs/internal/fence/sbd"
)

// SelfFenceTick is the maximum interval at which SelfFence.Step must be called.
const SelfFenceTick = 50 * time.Millisecond

// MaxDisks is the maximum number of SBD disks of a node.
const MaxDisks = 3

// SelfFenceConfig holds the settings that stay constant while a watchdog is armed.
type SelfFenceConfig struct {
	// Timeouts.Watchdog is the watchdog's actual timeout. The other timeouts apply only with disks.
	sbd.Timeouts
	Disks int
	// DisksOnly is true if a node that loses its disks must reset itself even while it holds a lease
	// (SBD_PACEMAKER=no).
	DisksOnly bool
	// Preempt is true if the timeout action must run before the watchdog fires: either there
	// is no watchdog, or SBD_TIMEOUT_ACTION asks for something other than a reset.
	Preempt bool
}

// Evidence holds the facts that permit a node to keep running. Times are measured since boot, and 0 means never. Every
// reason to feed the watchdog carries a time, so it expires if the process that reports it hangs or dies.
type Evidence struct {
	// LeaseExpiry is the end of the membership lease. PriorExpiry is the latest time at which a lease from an earlier
	// run of cluster services can expire.
	LeaseExpiry, PriorExpiry time.Duration
	// Tolerance is the length of a lease.
	Tolerance time.Duration
	// TwoNode is true if the node holds a lease even without its peer. PeerSeen is the time at which the node sent the
	// last heartbeat that the peer acknowledged as a member.
	TwoNode  bool
	PeerSeen time.Duration
	// Idle is the last time at which the daemon reported that no resources are active on the node.
	Idle time.Duration
	// DiskRead holds, for each disk, the start time of the last successful read of the mailbox.
	DiskRead [MaxDisks]time.Duration
	// Ordered is true if a peer has told the node to fence itself.
	Ordered bool
}

// HeldLease reports whether the node has held a lease since cluster services started.
func (e *Evidence) HeldLease() bool { return e.LeaseExpiry > e.PriorExpiry }

// SelfFenceAction is the result of SelfFence.Step: what to do with the watchdog.
type SelfFenceAction int

// Results of SelfFence.Step.
const (
	Fed      SelfFenceAction = iota // the watchdog was fed recently enough
	Feed                            // feed the watchdog now
	Starve                          // do not feed
	Flush                           // do not feed, and write dirty pages: the reset is imminent
	ResetNow                        // run the timeout action
)

// SelfFence decides when a node feeds its watchdog and when it resets itself. The caller must preserve its fields
// across restarts of the process that calls Step.
type SelfFence struct {
	// MayRun is true if resources may be active on the node. Step sets it when the node first holds a membership lease.
	// The caller sets it earlier if the node can be fenced without ever holding a lease. Nothing clears it.
	MayRun bool
	// LastFeed is the time of the last Feed. Reopening the device does not change it.
	LastFeed time.Duration
}

// Step returns what to do at time now. It does not allocate.
func (s *SelfFence) Step(now time.Duration, c *SelfFenceConfig, e *Evidence) SelfFenceAction {
	s.MayRun = s.MayRun || e.HeldLease()
	unfed := now - s.LastFeed
	// remaining is how long feeding stays permitted. A node on which nothing can be active needs no evidence.
	remaining := c.Watchdog
	if needsEvidence := s.MayRun || e.Ordered; needsEvidence {
		// After a long stall, reset even if the evidence is fresh, because the peers may have recovered the resources.
		if unfed >= c.resetDelay() {
			return ResetNow
		}
		remaining = c.feedUntil(e) - now
	}
	if remaining <= 0 {
		if unfed >= c.flushDelay() {
			return Flush
		}
		return Starve
	}
	// A feed on the last permitted tick gives the node its whole watchdog timeout to get new evidence.
	isLastTick := remaining <= SelfFenceTick
	if unfed < c.feedInterval() && !isLastTick {
		return Fed
	}
	s.LastFeed = now
	return Feed
}

// flushDelay returns the time between the last feed and the flush of dirty pages. It leaves the flush a quarter of the
// watchdog timeout, or 1 s if that is less, before the earliest timeout action.
func (c *SelfFenceConfig) flushDelay() time.Duration {
	return c.Watchdog*9/10 - min(c.Watchdog/4, time.Second)
}

// feedInterval returns the time between two regular feeds.
func (c *SelfFenceConfig) feedInterval() time.Duration { return min(c.Watchdog/5, time.Second) }

// resetDelay returns the time between the last feed and the timeout action. Unless Preempt is set, the action is only a
// fallback for a watchdog that fails to fire.
func (c *SelfFenceConfig) resetDelay() time.Duration {
	if c.Preempt {
		return c.Watchdog * 9 / 10
	}
	return c.Watchdog * 21 / 20
}

// feedUntil returns the time until which the watchdog may be fed. Any one kind of evidence is enough, but none
// overrides a request to self-fence.
func (c *SelfFenceConfig) feedUntil(e *Evidence) time.Duration {
	if e.Ordered {
		return 0
	}
	until := c.leaseUntil(e)
	if e.Idle > 0 { // nothing is active that a reset would have to stop
		until = max(until, e.Idle+c.feedInterval())
	}
	if read := e.MajorityRead(c.Disks); read > 0 { // the node would see a message that tells it to reset
		until = max(until, read+c.MaxReadAge())
	}
	return until
}

// leaseUntil returns the time until which the membership lease allows the watchdog to be fed.
func (c *SelfFenceConfig) leaseUntil(e *Evidence) time.Duration {
	switch {
	case e.LeaseExpiry == 0: // the node has never held a lease
		return 0
	case c.Disks == 0:
		return e.LeaseExpiry
	case c.DisksOnly:
		return 0
	}
	acknowledged := e.LeaseExpiry - e.Tolerance
	if e.TwoNode { // the lease continues while the node is alone, and its peer may be fencing it
		acknowledged = min(acknowledged, e.PeerSeen)
	}
	// The node may have missed a message on the disks since it was last acknowledged. It must reset within
	// msgwait-timeout, regardless of the tolerance.
	return min(e.LeaseExpiry, acknowledged+c.FeedLimit())
}

// MajorityRead returns the latest time t such that a majority of the disks (see sbd.HasReadQuorum) were read at t or
// later. The node has seen every message that was delivered before t. The result is 0 if too few disks have been read.
func (e *Evidence) MajorityRead(disks int) time.Duration {
	read := e.DiskRead // a copy, which is sorted
	slices.Sort(read[:disks])
	for n := 1; n <= disks; n++ {
		if sbd.HasReadQuorum(n, disks) {
			return read[disks-n]
		}
	}
	return 0
}
