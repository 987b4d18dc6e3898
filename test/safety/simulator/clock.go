package simulator

import (
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/test/safety/oracle"
)

// This file simulates a hypervisor that pauses a machine together with its clocks and its watchdog. The machine cannot
// notice such a pause. Its wall clock stays late too, until it boots.

// clock is the state of a host's clocks.
type clock struct {
	// lag is the total length of the earlier pauses since the boot in which the clock has stopped.
	lag time.Duration
	// isStopped is true during such a pause, which began at stoppedAt.
	isStopped bool
	stoppedAt time.Duration
	// waiting holds the timers that were due during that pause by the world's clock.
	waiting []func()
	// longestLease is how long the lease can continue after that pause. lateUntil is when it must have ended.
	longestLease, lateUntil time.Duration
	// wasAlone is true if the node was not in a view with a peer when its clock stopped.
	wasAlone bool
}

// The values of an argument that says whether a pause stops the clock.
const (
	runningClock = false
	stoppedClock = true
)

// now returns the host's monotonic clock.
func (h *host) now() time.Duration {
	if h.clock.isStopped {
		return h.clock.stoppedAt - h.clock.lag
	}
	return h.w.now - h.clock.lag
}

// wall returns the time that the host's daemon passes to its state machines.
func (h *host) wall() time.Time { return h.w.wall().Add(h.now() - h.w.now) }

// delayTimer reports whether the host's clock has yet to reach dueAt. If so, it calls retry when that may have changed.
func (h *host) delayTimer(dueAt time.Duration, retry func()) bool {
	switch {
	case h.clock.isStopped:
		h.clock.waiting = append(h.clock.waiting, retry)
	case h.now() < dueAt:
		h.w.after(dueAt-h.now(), retry)
	default:
		return false
	}
	return true
}

// afterOnClock calls do when d has passed on the host's clock, even if the host is stalled then.
func (h *host) afterOnClock(d time.Duration, do func()) {
	dueAt := h.now() + d
	var try func()
	try = func() {
		if !h.delayTimer(dueAt, try) {
			do()
		}
	}
	h.w.after(d, try)
}

// stopClock pauses a machine together with its clocks.
func (w *world) stopClock(s *step) {
	h, d := s.h, s.between("for", token/4, 4*w.conf.tolerance+8*token)
	if h.stalled || !h.power {
		return
	}
	w.logf("FAULT the clock of %s stops for %v", h.name, d)
	w.silence(d, w.silenceOf(h))
	h.stallWith(stoppedClock, d)
}

// beginPause tells the oracle of a pause in a layout that releases resources, and stops the clock if stopsClock is true.
func (h *host) beginPause(stopsClock bool) {
	w, c := h.w, &h.clock
	if !w.opt.Pair {
		return
	}
	w.report(oracle.Event{Kind: oracle.Pause, Node: h.name, StopsClock: stopsClock})
	if !stopsClock {
		return
	}
	c.isStopped, c.stoppedAt = true, w.now
	c.wasAlone = !h.hasMember(w.membersExcept(h)[0])
	c.longestLease = h.longestStaleLease()
}

// longestStaleLease returns for how long the node can renew its lease with a vote that has ended while its clock was stopped.
func (h *host) longestStaleLease() time.Duration {
	w := h.w
	tolerance, loneSilence := w.longestTolerance(), w.conf.device.timeout*6/5
	switch {
	case h.d == nil:
		return tolerance
	case w.qnetd.isOutdated || h.d.qdevice.isOutdated: // a new connection extends the vote, also once the node is alone
		return tolerance + max(tolerance, loneSilence)
	case h.clock.wasAlone, h.d.qdevice.deviceState.For > tolerance:
		return max(tolerance, loneSilence)
	}
	return tolerance
}

// endPause restarts the clock, and tells the oracle that the machine has resumed.
func (h *host) endPause() {
	w, c := h.w, &h.clock
	if !w.opt.Pair {
		return
	}
	w.report(oracle.Event{Kind: oracle.Resume, Node: h.name, LongestLease: c.longestLease})
	if !c.isStopped {
		return
	}
	length := w.now - c.stoppedAt
	c.isStopped = false
	c.lag += length
	c.lateUntil = max(c.lateUntil+length, w.now+c.longestLease)
	w.longestClockLag = max(w.longestClockLag, c.lag)
	for _, retry := range c.waiting {
		w.after(0, retry)
	}
	c.waiting = nil
}

// mayHaveLateLease reports whether a stopped clock can have made the node's lease outlast the waits of its peers.
func (h *host) mayHaveLateLease() bool { return h.clock.isStopped || h.w.now < h.clock.lateUntil }

// noteExchange tells the oracle if a node with a late lease gets a hello from a peer that has quorum without it.
func (d *daemon) noteExchange(m node.Message) {
	h := d.h
	if !h.mayHaveLateLease() || h.clock.wasAlone || m.View == nil {
		return
	}
	if hello := m.View; hello.Kind == membership.Hello && hello.Quorate && hello.Size == 1 {
		h.report(oracle.Exchange)
		d.mustRevoke = d.mustRevoke || h.holdsLease() && !d.judge.Lease().Terms().Revoked
	}
}

// checkRevoked checks that a node that has heard of its exclusion gives up its lease before it joins its peer. The peer
// would otherwise renew that lease, and the node would never release its resources.
func (d *daemon) checkRevoked(v *membership.View) {
	if d.mustRevoke && len(v.Members) > 1 {
		d.h.w.fail("%s joins %s with the lease that it had before it was excluded", d.h.name, v)
	}
}
