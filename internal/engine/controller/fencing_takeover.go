package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// The DC can change during a reboot, when the target is off but has not been powered on again. Until the reboot is
// complete, the target's node_state lists the devices that have to power it on, so that any DC can finish the job.

// finishSwitchOn handles the end of a plan whose target is already off. It clears cib.SwitchOnAttr even if the device
// has failed to power the target on, because takeOverFencing would otherwise repeat that for ever. The attribute stays
// only if no device was tried because the membership was changing.
func (c *fenceCoordinator) finishSwitchOn(now time.Time, f *fencing, e fence.Ended) {
	switch {
	case !f.isSwitchingOn: // the plan was not meant to power the target on
	case e.Unfinished:
		c.takeOverAt = now.Add(retryDelay)
	default:
		c.submit(noStep, clearSwitchOn(f.targetID))
	}
}

// clearSwitchOn returns the operation that records that a node's reboot has ended.
func clearSwitchOn(id string) cib.Op { return setSwitchOn(id, nil) }

// setSwitchOn returns the operation that lists the devices that still have to power a node on.
func setSwitchOn(id string, devices []string) cib.Op {
	return cib.ModifyStatus(cib.NewElement("node_state", "id", id, cib.SwitchOnAttr, strings.Join(devices, ",")))
}

// takeOverFencing completes the fencing that an earlier DC left unfinished. It powers on the targets of incomplete
// reboots, and updates the list of pending fencings. A healthy machine would otherwise stay off.
func (c *fenceCoordinator) takeOverFencing(now time.Time) {
	// A write in flight may be about to end a reboot or a pending fencing that the CIB still shows.
	if c.doc.Find("status") == nil || len(c.pendingSubmits) > 0 || now.Before(c.takeOverAt) {
		return
	}
	var ops []cib.Op
	for _, state := range cib.NodeStates(c.doc) {
		id := cib.ID(state)
		switch {
		case !cib.AwaitsSwitchOn(state) || c.hasPlanToSwitchOn(id):
		case c.isRunningAgain(state):
			ops = append(ops, clearSwitchOn(id))
		case c.maySwitchOn(now, state):
			c.switchOn(now, id, cib.NodeName(state), cib.SwitchOnDevices(state))
		}
	}
	c.inheritRequests() // before pendingChanges removes them
	ops = append(ops, c.pendingChanges()...)
	if len(ops) > 0 {
		c.takeOverAt = now.Add(retryDelay)
		c.submit(noStep, ops...)
	}
}

// isRunningAgain reports whether the fenced cluster or remote node with the given node_state has returned.
func (c *fenceCoordinator) isRunningAgain(state *cib.Element) bool {
	n := c.view.node(cib.ID(state))
	hasNewDaemon := n.Online && !isFenced(state, n.Incarnation)
	isReconnected := cib.IsRemoteState(state) && cib.RecordedUp(state)
	return hasNewDaemon || isReconnected
}

// maySwitchOn reports whether this partition may complete the reboot of a node. Without quorum, it must not resume an
// old reboot, because another partition may have powered the node off on purpose since.
func (c *fenceCoordinator) maySwitchOn(now time.Time, state *cib.Element) bool {
	if c.view.Quorate || c.options(now).ignoresQuorum() {
		return true
	}
	return c.allAbsentFenced() || c.isRebootRecent(now, cib.NodeName(state))
}

// isRebootRecent reports whether a reboot has powered the named node off within the fencing timeout. An agent's own
// reboot action could then still be running, and would power the node on regardless of quorum. The power-off itself may
// have cost the quorum.
func (c *fenceCoordinator) isRebootRecent(now time.Time, name string) bool {
	timeout := time.Duration(c.options(now).fenceTimeoutMS) * time.Millisecond
	return slices.ContainsFunc(fence.Records(c.doc), func(r fence.Record) bool {
		age := now.Sub(time.UnixMilli(r.CompletedMS)).Abs() // the clock of an earlier DC may be ahead
		isProvenReboot := r.Action == fence.Reboot && r.State == fence.Success
		return r.Target == name && isProvenReboot && age < timeout
	})
}

// owesSwitchOn reports whether this DC is powering on another node, or is about to, and no other member is left that
// could take that over.
func (c *fenceCoordinator) owesSwitchOn(now time.Time) bool {
	couldTakeOver := func(n Node) bool { return n.Online && n.ID != c.view.Self && !c.hasProof(n) }
	if slices.ContainsFunc(c.view.Nodes, couldTakeOver) {
		return false
	}
	for _, f := range c.fencings {
		if f.isSwitchingOn {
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
	mayRunElsewhere := func(n Node) bool { return !n.Online && !isLastMembershipFenced(c.stateOf(n)) }
	return !slices.ContainsFunc(c.view.Nodes, mayRunElsewhere)
}

// hasPlanToSwitchOn reports whether a plan of this DC is powering the node on, or may do so later.
func (c *fenceCoordinator) hasPlanToSwitchOn(id string) bool {
	for _, f := range c.fencings {
		if f.targetID == id && (f.isSwitchingOn || !f.isProven) {
			return true
		}
	}
	return false
}

// switchOn starts a plan that performs only the power-on half of a reboot.
func (c *fenceCoordinator) switchOn(now time.Time, id, name string, devices []string) {
	c.seq++
	f := &fencing{
		seq:           c.seq,
		targetID:      id,
		isProven:      true,
		isSwitchingOn: true,
		request:       FenceRequest{Target: name, Action: fence.Reboot},
		planRequest: fence.Request{
			Target:    name,
			Action:    fence.Reboot,
			TimeoutMS: c.options(now).fenceTimeoutMS,
			SwitchOn:  devices,
			Now:       now.Unix(),
		},
	}
	c.fencings[f.seq] = f
	c.logf("resuming the interrupted reboot of %s, which is powered off", name)
	c.out = append(c.out, Fence{Seq: f.seq, Request: f.planRequest, Doc: c.doc})
}

// cancelSwitchOn cancels the power-on half of a target's reboot, because a new operation supersedes it. It could
// otherwise undo a power-off.
func (c *fenceCoordinator) cancelSwitchOn(target string) {
	for _, f := range c.fencings {
		if f.request.Target == target && f.isSwitchingOn {
			c.cancelPlan(f)
		}
	}
}
