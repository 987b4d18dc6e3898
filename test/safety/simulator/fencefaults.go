package simulator

import (
	"fmt"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// fenceDeviceFault injects a fault into one fence device or into fencing as a whole.
func (w *world) fenceDeviceFault(h *host) {
	f := w.fences
	if f != nil && f.sbd != nil {
		w.diskFails(h)
		return
	}
	if f == nil || (w.conf.votes.TwoNode && w.opt.Fencing && w.opt.Seed%4 < 2) { // test fencing races with working devices
		return
	}
	d := w.between(2*token, 12*token)
	f.degradedUntil = max(f.degradedUntil, w.now+d+25*token)
	dev := f.devices[w.rnd.IntN(len(f.devices))]
	restore := func(what string, back func()) {
		w.logf("FAULT %s for %v", what, d)
		w.after(d, back)
	}
	switch w.rnd.IntN(7) {
	case 6:
		f.misleadDevices(h, d)
	case 5:
		if !h.power || f.inProgress(h) {
			return
		}
		w.logf("FAULT %s is switched off, and its BMC stays powered", h.name)
		h.chassis, h.stoppingUntil = false, w.now+w.between(0, 3*token)
		h.applyPower()
		w.after(d, func() { f.switchOnByHand(h) })
	case 0:
		dev.refuses = true
		restore(dev.id+" refuses", func() { dev.refuses = false })
	case 1:
		if dev.verifies() { // otherwise no status check could detect a false success
			dev.lies = true
			restore(dev.id+" lies", func() { dev.lies = false })
		}
	case 2:
		dev.slow = 12 * token
		restore(dev.id+" is slow", func() { dev.slow = 0 })
	case 3:
		f.dropReplies, dev.refuses = true, w.chance(2) // exposes code that treats a missing response as success
		restore("fencing responses are dropped", func() { f.dropReplies, dev.refuses = false, false })
	default:
		dev.unreachableFrom[h] = true
		restore(fmt.Sprintf("%s cannot be reached from %s", dev.id, h.name), func() { delete(dev.unreachableFrom, h) })
	}
}

// misleadDevices pauses a healthy machine while a device reports it as off: during a live migration, or while one of its
// two power feeds is off for the duration d.
func (f *fenceState) misleadDevices(h *host, d time.Duration) {
	w := f.w
	switch {
	case !h.power || f.inProgress(h):
		return
	case f.layout == twoHypervisors:
		w.logf("FAULT %s migrates to the other hypervisor", h.name)
		h.migrateTo(1 - h.hypervisor)
	case f.layout == feedsOnly && h.feeds[1]:
		w.logf("FAULT a power feed of %s is off for %v", h.name, d)
		h.feeds[0] = false
		w.after(d, func() { f.restorePower(f.devices[0], h) })
	}
	w.shortPause(h)
}

// migrateTo moves the machine to a hypervisor. If it has just been expelled because a device did not know it, it may arrive in
// time to be powered off by that device.
func (h *host) migrateTo(hypervisor int) {
	if hypervisor == h.hypervisor {
		return
	}
	h.hypervisor, h.hasMigrated = hypervisor, true
	if h.misreportedAt != 0 && h.w.now-h.misreportedAt < token {
		h.addCause(causeSilence)
	}
}

// noteExpulsion records the causes that arise if the administrator has vouched for a device that reports a migrated
// machine as off. The target may then be expelled, but not fenced. If it has quorum alone, it may fence the node that
// expelled it, as after any other split of two nodes.
func (f *fenceState) noteExpulsion(by, target *host) {
	if f.layout != twoHypervisors || !f.devices[0].vouched || !target.hasMigrated || !target.power {
		return
	}
	target.addCause(causeFailure)
	target.misreportedAt = f.w.now
	if len(f.w.hosts) == 2 {
		by.addCause(causeSilence)
	}
}

// switchOnByHand presses a machine's power button as soon as no node is fencing the machine.
func (f *fenceState) switchOnByHand(h *host) {
	if f.inProgress(h) {
		f.w.after(token, func() { f.switchOnByHand(h) })
		return
	}
	h.chassis = true
	h.applyPower()
}

// heal ends all faults of the fence devices.
func (f *fenceState) heal() {
	if f == nil {
		return
	}
	f.dropReplies = false
	f.sbd.heal()
	for _, h := range f.w.machines() {
		h.migrateTo(0)
	}
	for _, d := range f.devices {
		d.refuses, d.lies, d.slow = false, false, 0
		clear(d.unreachableFrom)
	}
	f.recordFault() // fencing that failed before may succeed now
}

// maybeCrashDuringFencing occasionally crashes or stalls the DC, or the node that runs the device, while a fencing
// operation is in progress.
func (f *fenceState) maybeCrashDuringFencing(dc *daemon, by *host) {
	w := f.w
	if !w.opt.Fencing || w.opt.Harmless || w.faultsEnded || !w.chance(5) {
		return
	}
	h, how := dc.h, w.rnd.IntN(3)
	if w.chance(3) {
		h = by
	}
	w.stats.Faults++
	w.stats.ByKind["while fencing"]++
	w.after(w.between(0, 1500*time.Millisecond), func() {
		if w.faultsEnded || !h.power {
			return
		}
		f.recordFault()
		f.degradedUntil = max(f.degradedUntil, w.now+25*token) // both nodes of a two-node cluster may end up off
		w.logf("FAULT %s dies during fencing", h.name)
		switch how {
		case 0:
			w.powerCycle(h)
		case 1:
			w.restart(h, w.between(0, 2*grace))
		default:
			h.stall(w.between(token, 4*token))
		}
	})
}

func (w *world) requestFencing(h *host) {
	if w.fences == nil {
		return
	}
	by := w.hosts[w.rnd.IntN(len(w.hosts))].d
	if by == nil {
		return
	}
	w.logf("FAULT the administrator requests the fencing of %s on %s", h.name, by.h.name)
	w.fences.degradedUntil = max(w.fences.degradedUntil, w.now+25*token)
	w.fences.requestedAt[h.name] = w.now
	h.addCause(causeFencing)
	by.runOrDefer(arrival, func() { by.engine.fencing.request(controller.FenceRequest{Target: h.name, Action: fence.Reboot}) })
}

// quorateDC returns a daemon that is the DC of an open, quorate view, or nil.
func (w *world) quorateDC() *daemon {
	for _, h := range w.hosts {
		if d := h.d; d != nil && d.core.Open() && d.core.View().DC == d.self.ID && d.core.View().Quorum.Quorate {
			return d
		}
	}
	return nil
}

// maybeConfirmManually is called after fencing has failed. It sometimes simulates an administrator who unplugs the
// target, if necessary, and confirms that it is off.
func (f *fenceState) maybeConfirmManually(target string) {
	w := f.w
	if !w.opt.Fencing || !w.chance(3) {
		return
	}
	h := w.hostNamed(target)
	w.after(w.between(2*token, 6*token), func() {
		dc := w.quorateDC()
		if dc == nil || w.faultsEnded || dc.core.View().Has(h.id) {
			return
		}
		w.logf("FAULT the administrator confirms that %s is off (on %s)", h.name, dc.h.name)
		f.recordFault()
		f.degradedUntil = max(f.degradedUntil, w.now+25*token)
		if h.power {
			h.setMains(false)
			w.after(w.between(2*token, 8*token), func() { h.setMains(true) })
		}
		w.stats.Confirmed++
		dc.runOrDefer(arrival, func() { dc.engine.fencing.request(controller.FenceRequest{Target: h.name, Confirm: true}) })
	})
}
