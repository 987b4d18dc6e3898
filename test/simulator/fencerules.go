package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// silenceTimeout returns the cluster's silence timeout. One history in three behaves as if totem.token were set
// explicitly.
func (w *world) silenceTimeout() time.Duration {
	if w.opt.Seed%3 == 2 {
		return token
	}
	return 3 * token
}

// reprieve is the period during which a DC must not fence a silent node that is still running.
type reprieve struct {
	until time.Duration
	boots int // the target's boot count; the reprieve ends when the target goes down
}

// trackMembers records when each node last dropped out of this daemon's view.
func (f *fencerDriver) trackMembers(v controller.View) {
	for _, n := range v.Nodes {
		if !n.Online && f.wasMember[n.Name] {
			f.lastMember[n.Name] = f.e.d.h.w.now
		}
		f.wasMember[n.Name] = n.Online
	}
}

// grantReprieve records the period during which target must not be fenced. It is called when this daemon, as the DC,
// begins to fence the node. A node drops out of the view at most one token timeout after its last heartbeat. If the
// node has rejoined in a view that is not open yet, the controller is unaware of the rejoin, so the period is measured
// from when the node was lost.
func (f *fencerDriver) grantReprieve(target string) {
	w := f.e.d.h.w
	delete(f.reprieves, target)
	f.trackMembers(f.e.currentView())
	if _, requested := w.fences.requestedAt[target]; requested && f.wasMember[target] {
		return // the target has rejoined in a view that is not open yet; requested fencing of a member has no delay
	}
	if at, left := w.fences.requestedAt[target], f.lastMember[target]; at > 0 && at <= left && left-at < token {
		return // the target was still a member when the administrator requested its fencing
	}
	if h := w.hostNamed(target); h != nil && !h.isRemote() && h.power && !f.e.view.Nodes[h.index].Online {
		lostAt := max(f.lastMember[target], f.e.d.began)
		f.reprieves[target] = reprieve{lostAt - token + w.silenceTimeout(), h.boots}
	}
}

// checkReprieve fails the history if a device is about to fence a silent node before the silence timeout.
func (f *fencerDriver) checkReprieve(o fence.Order) {
	d, w := f.e.d, f.e.d.h.w
	dc := w.hosts[d.core.View().DC-1].d
	if dc == nil || o.Action == fence.On || o.Action == fence.Status {
		return
	}
	target := w.hostNamed(o.Target)
	if r := dc.engine.fencing.reprieves[o.Target]; w.now < r.until && target.power && target.boots == r.boots {
		w.fail("%s fences %s, which is running, %v before the silence timeout", d.h.name, o.Target, r.until-w.now)
	}
}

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
	a, b := w.hosts[order[0]], w.hosts[order[1]]
	switch w.rnd.IntN(4) {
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

// checkPauseFencesNobody checks that a stall shorter than the silence timeout does not cause fencing.
func (w *world) checkPauseFencesNobody(h *host) {
	if w.silenceTimeout() == token || w.fences.sbd != nil { // the simulated watchdog can be shorter than the pause
		return
	}
	w.stats.ByKind["short pause"]++
	h.stall(w.between(token, w.silenceTimeout()-beat))
	w.runUntil(w.now+15*token, nil)
	if why := w.unsettled(); why != "" {
		w.fail("cluster did not settle after a short pause of %s: %s", h.name, why)
	}
}

// checkPoweredOffNodeFencedAtOnce checks that fencing does not wait for the silence timeout if the device reports that
// the node is off. If the action is reboot, the node must also be powered on again.
func (w *world) checkPoweredOffNodeFencedAtOnce(h *host) {
	if w.silenceTimeout() == token || w.fences.sbd != nil || w.fences.layout == feedsOnly {
		return
	}
	w.stats.ByKind["power button"]++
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
	if !w.runUntil(w.now+w.silenceTimeout(), recorded) {
		w.fail("%s is powered off, but was not fenced before the silence timeout expired", h.name)
	}
	if !w.fences.off && !w.runUntil(w.now+10*token, func() bool { return h.power }) {
		w.fail("%s was already off when it was fenced, and the reboot did not power it on", h.name)
	}
}

// checkMutualFencingLeavesSurvivor checks two nodes that request each other's fencing at the same time. At least one of
// them must be fenced, and at least one cluster node must survive.
func (w *world) checkMutualFencingLeavesSurvivor(a, b *host) {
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
		d.after(w.between(0, 10*time.Millisecond), arrival, func() { d.engine.fencing.request(controller.FenceRequest{Target: target, Action: fence.Reboot}) })
	}
	w.runUntil(w.now+25*token, nil)
	untouched := func(h *host) bool { return h.boots == boots[h] }
	switch {
	case w.opt.Watchdogs && !untouched(a) && !untouched(b) && 2*(len(boots)-2) <= len(boots):
		// Both requests were executed, so the other nodes lost quorum and reset themselves; see docs/self-fencing.md.
	case !slices.ContainsFunc(w.members(), untouched):
		w.fail("%s and %s requested each other's fencing, and no node survived", a.name, b.name)
	case untouched(a) && untouched(b):
		w.fail("%s and %s requested each other's fencing, and neither was fenced", a.name, b.name)
	}
}

// checkRestartSparesDepartedNode checks that the DC neither waits for nor fences a node that left cleanly, even after
// all remaining daemons have restarted.
func (w *world) checkRestartSparesDepartedNode(leaver *host) {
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
