package fencer

import (
	"slices"
	"time"

	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// job is a DC's job that this node has accepted and not yet replied to.
type job struct {
	jobMessage
	from uint32 // node ID of the DC that sent the job
	// dc is the term in which the job arrived. A job from another node becomes invalid when the term changes.
	dc term
	// dueAt is when the job's delay ends. For a watchdog job, awaitReset sets it to the end of the wait.
	dueAt time.Time
	// heldSince is when the job, although due, first had to wait. It is zero if the job has never been held.
	heldSince time.Time
	// heldFor names what the job last waited for.
	heldFor string
	// started is true once the RunDevice effect has been emitted. The job then waits for DeviceFinished.
	started bool
	// endsBy is when a started job has its result at the latest.
	endsBy time.Time
	// withheld is the device's success, which is sent at dueAt; see Job.ProofDelayMS.
	withheld *fence.Reply
	// attempting is true if InForce has allowed the latest attempt, so that the agent may be running.
	attempting bool
	// cancelled is true once the DC has cancelled the job. It prevents further attempts, but does not interrupt a
	// running agent.
	cancelled bool
	// fencedIncarnation is the target's incarnation when the latest attempt began. If the target was not a member or
	// connected, it is the result of lostIncarnation. InForce sets it.
	fencedIncarnation uint64
	// attemptTarget is the target's state when the latest attempt began. InForce sets it. It is zero before the first
	// attempt, and if the target is not a cluster node.
	attemptTarget controller.Node
	// lastUnfencing becomes fence.Reply.LastUnfencing. InForce sets it.
	lastUnfencing string
	// targetRestarted is true if a daemon other than fencedIncarnation has been a member since the latest attempt began.
	targetRestarted bool
	// resetSentTo is the target's incarnation to which awaitReset last sent a reset request, or 0.
	resetSentTo uint64
	// targetLost is true once the wait of a watchdog job is measured from the loss of its target.
	targetLost bool
	// targetReturned is true if the target of a watchdog job was lost and has rejoined.
	targetReturned bool
}

// byWatchdog reports whether the job only waits for the target to reset itself.
func (j *job) byWatchdog() bool { return j.Job.Device.Agent == fence.WatchdogAgent }

// awaitsDevice reports whether the job's device has been started and has not finished.
func (j *job) awaitsDevice() bool { return j.started && j.withheld == nil }

// takesDown reports whether the job powers off or reboots its target.
func (j *job) takesDown() bool {
	return j.Job.Action == fence.Off || j.Job.Action == fence.Reboot
}

// hold postpones a due job by interval. reason names the awaited condition, for the timeout error.
func (j *job) hold(now time.Time, interval time.Duration, reason string) {
	if j.heldSince.IsZero() {
		j.heldSince = now
	}
	j.dueAt, j.heldFor = now.Add(interval), reason
}

// remainingMS returns the job's timeout minus the time for which it has been held. The DC does not know of the hold,
// and the agent must have ended by the time the DC tries another device.
func (j *job) remainingMS(now time.Time) int64 {
	if j.heldSince.IsZero() {
		return j.Job.TimeoutMS
	}
	return j.Job.TimeoutMS - now.Sub(j.heldSince).Milliseconds()
}

// handleJob accepts a job. It replies with a failure at once if the job is invalid, for example because the
// sender is not the DC.
func (c *Core) handleJob(now time.Time, from uint32, m jobMessage) {
	j := &job{jobMessage: m, from: from, dc: c.currentTerm(), dueAt: now.Add(time.Duration(m.Job.DelayMS) * time.Millisecond)}
	if !c.isValid(j) {
		c.reply(now, j, fence.Reply{Stale: true, Reason: "the order came from a node that is not the DC"})
		return
	}
	if j.byWatchdog() && (j.Job.TimeoutMS <= 0 || j.Job.Action == fence.On) { // such a job would succeed without a wait
		c.reply(now, j, fence.Reply{Reason: "the node's watchdog cannot be relied on for this action"})
		return
	}
	c.jobs = append(c.jobs, j)
	c.awaitReset(now, j)
}

// isValid reports whether a job may still be executed: it is not cancelled, its sender is still the DC, and the
// quorum or membership that it relied on still exists. If the DC has lost this node in the meantime, it has reassigned
// the job to another member without being able to cancel it here.
func (c *Core) isValid(j *job) bool {
	return !j.cancelled && c.cluster.DC == j.from && (j.from == c.cfg.Self || j.dc == c.currentTerm()) &&
		fence.JobStillValid(j.Quorate, j.Member, c.cluster.View.Quorate, c.named(j.Job.Target).Online)
}

// leasePollInterval is how often a job that waits for the lease is checked again.
const leasePollInterval = 10 * time.Millisecond

// awaitsLease reports whether a job must not start because it would take down its target on the strength of a view
// that may be outdated. A DC that resumes after a pause could otherwise fence a member of the new quorate partition.
func (c *Core) awaitsLease(j *job) bool {
	return c.cluster.NoLease && j.takesDown()
}

// handleCancel marks a job as cancelled.
func (c *Core) handleCancel(id string) {
	if j := c.jobOf(id); j != nil {
		j.cancelled = true
	}
}

func (c *Core) jobOf(id string) *job {
	if i := slices.IndexFunc(c.jobs, func(j *job) bool { return j.ID == id }); i >= 0 {
		return c.jobs[i]
	}
	return nil
}

// runDueJobs starts the device for each job whose delay has ended, and replies to each watchdog job whose wait
// has ended.
func (c *Core) runDueJobs(now time.Time) {
	for _, j := range slices.Clone(c.jobs) {
		switch {
		case j.awaitsDevice() || now.Before(j.dueAt):
		case j.withheld != nil:
			c.finish(now, j, *j.withheld)
		case !j.byWatchdog() && !c.isValid(j) && !c.outlastsViewChange(now, j):
			c.reply(now, j, fence.Reply{Stale: true, Reason: fence.OutdatedReason})
		case !j.heldSince.IsZero() && j.remainingMS(now) <= 0:
			c.reply(now, j, fence.Reply{TimedOut: true, Reason: "timed out waiting for " + j.heldFor})
		case !j.byWatchdog() && c.awaitsLease(j):
			j.hold(now, leasePollInterval, "the membership lease")
		case !j.byWatchdog() && c.awaitsFormerJob(now, j):
			j.hold(now, formerJobPollInterval, "an order of the former DC")
		case !j.byWatchdog():
			j.started, j.endsBy = true, now.Add(time.Duration(j.remainingMS(now)+j.Job.ProofDelayMS)*time.Millisecond)
			c.announceAgents(now)
			if n := c.named(j.Job.Target); n.Online && fence.ByDisk(j.Job.Device.Agent) && j.Job.Action != fence.On {
				c.send(Send{To: n.ID, Kind: kindReset}, nil)
			}
			run := j.Job
			run.DelayMS, run.TimeoutMS, run.TargetID = 0, j.remainingMS(now), c.named(run.Target).ID
			c.out = append(c.out, RunDevice{j.ID, run, j.Goal == fence.Reboot})
		case j.targetReturned:
			c.reply(now, j, fence.Reply{TargetReturned: true, Reason: rejoinedEarlyReason})
		case c.named(j.Job.Target).Online:
			c.reply(now, j, fence.Reply{Reason: "the node is still a member, so it has not reset itself"})
		default:
			c.reply(now, j, fence.Reply{OK: true})
		}
	}
}

const rejoinedEarlyReason = "the node rejoined before stonith-watchdog-timeout had passed, " +
	"so its reset is not proven. It may have rebooted: check its uptime before you fence it again. " +
	"If it boots that fast, raise SBD_DELAY_START"

// InForce reports whether a job is still valid, and records which incarnation of the target the device is about to
// fence. The caller must call it before each attempt. The job of a lost DC could otherwise hit a node that the next
// DC has already fenced and that has since rebooted.
func (c *Core) InForce(id string) bool {
	j := c.jobOf(id)
	if j == nil {
		return false
	}
	j.fencedIncarnation = remotenode.Incarnation(c.cluster.Doc, j.Job.Target) // 0 for cluster nodes
	j.attemptTarget, j.targetRestarted = c.named(j.Job.Target), false
	j.lastUnfencing = fence.LastUnfencing(c.cluster.Doc, j.Job.Target)
	if j.attemptTarget.Online {
		j.fencedIncarnation = j.attemptTarget.Incarnation
	} else if j.attemptTarget.ID != 0 {
		j.fencedIncarnation = c.lostIncarnation(j)
	}
	j.attempting = c.isValid(j) && !c.awaitsLease(j)
	return j.attempting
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
	if j.attemptTarget.ID == 0 || !fence.ByDisk(j.Job.Device.Agent) || len(j.Claim.Devices) != 1 {
		return
	}
	switch n := c.named(j.Job.Target); {
	case n.Online:
		j.targetRestarted = j.targetRestarted || n.Incarnation != j.fencedIncarnation
	case n.Left:
	case j.targetRestarted || !j.attemptTarget.Online && n.LastView != j.attemptTarget.LastView:
		c.out = append(c.out, AbortDevice{j.ID})
		c.reply(now, j, fence.Reply{Aborted: true, Reason: lostAgainReason})
	}
}

const lostAgainReason = "the node rejoined and was lost again before msgwait-timeout had passed; " +
	"if it boots that fast, raise SBD_DELAY_START"

// DeviceFinished handles the outcome of a RunDevice effect.
func (c *Core) DeviceFinished(now time.Time, id string, r fence.Reply) []Effect {
	if j := c.jobOf(id); j != nil {
		r.TargetIncarnation = j.fencedIncarnation
		if r.OK && j.Job.ProofDelayMS > 0 {
			j.withheld, j.dueAt = &r, now.Add(time.Duration(j.Job.ProofDelayMS)*time.Millisecond)
		} else {
			c.finish(now, j, r)
		}
	} else if s := c.queryOf(id); s != nil {
		c.queryFinished(s, id, r)
	} else if round := c.roundOf(id); round != nil {
		c.readingFinished(now, round, r)
	}
	return c.advance(now)
}

// finish reports the outcome of a job whose device has run.
func (c *Core) finish(now time.Time, j *job, r fence.Reply) {
	c.reply(now, j, r)
	c.reportFenced(j, r)
}

// reply removes a job and sends its outcome to the node that gave it.
func (c *Core) reply(now time.Time, j *job, r fence.Reply) {
	c.jobs = slices.DeleteFunc(c.jobs, func(other *job) bool { return other == j })
	m := j.jobMessage
	r.LastUnfencing = j.lastUnfencing
	m.Job, m.Reply = fence.Job{Target: m.Job.Target}, &r
	// A DC that did not give the job has no plan that holds the target, so it needs the proof before the agent's end.
	c.keepProof(now, m, j)
	if j.started {
		c.announceAgents(now) // before the reply, so that no plan has the result of an agent that still counts as running
	}
	c.send(Send{To: j.from, Kind: kindReply}, m)
}
