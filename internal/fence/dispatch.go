package fence

import "time"

// phase identifies what a plan is waiting for.
type phase int

const (
	awaitingStart phase = iota // Request.NotBefore or LeaseEnd has not passed; there is no current job
	holdingJob                 // the current job has been chosen but not sent
	awaitingReply              // the current job has been sent
)

// replyGrace is how long a plan waits for a member's reply beyond the timeout of the job.
const replyGrace = 5 * time.Second

// conflictRetry is the maximum interval at which a held job is rechecked for conflicts with other plans.
const conflictRetry = 250 * time.Millisecond

// startsAfterLease reports whether a job for d waits for Request.LeaseEnd. A node feeds its watchdog until then, so the
// wait for its self-fencing cannot begin sooner.
//
// A node that is alone may be in a fencing race. The two nodes' leases can end a whole tolerance apart, which would
// cancel out the delay that decides the race. Such a node writes to the disks at once and postpones the proof instead.
func (p *Plan) startsAfterLease(d Device) bool {
	if ByDisk(d.Agent) {
		isAlone := len(p.req.Members) <= 1
		return !isAlone
	}
	return d.isWatchdog()
}

// hold stores the given Run as the current job. It sends the job unless it is delayed or conflicts with another plan.
//
// If the target is a member, the plan waits for the delay itself instead of leaving it to the executor. If two members
// are to fence each other, the job with the shorter delay is then sent first, regardless of which request arrived
// first.
func (p *Plan) hold(now time.Time, run Run) []Effect {
	if !p.mayIssue(now, run) {
		return p.failAfterViolation()
	}
	if p.isTargetMember() && run.DelayMS > 0 {
		p.dueAt = now.Add(milliseconds(run.DelayMS))
		run.DelayMS = 0
	}
	p.current = run
	p.phase = holdingJob
	return p.dispatch(now)
}

// dispatch sends the held job if it is due and does not conflict with another plan.
func (p *Plan) dispatch(now time.Time) []Effect {
	switch {
	case now.Before(p.dueAt):
		p.deadline = p.dueAt
		return nil
	case p.conflicts():
		p.deadline = now.Add(conflictRetry)
		return nil
	}
	run := p.current
	p.phase = awaitingReply
	p.jobsSent++
	p.actsAt = now.Add(milliseconds(run.DelayMS))
	writesResetMessage := ByDisk(run.Device.Agent) && run.Action != On
	if writesResetMessage && p.actsAt.Before(p.req.LeaseEnd) { // see startsAfterLease
		run.ProofDelayMS = p.req.LeaseEnd.Sub(p.actsAt).Milliseconds() + 1 // rounded up
	}
	p.deadline = p.actsAt.Add(run.maxDuration() + replyGrace)
	return []Effect{run}
}

// maxDuration returns how long the executor may need for the job after its delay.
func (j Job) maxDuration() time.Duration {
	if j.Device.isWatchdog() {
		// If the target is still a member, the watchdog wait restarts when it is lost, so allow for two waits. Each of
		// them includes a tolerance.
		return 2 * milliseconds(j.TimeoutMS+j.LeaseMS)
	}
	return milliseconds(j.TimeoutMS + j.ProofDelayMS)
}

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// conflicts reports whether the held job conflicts with a job that another plan has sent. They conflict if the
// other job fences the held job's executor, or if this plan's target is the other job's executor. Two such jobs
// together could switch both nodes off and leave no node to switch them on. Only a job that has been sent can block
// another, so two plans cannot wait for each other.
func (p *Plan) conflicts() bool {
	if p.isUnfencing() || p.req.Concurrent == nil {
		return false
	}
	for other := range p.req.Concurrent {
		hasSentJob := !other.ended && other.phase == awaitingReply
		if other == p || !hasSentJob || other.isUnfencing() {
			continue
		}
		fencesOurExecutor := other.req.Target == p.current.Node.Name
		runsOnOurTarget := other.current.Node.Name == p.req.Target
		if fencesOurExecutor || runsOnOurTarget {
			return true
		}
	}
	return false
}
