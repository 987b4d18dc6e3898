package fencer

import (
	"slices"
	"time"

	"gpcs/internal/fence"
)

// A job that this node has accepted waits for its delay. A watchdog job then only waits for its target to reset itself;
// see watchdog.go. Any other job is held while it must not start, and then runs its device; see attempt.go. Each job
// ends with exactly one reply.

// job is a DC's job that this node has accepted and not yet replied to.
type job struct {
	jobMessage
	from uint32 // node ID of the DC that sent the job
	// orderedIn is the term in which the job arrived. A job from another node becomes invalid when the term changes.
	orderedIn term
	// cancelled is true once the DC has cancelled the job. It prevents further attempts, but does not interrupt a
	// running agent.
	cancelled bool

	// dueAt is when runDueJobs handles the job next. At first, it is the end of the job's delay. hold,
	// updateWatchdogWait and DeviceFinished change it. It has no effect while the device runs.
	dueAt time.Time
	// heldSince is when the job, although due, first had to wait. heldFor names what it last waited for. hold sets
	// both, and nothing clears them.
	heldSince time.Time
	heldFor   string

	// started is true once startDevice has emitted the RunDevice effect. The job then has its result by endsBy.
	started bool
	endsBy  time.Time
	// attempt is the agent's latest attempt. It is zero before the first call of BeginAttempt.
	attempt attempt
	// withheld is the device's success, which is sent at dueAt; see fence.Job.ProofDelayMS. DeviceFinished sets it.
	withheld *fence.Reply

	// watchdog is used only by a watchdog job.
	watchdog watchdogWait
}

// byWatchdog reports whether the job only waits for the target to reset itself.
func (j *job) byWatchdog() bool { return j.Job.Device.Agent == fence.WatchdogAgent }

// byDisk reports whether the job writes a message to the SBD disks.
func (j *job) byDisk() bool { return fence.ByDisk(j.Job.Device.Agent) }

// takesDown reports whether the job powers off, cuts off or reboots its target.
func (j *job) takesDown() bool {
	return j.Job.Action == fence.Off || j.Job.Action == fence.Reboot
}

// completesLevel reports whether the job's success would prove that the target is off. That is true only of the last
// device of a fencing level.
func (j *job) completesLevel() bool { return len(j.Claim.Devices) > 0 }

// isWholeLevel reports whether the job completes a fencing level that has no other device.
func (j *job) isWholeLevel() bool { return len(j.Claim.Devices) == 1 }

// awaitsDevice reports whether the job's device has been started and has not finished.
func (j *job) awaitsDevice() bool { return j.started && j.withheld == nil }

// hold postpones a due job by interval. reason names the awaited condition, for the timeout error.
func (j *job) hold(now time.Time, interval time.Duration, reason string) {
	if !j.wasHeld() {
		j.heldSince = now
	}
	j.dueAt = now.Add(interval)
	j.heldFor = reason
}

func (j *job) wasHeld() bool { return !j.heldSince.IsZero() }

// remainingMS returns the job's timeout minus the time for which it has been held. The DC does not know of the hold,
// and the agent must have ended by the time the DC tries another device.
func (j *job) remainingMS(now time.Time) int64 {
	if !j.wasHeld() {
		return j.Job.TimeoutMS
	}
	return j.Job.TimeoutMS - now.Sub(j.heldSince).Milliseconds()
}

// handleJob accepts a job. It replies with a failure at once if the job is invalid, for example because the
// sender is not the DC.
func (c *Core) handleJob(now time.Time, from uint32, m jobMessage) {
	j := &job{jobMessage: m, from: from, orderedIn: c.currentTerm(), dueAt: now.Add(milliseconds(m.Job.DelayMS))}
	switch {
	case !c.isValid(j):
		c.reply(now, j, fence.Reply{Stale: true, Reason: "the order came from a node that is not the DC"})
	case j.byWatchdog() && !isProvableByWatchdog(j.Job):
		c.reply(now, j, fence.Reply{Reason: "the node's watchdog cannot be relied on for this action"})
	default:
		c.jobs = append(c.jobs, j)
		c.updateWatchdogWait(now, j)
	}
}

// isValid reports whether the DC's decision behind a job still stands. An outdated job could hit a node that the next
// DC has already fenced, and that runs resources again.
func (c *Core) isValid(j *job) bool {
	switch {
	case j.cancelled:
		return false
	case j.from != c.cluster.DC:
		return false
	case j.from != c.cfg.Self && j.orderedIn != c.currentTerm():
		// The DC has restarted and forgotten the job, or it has lost this node for a while. It has then given the job
		// to another member without being able to cancel it here.
		return false
	}
	isTargetMember := c.nodeByName(j.Job.Target).Online
	return fence.JobStillValid(j.Quorate, j.Member, c.cluster.View.Quorate, isTargetMember)
}

// leasePollInterval is how often a job that waits for the lease is checked again.
const leasePollInterval = 10 * time.Millisecond

// awaitsLease reports whether a job must not start because it would take down its target on the strength of a view
// that may be outdated. A DC that resumes after a pause could otherwise fence a member of the new quorate partition.
func (c *Core) awaitsLease(j *job) bool {
	return c.cluster.NoLease && j.takesDown()
}

// handleCancel marks a job as cancelled. The job replies when it is due, or when its agent has ended.
func (c *Core) handleCancel(id string) {
	if j := c.jobByID(id); j != nil {
		j.cancelled = true
	}
}

func (c *Core) jobByID(id string) *job {
	if i := slices.IndexFunc(c.jobs, func(j *job) bool { return j.ID == id }); i >= 0 {
		return c.jobs[i]
	}
	return nil
}

// runDueJobs takes the next step of each job whose wait has ended.
func (c *Core) runDueJobs(now time.Time) {
	for _, j := range slices.Clone(c.jobs) {
		if j.awaitsDevice() || now.Before(j.dueAt) {
			continue
		}
		switch {
		case j.withheld != nil:
			c.finishJob(now, j, *j.withheld)
		case j.byWatchdog():
			c.endWatchdogWait(now, j)
		default:
			c.startOrHold(now, j)
		}
	}
}

// startOrHold starts the device of a due job. It fails the job instead if the job is outdated, and holds it if it may
// still become safe to run.
func (c *Core) startOrHold(now time.Time, j *job) {
	switch {
	case !c.isValid(j) && !c.outlastsViewChange(now, j):
		c.reply(now, j, fence.Reply{Stale: true, Reason: fence.OutdatedReason})
	case j.wasHeld() && j.remainingMS(now) <= 0:
		c.reply(now, j, fence.Reply{TimedOut: true, Reason: "timed out waiting for " + j.heldFor})
	case c.awaitsLease(j):
		j.hold(now, leasePollInterval, "the membership lease")
	case c.awaitsFormerJob(now, j):
		j.hold(now, formerJobPollInterval, "an order of the former DC")
	default:
		c.startDevice(now, j)
	}
}

// startDevice announces the agent of a job to all members, and emits the RunDevice effect.
func (c *Core) startDevice(now time.Time, j *job) {
	if !c.mayStartDevice(j) {
		c.reply(now, j, violationReply)
		return
	}
	target := c.nodeByName(j.Job.Target)
	run := j.Job
	run.DelayMS = 0 // the delay has passed
	run.TimeoutMS = j.remainingMS(now)
	run.TargetID = target.ID

	j.started = true
	j.endsBy = now.Add(milliseconds(run.TimeoutMS + run.ProofDelayMS))
	c.announceAgents(now)
	if j.byDisk() && j.Job.Action != fence.On && target.Online {
		// A member that has lost its disks would not read the message, and would keep its lease.
		c.send(Send{To: target.ID, Kind: kindReset}, nil)
	}
	c.out = append(c.out, RunDevice{ID: j.ID, Job: run, Reboot: j.Goal == fence.Reboot})
}

// DeviceFinished handles the outcome of a RunDevice effect. It ignores the outcome of a job that was aborted.
func (c *Core) DeviceFinished(now time.Time, id string, r fence.Reply) []Effect {
	if j := c.jobByID(id); j != nil {
		c.agentFinished(now, j, r)
	} else if s := c.suspectByQueryID(id); s != nil {
		c.queryFinished(s, id, r)
	} else if round := c.roundByJobID(id); round != nil {
		c.readingFinished(now, round, r)
	}
	return c.advance(now)
}

// agentFinished handles the outcome of a job's agent. The success of an SBD disk job that has started before the end
// of the target's lease is withheld, because the target may have fed its watchdog for that much longer.
func (c *Core) agentFinished(now time.Time, j *job, r fence.Reply) {
	r.TargetIncarnation = j.attempt.incarnation
	if r.OK && j.Job.ProofDelayMS > 0 {
		j.withheld = &r
		j.dueAt = now.Add(milliseconds(j.Job.ProofDelayMS))
		return
	}
	c.finishJob(now, j, r)
}

// finishJob reports the outcome of a job whose device has run.
func (c *Core) finishJob(now time.Time, j *job, r fence.Reply) {
	c.reply(now, j, r)
	c.reportFenced(j, r)
}

// reply removes a job and sends its outcome to the node that gave it.
//
// The order of the messages matters. A DC that did not give the job has no plan that holds the target, so it needs the
// proof before it learns that the agent has ended. The reply comes last, so that no plan has the result of an agent
// that still counts as running.
func (c *Core) reply(now time.Time, j *job, r fence.Reply) {
	c.jobs = slices.DeleteFunc(c.jobs, func(other *job) bool { return other == j })
	r.LastUnfencing = j.attempt.lastUnfencing
	m := j.jobMessage
	m.Job = fence.Job{Target: j.Job.Target} // the receiver needs nothing else
	m.Reply = &r

	c.keepProof(now, m, j)
	if j.started {
		c.announceAgents(now)
	}
	c.send(Send{To: j.from, Kind: kindReply}, m)
}
