package fencer

import (
	"fmt"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// A watchdog job runs no agent. It succeeds when its target has been without a lease for the job's timeout, because a
// node without a lease does not feed its watchdog.
//
// A target that is still a member is told to reset itself. That message may be lost, so the wait starts only when the
// target is lost and its lease has ended. The DC sends the job for a node that is already lost only after that lease
// has ended.

// watchdogWait is the state of a watchdog job. updateWatchdogWait sets each field once.
type watchdogWait struct {
	// resetSentTo is the target's incarnation that was told to reset itself, or 0.
	resetSentTo uint64
	// lostAt is when the job first found that the target is not a member. It is zero before that.
	lostAt time.Time
	// hasReturned is true if the target has rejoined or has a new daemon. The job then fails.
	hasReturned bool
}

func (w *watchdogWait) wasResetSent() bool  { return w.resetSentTo != 0 }
func (w *watchdogWait) wasTargetLost() bool { return !w.lostAt.IsZero() }

// isProvableByWatchdog reports whether waiting can prove the action of a job. A watchdog cannot unfence a node, and a
// job without a timeout would succeed at once.
func isProvableByWatchdog(j fence.Job) bool { return j.TimeoutMS > 0 && j.Action != fence.On }

// updateWatchdogWait sets the time at which a watchdog job is due. Call it when a job arrives and after each change of
// the view.
func (c *Core) updateWatchdogWait(now time.Time, j *job) {
	w := &j.watchdog
	if !j.byWatchdog() || w.hasReturned {
		return
	}
	target := c.nodeByName(j.Job.Target)
	hasNewDaemon := w.wasResetSent() && w.resetSentTo != target.Incarnation
	switch {
	case !target.Online: // or a remote node, which views do not include
		j.waitForLostTarget(now, target)
	case w.wasTargetLost() || hasNewDaemon:
		// The target may have rebooted before the wait ended. Repeating the request would cause a reset loop.
		w.hasReturned = true
		j.dueAt = now
	case !w.wasResetSent():
		w.resetSentTo = target.Incarnation
		// A node that has reset itself stays a member for one tolerance, which is as long as a lease.
		j.dueAt = now.Add(milliseconds(j.Job.TimeoutMS + j.Job.LeaseMS))
		c.log(fmt.Sprintf("requesting node %s to reset itself", target.Name))
		c.send(Send{To: target.ID, Kind: kindReset}, nil)
	}
}

// waitForLostTarget makes a watchdog job due one timeout after the end of the target's lease. The target feeds its
// watchdog until then.
func (j *job) waitForLostTarget(now time.Time, target controller.Node) {
	timeout := milliseconds(j.Job.TimeoutMS)
	if !j.watchdog.wasTargetLost() {
		j.watchdog.lostAt = now
		j.dueAt = now.Add(timeout)
		// Unless the DC has waited for the end of the lease, a member may have renewed it until this view.
		mayHoldLease := j.watchdog.wasResetSent() || j.Job.AwaitsLease
		if mayHoldLease && isClusterNode(target) {
			j.dueAt = j.dueAt.Add(milliseconds(j.Job.LeaseMS))
		}
	}
	// LeaseEnd is known only on the DC, once the view is open. It can be more than one tolerance away, for example if
	// the lease was granted before the tolerance was lowered.
	if resetBy := target.LeaseEnd.Add(timeout); resetBy.After(j.dueAt) {
		j.dueAt = resetBy
	}
}

// endWatchdogWait replies to a watchdog job that is due. The job succeeds only if its target has stayed lost. A target
// that was a member during the wait may have had a lease and fed its watchdog, so the wait proves no reset.
func (c *Core) endWatchdogWait(now time.Time, j *job) {
	switch {
	case j.watchdog.hasReturned:
		c.reply(now, j, fence.Reply{TargetReturned: true, Reason: rejoinedEarlyReason})
	case c.nodeByName(j.Job.Target).Online:
		c.reply(now, j, fence.Reply{Reason: "the node is still a member, so it has not reset itself"})
	case !mayConfirmReset(now, j):
		c.reply(now, j, violationReply)
	default:
		c.reply(now, j, fence.Reply{OK: true})
	}
}

const rejoinedEarlyReason = "the node rejoined before stonith-watchdog-timeout had passed, " +
	"so its reset is not proven. It may have rebooted: check its uptime before you fence it again. " +
	"If it boots that fast, raise SBD_DELAY_START"
