package fence

import "time"

// phase identifies what a plan is waiting for.
type phase int

const (
	awaitingSilence phase = iota // Request.NotBefore or LeaseEnd has not passed; there is no current job
	holdingJob                   // the current job has been chosen but not sent
	awaitingReply                // the current job has been sent
)

// conflictRetry is the maximum interval at which a held job is rechecked for conflicts with other plans.
const conflictRetry = 250 * time.Millisecond

// startsAfterLease reports whether a job for d waits for Request.LeaseEnd.
//
// A node that is alone may be in a fencing race. The two nodes' leases can end a whole tolerance apart, which would
// cancel out the delay that decides the race. Such a node writes to the disks at once and postpones the proof instead.
func (p *Plan) startsAfterLease(d Device) bool {
	return d.Agent == WatchdogAgent || ByDisk(d.Agent) && len(p.req.Members) > 1
}

// hold stores the given Run as the current job. It sends the job unless it is delayed or conflicts with another plan.
//
// If the target is a member, the plan waits for the delay itself instead of leaving it to the executor. If two members
// are to fence each other, the job with the shorter delay is then sent first, regardless of which request arrived
// first.
func (p *Plan) hold(now time.Time, run Run) []Effect {
	if p.target != (Member{}) && run.DelayMS > 0 {
		p.dueAt, run.DelayMS = now.Add(time.Duration(run.DelayMS)*time.Millisecond), 0
	}
	p.running, p.phase = run, holdingJob
	return p.dispatch(now)
}

// dispatch sends the held job if it is due and does not conflict with another plan.
func (p *Plan) dispatch(now time.Time) []Effect {
	run := p.running
	switch {
	case now.Before(p.dueAt):
		p.deadline = p.dueAt
		return nil
	case p.conflicts():
		p.deadline = now.Add(conflictRetry)
		return nil
	}
	p.phase = awaitingReply
	p.sent++
	p.actsAt = now.Add(time.Duration(run.DelayMS) * time.Millisecond)
	if ByDisk(run.Device.Agent) && run.Action != On && p.actsAt.Before(p.req.LeaseEnd) {
		run.ProofDelayMS = p.req.LeaseEnd.Sub(p.actsAt).Milliseconds() + 1
	}
	timeoutMS := run.TimeoutMS + run.ProofDelayMS
	// If the target is still a member, the watchdog wait restarts when it is lost, so allow for two waits. Each of them
	// includes a tolerance.
	if run.Device.Agent == WatchdogAgent {
		timeoutMS += 2*run.LeaseMS + run.TimeoutMS
	}
	p.deadline = p.actsAt.Add(time.Duration(timeoutMS)*time.Millisecond + replyGrace)
	return []Effect{run}
}

// conflicts reports whether the held job conflicts with a job that another plan has sent. They conflict if the
// other job fences the held job's executor, or if this plan's target is the other job's executor. Two such jobs
// together could switch both nodes off and leave no node to switch them on. Only a job that has been sent can block
// another, so two plans cannot wait for each other.
func (p *Plan) conflicts() bool {
	if p.req.Action == On || p.req.Concurrent == nil {
		return false
	}
	for other := range p.req.Concurrent {
		if other == p || other.ended || other.phase != awaitingReply || other.req.Action == On {
			continue
		}
		if other.req.Target == p.running.Node.Name || other.running.Node.Name == p.req.Target {
			return true
		}
	}
	return false
}
