package fencer

import (
	"time"

	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// attempt is one attempt of a job's agent to act on the target. A success proves only that the target was down at some
// moment after the attempt began, so the attempt records the target's state at its beginning. BeginAttempt sets the
// fields.
type attempt struct {
	// isAllowed is true if BeginAttempt has allowed the attempt, so that the agent may be acting.
	isAllowed bool
	// target is the target's state in the view. It is zero if the target is not a cluster node.
	target controller.Node
	// incarnation identifies the daemon that a success ends, or is 0 if that is not certain. Without it, the success
	// counts only for the plan that gave the job.
	incarnation uint64
	// lastUnfencing becomes fence.Reply.LastUnfencing.
	lastUnfencing string
	// targetRestarted is true if another daemon than incarnation has been a member since. abortIfLostAgain sets it.
	targetRestarted bool
}

// BeginAttempt reports whether a job is still valid, and records which incarnation of the target the device is about to
// fence. The caller must call it before each attempt. The job of a lost DC could otherwise hit a node that the next
// DC has already fenced and that has since rebooted.
func (c *Core) BeginAttempt(id string) bool {
	j := c.jobByID(id)
	if j == nil {
		return false
	}
	target := c.nodeByName(j.Job.Target)
	j.attempt = attempt{
		isAllowed:     c.isValid(j) && !c.awaitsLease(j),
		target:        target,
		incarnation:   c.incarnationEndedBy(j, target),
		lastUnfencing: fence.LastUnfencing(c.cluster.Doc, j.Job.Target),
	}
	return j.attempt.isAllowed
}

// incarnationEndedBy returns the daemon of target that a successful attempt would end, or 0 if that is not certain.
func (c *Core) incarnationEndedBy(j *job, target controller.Node) uint64 {
	switch {
	case target.Online:
		return target.Incarnation
	case !isClusterNode(target):
		return remotenode.Incarnation(c.cluster.Doc, j.Job.Target)
	case j.takesDown() && j.Job.Device.MayControlPower() && j.isWholeLevel():
		// The daemon in the CIB has started before the attempt, so a power device ends it even if it rejoins.
		return controller.RecordedIncarnation(c.cluster.Doc, target.ID)
	}
	// A lost target that rejoins can undo the effect of an SBD disk, a fabric device or a level of several devices.
	// Only the DC that gave the job tracks that.
	return 0
}

// abortIfLostAgain aborts a running SBD disk job if its target has joined since the attempt began and is lost again.
//
// The target may have booted after the reset message was written, so the job can no longer prove anything. The agent
// would block the device for the rest of msgwait. In a two-node cluster, that wait could cancel out the fencing delay
// of the other node, and both nodes would be reset.
//
// A job is aborted only if its device is the only one in its level. Otherwise the plan must continue, because it has
// to switch the other devices on again.
func (c *Core) abortIfLostAgain(now time.Time, j *job) {
	a := &j.attempt
	hasAttemptedOnClusterNode := isClusterNode(a.target)
	if !hasAttemptedOnClusterNode || !j.byDisk() || !j.isWholeLevel() {
		return
	}
	target := c.nodeByName(j.Job.Target)
	if target.Online {
		a.targetRestarted = a.targetRestarted || target.Incarnation != a.incarnation
		return
	}
	if target.Left { // a clean departure is not a loss
		return
	}
	// This node may have missed the view in which the lost target was a member.
	hasJoinedUnseen := !a.target.Online && target.LastView != a.target.LastView
	if a.targetRestarted || hasJoinedUnseen {
		c.out = append(c.out, AbortDevice{j.ID})
		c.reply(now, j, fence.Reply{Aborted: true, Reason: lostAgainReason})
	}
}

const lostAgainReason = "the node rejoined and was lost again before msgwait-timeout had passed; " +
	"if it boots that fast, raise SBD_DELAY_START"
