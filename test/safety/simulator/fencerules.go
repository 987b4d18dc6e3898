package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// departedFile is the file in /run in which a daemon saves the result of controller.Departed.
type departedFile struct {
	states  []*cib.Element
	boots   int           // the host's boot count; the file does not survive a reboot
	endedAt time.Duration // when the daemon that wrote it ended
}

// daemonEnded records the start of a host's downtime. A clean stop removes the host's departedFile.
func (f *fenceState) daemonEnded(d *daemon) {
	if f == nil {
		return
	}
	file := f.departed[d.h]
	if file.endedAt = f.w.now; d.engine.leaving {
		file.states = nil
	}
	f.departed[d.h] = file
}

// restoreDeparted adds the saved entries of departed nodes to the CIB of a starting daemon.
func (f *fenceState) restoreDeparted(h *host, doc *cib.Document) {
	if f == nil {
		return
	}
	file := f.departed[h]
	if file.boots != h.boots || !controller.DepartedStillValid(doc, f.w.wall(), f.w.now-file.endedAt) {
		delete(f.departed, h)
		return
	}
	for _, state := range file.states {
		doc.Section("status").AddChild(state.Copy())
	}
}

// checkFencingGuarantees applies one fault to a settled cluster and checks the documented guarantee for that fault.
// While w.forbidFencing is true, any fencing is a violation.
func (w *world) checkFencingGuarantees() {
	if !w.opt.Fencing || w.violation != nil {
		return
	}
	order := w.rnd.Perm(len(w.conf.nodes))
	a, b := w.members()[order[0]], w.members()[order[1]]
	switch w.rnd.IntN(5) {
	case 4:
		w.checkLevelOrder(a)
	case 0:
		w.checkPauseFencesNobody(a)
	case 1:
		w.checkPoweredOffNodeFencedAtOnce(a)
	case 2:
		w.checkMutualFencingLeavesSurvivor(a, b)
	default:
		w.checkRestartSparesDepartedNode(a)
	}
}

// checkPauseFencesNobody checks that a stall shorter than the tolerance has no consequences, even if a device misreads it.
func (w *world) checkPauseFencesNobody(h *host) {
	w.stats.ByKind["short pause"]++
	w.fences.misleadDevices(h, w.conf.tolerance)
	w.runUntil(w.now+15*token+w.conf.tolerance, nil)
	if why := w.unsettled(); why != "" {
		w.fail("cluster did not settle after a short pause of %s: %s", h.name, why)
	}
}

// checkPoweredOffNodeFencedAtOnce checks that fencing does not wait for the tolerance if the device reports that
// the node is off. If the action is reboot, the node must also be powered on again.
func (w *world) checkPoweredOffNodeFencedAtOnce(h *host) {
	if w.conf.tolerance < 3*token || w.conf.votes.TieBreaker != nil && len(w.conf.nodes) == 2 || !w.fences.reportsPowerOff(h) {
		return
	}
	w.stats.ByKind["power button"]++
	w.runUntil(w.now+30*time.Second, nil) // until the back-off of earlier status queries has ended
	w.logf("FAULT %s is switched off", h.name)
	offAt := w.wall().UnixMilli()
	w.fences.unattended = true
	h.chassis = false
	h.applyPower()
	fenced := func(r fence.Record) bool {
		return r.Target == h.name && r.State == fence.Success && r.CompletedMS > offAt
	}
	recorded := func() bool {
		dc := w.quorateDC()
		return dc != nil && slices.ContainsFunc(fence.Records(dc.core.Document()), fenced)
	}
	if !w.runUntil(w.now+5*token/2, recorded) {
		w.fail("%s is powered off, but was not fenced before the tolerance had passed", h.name)
	}
	if !w.fences.off && !w.runUntil(w.now+10*token, func() bool { return h.power }) {
		w.fail("%s was already off when it was fenced, and the reboot did not power it on", h.name)
	}
}

// checkLevelOrder checks the fencing of a hung node whose BMC does not work. The first level must run first, and on
// only one member before the second level.
func (w *world) checkLevelOrder(h *host) {
	f := w.fences
	if f.layout != bmcsThenFeeds {
		return
	}
	w.stats.ByKind["failing first level"]++
	w.forbidFencing = false
	f.recordFault()
	f.device("board-"+h.name).refuses, f.jobs = true, nil
	h.stall(time.Hour)
	w.runUntil(w.now+fencingAllowance+w.conf.tolerance, func() bool { return !h.power })
	if want := []string{"board-" + h.name, "feed-a"}; len(f.jobs) < 2 || !slices.Equal(f.jobs[:2], want) {
		w.fail("%s was fenced with the devices %q, want %q first", h.name, f.jobs, want)
	}
}

// checkMutualFencingLeavesSurvivor checks two nodes that request each other's fencing at the same time. At least one of
// them must be fenced, and at least one cluster node must survive.
func (w *world) checkMutualFencingLeavesSurvivor(a, b *host) {
	if w.fences.layout == storageFabric {
		return
	}
	w.stats.ByKind["mutual fencing"]++
	w.logf("FAULT %s and %s request each other's fencing", a.name, b.name)
	w.forbidFencing = false
	w.fences.recordFault()
	boots := map[*host]int{}
	for _, h := range w.members() {
		boots[h] = h.boots
	}
	for _, pair := range [][2]*host{{a, b}, {b, a}} {
		d, target := pair[0].d, pair[1].name
		w.fences.requestedAt[target] = w.now
		pair[1].addCause(causeFencing)
		d.after(w.between(0, 10*time.Millisecond), arrival, func() { d.engine.fencing.request(controller.FenceRequest{Target: target, Action: fence.Reboot}) })
	}
	w.runUntil(w.now+25*token+3*w.conf.tolerance, nil)
	untouched := func(h *host) bool { return h.boots == boots[h] }
	switch {
	case w.opt.Watchdogs && !untouched(a) && !untouched(b) && 2*(len(boots)-2) <= len(boots):
		// Both requests were executed, so the other nodes lost quorum and reset themselves; see docs/sbd.md.
	case !slices.ContainsFunc(w.members(), untouched):
		w.fail("%s and %s requested each other's fencing, and no node survived", a.name, b.name)
	case untouched(a) && untouched(b):
		w.fail("%s and %s requested each other's fencing, and neither was fenced", a.name, b.name)
	}
}

// checkRestartSparesDepartedNode checks that the DC neither waits for nor fences a node that left cleanly, even after
// all remaining daemons have restarted.
func (w *world) checkRestartSparesDepartedNode(leaver *host) {
	if len(w.conf.nodes) == 2 && w.conf.votes.TieBreaker != nil {
		leaver = w.members()[1] // the other node must keep quorum
	}
	w.stats.ByKind["restart after departure"]++
	w.logf("FAULT %s is told to leave", leaver.name)
	d := leaver.d
	d.runOrDefer(arrival, func() { d.engine.leave(d) })
	if !w.runUntil(w.now+settleLimit, func() bool { return leaver.d == nil }) {
		w.fail("%s did not leave the cluster when told to", leaver.name)
	}
	leaver.conf = nil // keeps the daemon from starting again
	w.runUntil(w.now+3*token, nil)
	for _, h := range w.members() {
		if h != leaver {
			w.restart(h, w.between(0, token/4))
		}
	}
	w.runUntil(w.now+10*token, nil) // less than dc-deadtime
	if dc := w.quorateDC(); dc == nil || !dc.engine.ctl.Idle() {
		w.fail("after a restart of all running daemons, the DC waits for %s, which left cleanly", leaver.name)
	}
	w.runUntil(w.now+20*token, nil)
}
