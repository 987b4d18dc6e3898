package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/fence"
)

// The DC can change during a reboot, when the target is off but has not been powered on again. Until the reboot is
// complete, the target's node_state lists the devices that have to power it on, so that any DC can finish the job.

// finishSwitchOn handles the end of a plan whose target is already off. It clears cib.SwitchOnAttr whether or not powering
// on succeeded. If the order was stale, no attempt was made, and takeOverFencing tries again later.
func (c *fenceCoordinator) finishSwitchOn(now time.Time, f *fencing, e fence.Ended) {
	switch {
	case !f.switchingOn:
	case e.Unfinished:
		c.takeOverAt = now.Add(retryDelay)
	default:
		c.submit(step{}, clearSwitchOn(f.targetID))
	}
}

func clearSwitchOn(id string) cib.Op { return setSwitchOn(id, nil) }

func setSwitchOn(id string, devices []string) cib.Op {
	return cib.ModifyStatus(cib.NewElement("node_state", "id", id, cib.SwitchOnAttr, strings.Join(devices, ",")))
}

// takeOverFencing completes the fencing that an earlier DC left unfinished. It powers on the targets of incomplete
// reboots, and updates the list of pending fencings.
func (c *fenceCoordinator) takeOverFencing(now time.Time) {
	if c.doc.Find("status") == nil || len(c.pending) > 0 || now.Before(c.takeOverAt) {
		return
	}
	var ops []cib.Op
	for _, state := range cib.NodeStates(c.doc) {
		id := cib.ID(state)
		n := c.view.node(id)
		switch {
		case !cib.AwaitsSwitchOn(state) || c.isSwitchingOn(id):
		case n.Online && !isFenced(state, n.Incarnation), cib.IsRemoteState(state) && cib.RecordedUp(state):
			ops = append(ops, clearSwitchOn(id)) // the node is already running
		case c.maySwitchOn(now, state):
			c.switchOn(now, id, cib.NodeName(state), cib.SwitchOnDevices(state))
		}
	}
	c.inheritRequests()
	if ops = append(ops, c.pendingChanges()...); len(ops) > 0 {
		c.takeOverAt = now.Add(retryDelay)
		c.submit(step{}, ops...)
	}
}

// maySwitchOn reports whether this partition may complete the reboot of a node. Without quorum, it must not resume an
// old reboot, because another partition may have powered the node off on purpose since.
func (c *fenceCoordinator) maySwitchOn(now time.Time, state *cib.Element) bool {
	return c.view.Quorate || c.options(now).policy == "ignore" || c.allAbsentFenced() || c.isRebootRecent(now, cib.NodeName(state))
}

// isRebootRecent reports whether a reboot has powered the named node off within the fencing timeout. An agent's own
// reboot action could then still be running, and would power the node on regardless of quorum. The power-off itself may
// have cost the quorum.
func (c *fenceCoordinator) isRebootRecent(now time.Time, name string) bool {
	timeout := time.Duration(c.options(now).fenceTimeoutMS) * time.Millisecond
	return slices.ContainsFunc(fence.Records(c.doc), func(r fence.Record) bool {
		age := now.Sub(time.UnixMilli(r.CompletedMS)).Abs() // the clock of an earlier DC may be ahead
		return r.Target == name && r.Action == fence.Reboot && r.State == fence.Success && age < timeout
	})
}

// owesSwitchOn reports whether this DC is powering on another node, or is about to, and no other member is left that
// could take that over.
func (c *fenceCoordinator) owesSwitchOn(now time.Time) bool {
	if slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return n.Online && n.ID != c.view.Self && !c.hasProof(n) }) {
		return false
	}
	for _, f := range c.fencings {
		if f.switchingOn {
			return true
		}
	}
	return slices.ContainsFunc(cib.NodeStates(c.doc), func(state *cib.Element) bool {
		return cib.AwaitsSwitchOn(state) && c.maySwitchOn(now, state)
	})
}

// allAbsentFenced reports whether all nodes outside this partition have been fenced. In that case no other partition
// can have made a different decision, even if this one has no quorum.
func (c *fenceCoordinator) allAbsentFenced() bool {
	return !slices.ContainsFunc(c.view.Nodes, func(n Node) bool {
		state := cib.NodeState(c.doc, idText(n.ID))
		return !n.Online && (state == nil || !fence.LastIncarnationFenced(state))
	})
}

// isSwitchingOn reports whether a plan of this DC is powering the node on, or may do so later.
func (c *fenceCoordinator) isSwitchingOn(id string) bool {
	for _, f := range c.fencings {
		if f.targetID == id && (f.switchingOn || !f.proven) {
			return true
		}
	}
	return false
}

// switchOn starts a plan that performs only the power-on half of a reboot.
func (c *fenceCoordinator) switchOn(now time.Time, id, name string, devices []string) {
	c.seq++
	f := &fencing{seq: c.seq, targetID: id, proven: true, switchingOn: true, request: FenceRequest{Target: name, Action: fence.Reboot}}
	f.params = fence.Request{Target: name, Action: fence.Reboot, TimeoutMS: c.options(now).fenceTimeoutMS, SwitchOn: devices, Now: now.Unix()}
	c.fencings[f.seq] = f
	c.log(c.transitionNum, fmt.Sprintf("resuming the interrupted reboot of %s, which is powered off", name))
	c.out = append(c.out, Fence{Seq: f.seq, Request: f.params, Doc: c.doc})
}

// cancelSwitchOn cancels the power-on half of a target's reboot, because a new operation supersedes it.
func (c *fenceCoordinator) cancelSwitchOn(target string) {
	for seq, f := range c.fencings {
		if f.request.Target == target && f.switchingOn {
			delete(c.fencings, seq)
			c.out = append(c.out, StopFencing{Seq: seq})
		}
	}
}

// FencingResult reports that a device has fenced a daemon. The member that ran the device sends it to the next DC if
// the DC that gave the order is lost, for example because that DC was the target.
type FencingResult struct {
	Target string       `json:"target"`
	Action string       `json:"action"` // the requested action
	Proven fence.Proven `json:"proven"`
	// LastUnfencing is fence.Reply.LastUnfencing. A later unfencing may have undone the fencing, although the same daemon runs.
	LastUnfencing string `json:"last_unfencing,omitempty"`
	// Cause is the reason of the DC that gave the order, or nil. A DC that fences itself may be off before the CIB has it.
	Cause *cause.Cause `json:"cause,omitempty"`
}

// mayBeUndone reports whether the fencing used a fabric device, and the target has been unfenced since.
func (r FencingResult) mayBeUndone(doc *cib.Document) bool {
	return r.LastUnfencing != fence.LastUnfencing(doc, r.Target) && fence.UsedFabric(doc, fence.Record{Device: strings.Join(r.Proven.Devices, ",")})
}

// maxQueuedResults is the maximum number of results that a node keeps while it is not the DC. A sender may install the
// new view before the new DC does.
const maxQueuedResults = 16

// queueResult keeps a fencing result for applyResults.
func (c *fenceCoordinator) queueResult(r FencingResult) {
	c.results = append(c.results[max(0, len(c.results)+1-maxQueuedResults):], r)
}

// applyResults applies the queued results on the DC. A result stays queued while the CIB lacks the daemon that it concerns,
// if the DC is about to record that daemon as lost.
func (c *fenceCoordinator) applyResults(now time.Time) {
	c.results = slices.DeleteFunc(c.results, func(r FencingResult) bool {
		n := c.view.named(r.Target)
		state := cib.NodeState(c.doc, idText(n.ID))
		if !n.Online && mayHaveBeenAdmitted(state, n) && n.Unrecorded.Incarnation == r.Proven.TargetIncarnation &&
			recordedMembership(state).Incarnation != r.Proven.TargetIncarnation {
			return false
		}
		c.applyResult(now, r)
		return true
	})
}

// applyResult records the result of another DC's order, unless it is already recorded. If the CIB has a newer membership
// or unfencing of the target, the result only responds to the requests that wait for it. So does a reboot while
// a requested power-off is in progress.
func (c *fenceCoordinator) applyResult(now time.Time, r FencingResult) {
	f := &fencing{targetID: r.Target, request: FenceRequest{Target: r.Target, Action: r.Action, Origin: c.selfName(), Client: controllerClient}}
	f.cause = r.Cause
	isCurrent := r.Proven.TargetIncarnation != 0 && remotenode.Incarnation(c.doc, r.Target) == r.Proven.TargetIncarnation
	if n := c.view.named(r.Target); n.ID != 0 {
		f.targetID = idText(n.ID)
		isCurrent = isOfIncarnation(c.storedMembershipID(f.targetID), r.Proven.TargetIncarnation) &&
			!fence.LastIncarnationFenced(cib.NodeState(c.doc, f.targetID)) && !WasFenced(c.doc, f.targetID, n.Incarnation)
	}
	if f.waiters = c.takeAwaited(r); len(f.waiters) > 0 {
		f.request = f.waiters[0]
	}
	switch _, isStoring := c.proofSubmits[f.targetID]; {
	case isCurrent && !isStoring && !r.mayBeUndone(c.doc) && (r.Action != fence.Reboot || !c.inProgress(r.Target, isRequestedOff)):
		c.applyExternalProof(now, f, r.Proven)
	case len(f.waiters) > 0:
		c.seq++
		f.seq, f.recordOnly = c.seq, true
		c.recordProof(now, f, r.Proven)
	}
}
