package simulator

import (
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
	"gpcs/test/safety/oracle"
)

// fenceDeviceFault injects a fault into one fence device or into fencing as a whole.
func (w *world) fenceDeviceFault(s *step) {
	f, h, d := w.fences, s.h, s.between("for", 2*token, 12*token)
	var ids []string
	for _, dev := range f.devices {
		ids = append(ids, dev.id)
	}
	dev, fault := f.device(s.oneOf("device", ids...)), s.oneOf("fault", "refuses", "lies", "slow", "no-reply", "refuses-silently", "unreachable")
	w.logf("FAULT %s for %v: %s", dev.id, d, fault)
	w.impairDevices(d)
	switch fault {
	case "refuses":
		dev.refuses = true
		w.unlessHealed(d, func() { dev.refuses = false })
	case "lies":
		dev.lies = dev.verifies() // otherwise no status check could detect a false success
		w.unlessHealed(d, func() { dev.lies = false })
	case "slow":
		dev.slow = 12 * token
		w.unlessHealed(d, func() { dev.slow = 0 })
	case "unreachable":
		dev.unreachableFrom[h] = true
		w.unlessHealed(d, func() { delete(dev.unreachableFrom, h) })
	default: // exposes code that treats a missing response as success
		f.dropReplies, dev.refuses = true, fault == "refuses-silently"
		w.unlessHealed(d, func() { f.dropReplies, dev.refuses = false, false })
	}
}

// switchOff switches a machine off. Its BMC stays powered.
func (w *world) switchOff(s *step) {
	h, d := s.h, s.between("for", 2*token, 12*token)
	if !h.power || w.fences.inProgress(h) {
		return
	}
	w.fault(oracle.Loss, d, w.lossOf(h))
	h.chassis, h.stoppingUntil = false, w.now+w.between(0, 3*token)
	h.applyPower()
	w.after(d, func() { w.fences.switchOnByHand(h) })
}

// misleadDevices pauses a healthy machine while a device reports it as off: during a live migration, or while one of its
// two power feeds is off.
func (w *world) misleadDevices(s *step) {
	f, h, d := w.fences, s.h, s.between("for", w.longestHarmless("pause")/3, w.longestHarmless("pause"))
	switch {
	case !h.power || f.inProgress(h):
		return
	case f.layout == twoHypervisors:
		w.logf("FAULT %s migrates to the other hypervisor", h.name)
		w.period.hasDeviceFault = true
		h.migrateTo(1 - h.hypervisor)
	case f.layout == feedsOnly && h.feeds[1]:
		w.logf("FAULT a power feed of %s is off", h.name)
		w.impairDevices(d + 2*token)
		h.feeds[0] = false
		w.after(d+2*token, func() { f.restorePower(f.devices[0], h) })
	}
	w.pause(h, d)
	w.lastsFor(w.conf.tolerance)
}

// migrateTo moves the machine to a hypervisor. If it has just been expelled because a device did not know it, it may arrive in
// time to be powered off by that device.
func (h *host) migrateTo(hypervisor int) {
	if hypervisor == h.hypervisor {
		return
	}
	h.hypervisor, h.hasMigrated = hypervisor, true
	if h.misreportedAt != 0 && h.w.now-h.misreportedAt < token {
		h.w.causeFencing(h)
	}
}

// noteExpulsion tells the oracle what follows if the administrator has vouched for a device that reports a migrated
// machine as off. The target may then be expelled, but not fenced. If it has quorum alone, it may fence the node that
// expelled it, as after any other split of two nodes.
func (f *fenceState) noteExpulsion(by, target *host) {
	if f.layout != twoHypervisors || !f.devices[0].vouched || !target.hasMigrated || !target.power {
		return
	}
	f.w.cause(oracle.Scope{Nodes: []string{target.name}})
	f.w.causeAbsence(target)
	target.misreportedAt = f.w.now
	if len(f.w.hosts) == 2 {
		f.w.causeFencing(by)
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
}

func (w *world) fenceStep(s *step) {
	if by := s.node("via").d; by != nil && w.conf.has(s.h.id) {
		w.requestFencingVia(by, s.h)
	}
}

func (w *world) requestFencingVia(by *daemon, h *host) {
	w.logf("FAULT the administrator requests the fencing of %s on %s", h.name, by.h.name)
	w.fences.isRequested[h.name] = true
	w.causeFencing(h)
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

// confirmManually simulates an administrator who unplugs a lost node, if necessary, and confirms that it is off.
func (w *world) confirmManually(s *step) {
	h, dc := s.h, w.quorateDC()
	if dc == nil || dc.core.View().Has(h.id) {
		return
	}
	if h.power {
		w.powerCycle(h, s.between("for", 2*token, 8*token))
	}
	w.stats.Confirmed++
	dc.runOrDefer(arrival, func() { dc.engine.fencing.request(controller.FenceRequest{Target: h.name, Confirm: true}) })
}
