package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// This file implements the check for needless actions. Each stop, demotion, address withdrawal, reset and fencing needs
// a cause that concerns the same node: a silence longer than the tolerance, a node that is off, a failed operation, or
// a command. A cause justifies each action once, and expires when the cluster has finished reacting to it.

// causeKind identifies what happened to a node.
type causeKind string

const (
	causeSilence causeKind = "a silence longer than the tolerance"
	causePause   causeKind = "a pause longer than the tolerance"
	causeOff     causeKind = "a power loss"
	causeFenced  causeKind = "a fencing"
	causeQuorum  causeKind = "the loss of too many peers"
	causeFailure causeKind = "a failed operation"
	causeCommand causeKind = "a command"
	// causeFencing is a failed stop, an administrator's request, or a fencing whose result the cluster cannot know.
	causeFencing causeKind = "a reason for fencing"
)

// fencingAction is the key in cause.used for a fencing or a reset. All other keys are resource IDs.
const fencingAction = "#fencing"

// cause is an event or a condition that justifies actions against one node.
type cause struct {
	kind causeKind
	// heldAt is the last time at which the condition held.
	heldAt time.Duration
	// membership is the node's causeList.membership when the cause began. A condition that outlasts it is a new cause.
	membership int
	used       map[string]bool
}

// causeList holds the causes that concern one node.
type causeList struct {
	causes []*cause
	// membership increases whenever the node boots, acquires its lease or gains quorum, because it can then be lost once
	// more. hasQuorum is true if the node's latest view is quorate.
	membership int
	hasQuorum  bool
	// busyAt is the last time at which the cluster may still have been reacting to a cause.
	busyAt time.Duration
	// offByFencing is true if a device has powered the node off, and the cluster can learn that result. It is cleared
	// by the next boot, and by a fault that may make the cluster lose the result. Meanwhile, being off is not a cause
	// for another fencing.
	offByFencing bool
	// standby is true if the node is in standby in the CIB that was applied last.
	standby bool
}

// causePollInterval is the time between two evaluations of the conditions.
const causePollInterval = 50 * time.Millisecond

// addCause records an event that justifies actions against h.
func (h *host) addCause(kind causeKind) {
	if h.w.plan != nil {
		h.causes.causes = append(h.causes.causes, &cause{kind, h.w.now, h.causes.membership, map[string]bool{}})
	}
}

// holdCause records that a condition holds for h. It begins a new cause unless the condition was already recorded.
func (h *host) holdCause(kind causeKind) {
	for _, c := range h.causes.causes {
		if c.kind == kind && (len(c.used) == 0 || c.membership == h.causes.membership && h.w.now-c.heldAt <= causePollInterval) {
			c.heldAt, c.membership = h.w.now, h.causes.membership
			return
		}
	}
	h.w.logf("%s has a cause: %s", h.name, kind)
	h.addCause(kind)
}

// holdOff records that h is off.
func (h *host) holdOff() {
	if h.causes.offByFencing {
		h.holdCause(causeFenced)
	} else {
		h.holdCause(causeOff)
	}
}

// useCause marks one of the causes of h as used for an action, and reports whether there was one that permits it. It takes the
// cause that expires first, so that a condition that still holds remains for a later action.
func (h *host) useCause(action string, permits func(causeKind) bool) bool {
	var oldest *cause
	for _, c := range h.causes.causes {
		if !c.used[action] && permits(c.kind) && (oldest == nil || c.heldAt < oldest.heldAt) {
			oldest = c
		}
	}
	if oldest != nil {
		oldest.used[action] = true
	}
	return oldest != nil
}

// watchCauses evaluates the conditions periodically, and drops the causes that the cluster has dealt with.
func (w *world) watchCauses() {
	w.after(causePollInterval, w.watchCauses)
	w.observeConditions()
	for _, h := range w.machines() {
		if len(h.causes.causes) == 0 {
			continue
		}
		if !w.isAtRest(h) {
			h.causes.busyAt = w.now
		}
		h.causes.causes = slices.DeleteFunc(h.causes.causes, func(c *cause) bool {
			isDue := c.kind == causeFencing && !c.used[fencingAction] && h.hasRecordedFailedStop()
			return !isDue && w.now-max(c.heldAt, h.causes.busyAt) > token
		})
	}
}

// hasRecordedFailedStop reports whether the operation record has a failed stop. A later probe can hide it from the DC until
// the node next submits its record.
func (h *host) hasRecordedFailedStop() bool {
	for _, e := range h.machine.record {
		if e.Failure != nil && e.Failure.Op.Operation == ophistory.Stop {
			return true
		}
	}
	return false
}

// observeConditions records the causes that hold now.
func (w *world) observeConditions() {
	w.silences.update()
	for _, h := range w.machines() {
		switch {
		case !h.power || h.d == nil && h.incarnation == 0 && !h.isRemote() && w.firstConf.has(h.id):
			h.holdOff()
		case h.stopped || h.causes.standby || h.d != nil && h.d.engine.leaving:
			h.holdCause(causeCommand)
		}
	}
}

// isAtRest reports whether h is a member of a quorate view, and no reaction to an earlier event can be pending for it.
func (w *world) isAtRest(h *host) bool {
	if w.silences.any() {
		return false
	}
	dc := w.quorateDC()
	if dc == nil || !h.isRemote() && (!dc.h.hasMember(h) || h.d == nil || !h.holdsLease() || h.d.selfFence.unsettled() != "") {
		return false
	}
	if h.isRemote() && h.router() == nil || w.plan.workloads != nil && len(maintenanceInEffect(dc.core.Document())) > 0 {
		return false
	}
	return !slices.ContainsFunc(w.hosts, func(m *host) bool { return m.d != nil && m.d.core.View() != nil && m.d.engine.unsettled() != "" })
}

// noteResult records a failed operation as a cause. So is a probe that is the first to notice a crash.
func (h *host) noteResult(r ophistory.Result) {
	if r.Op.Probe() && r.RC == ophistory.RCNotRunning && h.machine.died[r.Op.Rsc.ID] {
		h.machine.died[r.Op.Rsc.ID] = false
		h.addCause(causeFailure)
	}
	if !r.Failed() || r.Op.Probe() && (r.RC == ophistory.RCNotRunning || r.RC == ophistory.RCOK) {
		return
	}
	h.addCause(causeFailure)
	h.w.noteFailedProbe(r)
	if r.Op.Operation == ophistory.Stop {
		h.addCause(causeFencing)
	}
	if remote := h.w.hostNamed(r.Op.Rsc.ID); remote != nil && isConnection(r.Op.Rsc) {
		remote.addCause(causeFencing)
	}
}

// noteFailedProbe records a cause for the node on which a resource is active, if a probe has failed elsewhere. The
// resource may then be active on both nodes.
func (w *world) noteFailedProbe(r ophistory.Result) {
	if active := w.hostOf(r.Op.Rsc.ID); active != nil && r.Op.Probe() && r.RC != ophistory.RCNotRunning && r.RC != ophistory.RCOK {
		active.addCause(causeFailure)
	}
}

// noteCommand records an administrator's command that may move any resource.
func (w *world) noteCommand() {
	for _, h := range w.machines() {
		h.addCause(causeCommand)
	}
}

// noteStandby records a cause for each node that a CIB puts into standby.
func (w *world) noteStandby(doc *cib.Document) {
	for _, h := range w.hosts {
		if h.causes.standby = inStandby(doc, h); h.causes.standby {
			h.holdCause(causeCommand)
		}
	}
}

// checkStopNeeded fails the history if the cluster stops, demotes, migrates or withdraws an active resource on h
// without a cause.
func (h *host) checkStopNeeded(rsc, action string) {
	w := h.w
	if h.isRemote() || !h.machine.active[rsc] || !slices.Contains(w.plan.single, rsc) && !slices.Contains(w.plan.clones, rsc) && rsc != replicated {
		return
	}
	if rsc == migratable && h.machine.awaitsMigrateFrom {
		return // as in Pacemaker, a new transition may choose another target, and must then restart the resource
	}
	w.observeConditions()
	anyKind := func(causeKind) bool { return true }
	if h.useCause(rsc, anyKind) {
		return
	}
	if !slices.ContainsFunc(w.rivals(rsc), func(other *host) bool { return other.useCause(rsc+" on "+h.name, anyKind) }) {
		w.fail("needless action: %s of %s on %s", action, rsc, h.name)
	}
}

// rivals returns the nodes whose return justifies a stop of rsc on another node.
func (w *world) rivals(rsc string) []*host {
	switch {
	case w.fences == nil:
		return w.machines() // the resource may have run on two nodes
	case rsc == promotedRole:
		return w.hosts // the role follows the best promotion score
	case len(w.remotes) > 0 && (rsc == "ip" || rsc == "app"):
		return w.remotes[:1] // their group prefers the first remote node
	}
	return nil
}

func (w *world) permitsFencing(kind causeKind) bool {
	selfFences := w.fences.sbd != nil || w.plan.workloads.noQuorumPolicy() == "fence"
	return kind == causeSilence || kind == causePause || kind == causeOff || kind == causeFencing || kind == causeQuorum && selfFences
}

// hasFencingCause reports whether Pacemaker might fence h now.
func (h *host) hasFencingCause() bool {
	h.w.observeConditions()
	return h.isRemote() || slices.ContainsFunc(h.causes.causes, func(c *cause) bool { return h.w.permitsFencing(c.kind) })
}

// checkFencingHasCause fails the history if h is fenced or resets itself without a cause.
func (h *host) checkFencingHasCause(action string) {
	w := h.w
	w.observeConditions()
	if h.useCause(fencingAction, w.permitsFencing) {
		return
	}
	// A remote node is also fenced if its connection cannot be recovered after the loss of a member.
	if h.isRemote() && slices.ContainsFunc(w.hosts, func(m *host) bool { return m.useCause(fencingAction+h.name, w.permitsFencing) }) {
		return
	}
	w.fail("needless action: %s of %s", action, h.name)
}
