package lrm

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// Unkillable tells the core that a Run has timed out or was aborted, and that its processes survived SIGKILL. The
// outcome is reported now, but the operation stays in flight until Ended. Until then no other operation of the
// resource runs, and each one fails when its timeout expires.
func (c *Core) Unkillable(now Now, id int, out ophistory.Outcome) []Effect {
	if r := c.running[id]; r != nil && !r.running.unkillable {
		c.block(now, r)
		if !r.running.isSilent {
			c.finish(now, r, r.running, out)
		}
	}
	return c.advance(now)
}

// block marks the running job of a resource as unkillable.
func (c *Core) block(now Now, r *resource) {
	r.running.unkillable = true
	r.blockedSince = now.Time
	c.blocked = append(c.blocked, r)
}

// unblock records that the processes of an unkillable operation have exited.
func (c *Core) unblock(r *resource) {
	c.blocked = slices.DeleteFunc(c.blocked, func(other *resource) bool { return other == r })
	// While the core closes, the caller only stops waiting for the processes. The next daemon adopts them.
	if e := r.entry; e.InFlight != nil && !c.closed {
		e.InFlight = nil
		c.saveEntry(r, e)
	}
}

// blockedDeadline returns the time at which a job that is queued behind an unkillable operation fails. Its timeout runs
// only while it is both due and blocked.
func (r *resource) blockedDeadline(j *job) time.Time {
	timeout := milliseconds(j.op.TimeoutMS)
	if timeout <= 0 {
		timeout = option.DefaultTimeout
	}
	if j.due.After(r.blockedSince) {
		return j.due.Add(timeout)
	}
	return r.blockedSince.Add(timeout)
}

// blockedOutcome returns the outcome of a job that has timed out behind the resource's unkillable operation.
func (r *resource) blockedOutcome() ophistory.Outcome {
	return ophistory.Outcome{
		RC:     ophistory.RCError,
		Status: cib.ExecTimeout,
		Reason: fmt.Sprintf("An earlier %s action is still running and cannot be killed", r.running.op.Operation),
	}
}

// expireBlocked fails the jobs that have waited for their whole timeout behind an unkillable operation. It returns
// the next such deadline, or the zero time if there is none.
func (c *Core) expireBlocked(now Now) (next time.Time) {
	for _, r := range c.blocked {
		var kept []*job
		for _, j := range r.queue {
			switch deadline := r.blockedDeadline(j); {
			case j.op.Operation == ophistory.Delete: // it runs no agent, so it has no timeout
				kept = append(kept, j)
			case now.Before(deadline):
				kept = append(kept, j)
				next = earliest(next, deadline)
			default:
				j.began = now
				c.finish(now, r, j, r.blockedOutcome())
			}
		}
		r.queue = kept
	}
	return next
}
