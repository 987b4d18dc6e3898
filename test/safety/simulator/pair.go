package simulator

import (
	"time"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/test/safety/oracle"
)

// takesOverAtLease applies the layout option "takeover". A pair has takeover=lease by default, and so has every third other
// cluster that can get an exclusive vote.
func (w *world) takesOverAtLease() bool {
	switch {
	case w.opt.Pair:
		return w.settings.choice("takeover", 0, "lease", "fencing") == 0
	case w.qnetd != nil:
		drawn := 0
		if w.opt.Seed%3 == 2 && len(w.conf.nodes) == 2 && !w.qnetd.upstream && w.conf.device.algorithm == wire.FFSplit {
			drawn = 1
		}
		return w.settings.choice("takeover", drawn, "fencing", "lease") == 1
	}
	return false
}

// checkStoredLeases runs when d opens a view that depends on the quorum device. No absent node's lease file may outlast the
// end that d assumes, whether or not that node's daemon is running.
func (w *world) checkStoredLeases(d *daemon) {
	v := d.core.View()
	if !v.Quorum.Device || v.Quorum.Majority || d.h.mayHaveLateLease() {
		return
	}
	for _, h := range w.membersExcept(d.h) {
		if v.Has(h.id) || !h.holdsLease() || h.mayHaveLateLease() {
			continue
		}
		left, assumed := h.leaseExpiry-h.now(), d.core.Status().Absent[h.id].LeaseEnd.Sub(d.h.wall())
		if left > assumed {
			w.fail("the lease file of %s has %v left, but the DC of %s assumes %v", h.name, left, v, assumed)
		}
	}
}

// votesExclusively reports whether the survivor of a pair gets an exclusive vote, and uses it.
func (w *world) votesExclusively() bool {
	isCurrent := !w.qnetd.upstream && !w.qnetd.isOutdated && !w.hosts[0].isOutdated && !w.hosts[1].isOutdated
	return isCurrent && w.conf.device.algorithm == wire.FFSplit && w.plan.takesOverAtLease
}

// checkTakeoverTime cuts the power of the node with the virtual IP twice. Its peer must have the address after one tolerance
// and the guard time. The survivor becomes the DC, so the second loss is always that of the DC.
func (w *world) checkTakeoverTime() {
	// The survivor forms two views, and runs its heuristics. Each takes a few ticks.
	const protocolTime = 150*time.Millisecond + token/4
	if !w.votesExclusively() {
		return
	}
	for range 2 {
		w.runUntil(w.now+w.between(w.conf.tolerance, 2*w.conf.tolerance), nil) // a new daemon waits for its predecessor's grants
		if w.violation != nil {
			return
		}
		lost := w.hostOf("vip")
		survivor, limit := w.membersExcept(lost)[0], w.conf.tolerance+lease.Guard(w.conf.tolerance)+protocolTime
		if w.conf.device.heuristics == 0 {
			limit -= token / 4
		}
		w.logf("FAULT %s loses power", lost.name)
		w.fault(oracle.Loss, untilRest, w.lossOf(lost))
		lost.setMains(false)
		start := w.now
		if !w.runUntil(start+limit, func() bool { return survivor.machine.active["vip"] }) {
			w.fail("%v after %s lost power, %s has not taken over", limit, lost.name, survivor.name)
		}
		w.stats.MaxTakeoverTime = max(w.stats.MaxTakeoverTime, w.now-start)
		w.runUntil(w.now+3*w.fences.sbd.Watchdog, nil)
		lost.setMains(true)
		w.awaitRest()
	}
}

// isReleased reports whether the peer may start a resource at the end of a node's lease, before its fencing.
func (w *world) isReleased(rsc string) bool {
	return w.opt.Pair && w.plan.takesOverAtLease && (w.plan.isVirtualIP[rsc] || rsc == site)
}
