package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
	"gpcs/test/safety/oracle"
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

func (w *world) anyMember() *host { return w.members()[w.rnd.IntN(len(w.conf.nodes))] }

// checkPoweredOffNodeFencedAtOnce checks that fencing does not wait for the tolerance if the device reports that
// the node is off. If the action is reboot, the node must also be powered on again.
func (w *world) checkPoweredOffNodeFencedAtOnce() {
	h := w.anyMember()
	if w.conf.tolerance < 3*token || w.conf.votes.TieBreaker != nil && len(w.conf.nodes) == 2 || !w.fences.reportsPowerOff(h) {
		return
	}
	w.runUntil(w.now+30*time.Second, nil) // until the back-off of earlier status queries has ended
	w.logf("FAULT %s is switched off", h.name)
	offAt := w.wall().UnixMilli()
	w.fences.unattended = true
	w.fault(oracle.Loss, untilRest, w.lossOf(h))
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
	w.rest()
}

// checkLevelOrder checks the fencing of a hung node whose BMC does not work. The first level must run first, and on
// only one member before the second level.
func (w *world) checkLevelOrder() {
	f, h := w.fences, w.anyMember()
	if f.layout != bmcsThenFeeds {
		return
	}
	f.device("board-"+h.name).refuses, f.jobs = true, nil
	h.stall(time.Hour)
	w.runUntil(w.now+fencingAllowance+w.conf.tolerance, func() bool { return !h.power })
	if want := []string{"board-" + h.name, "feed-a"}; len(f.jobs) < 2 || !slices.Equal(f.jobs[:2], want) {
		w.fail("%s was fenced with the devices %q, want %q first", h.name, f.jobs, want)
	}
}

// checkMutualFencingLeavesSurvivor checks two nodes that request each other's fencing at the same time. At least one of
// them must be fenced, and at least one cluster node must survive.
func (w *world) checkMutualFencingLeavesSurvivor() {
	order := w.rnd.Perm(len(w.conf.nodes))
	a, b := w.members()[order[0]], w.members()[order[1]]
	if w.fences.layout == storageFabric {
		return
	}
	w.logf("FAULT %s and %s request each other's fencing", a.name, b.name)
	boots := map[*host]int{}
	for _, h := range w.members() {
		boots[h] = h.boots
	}
	for _, pair := range [][2]*host{{a, b}, {b, a}} {
		by := pair[0].d
		by.after(w.between(0, 10*time.Millisecond), arrival, func() { w.requestFencingVia(by, pair[1]) })
	}
	w.runUntil(w.now+25*token+3*w.conf.tolerance, nil)
	untouched := func(h *host) bool { return h.boots == boots[h] }
	switch {
	case w.opt.Watchdogs && !untouched(a) && !untouched(b) && 2*(len(boots)-2) <= len(boots):
		// Both requests were executed, so the other nodes lost quorum and reset themselves; see docs/fencing/sbd.md.
	case !slices.ContainsFunc(w.members(), untouched):
		w.fail("%s and %s requested each other's fencing, and no node survived", a.name, b.name)
	case untouched(a) && untouched(b):
		w.fail("%s and %s requested each other's fencing, and neither was fenced", a.name, b.name)
	}
}

// checkRestartSparesDepartedNode checks that the DC neither waits for nor fences a node that left cleanly, even after
// all remaining daemons have restarted.
func (w *world) checkRestartSparesDepartedNode() {
	leaver := w.anyMember()
	if len(w.conf.nodes) == 2 && w.conf.votes.TieBreaker != nil {
		leaver = w.members()[1] // the other node must keep quorum
	}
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
			w.restart(h, w.between(0, min(token/4, w.longestHarmless("restart"))))
		}
	}
	w.runUntil(w.now+10*token, nil) // less than dc-deadtime
	if dc := w.quorateDC(); dc == nil || !dc.engine.ctl.Idle() {
		w.fail("after a restart of all running daemons, the DC waits for %s, which left cleanly", leaver.name)
	}
	w.runUntil(w.now+20*token, nil)
	w.rest()
}
