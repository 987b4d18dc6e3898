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

func (c *Core) block(now Now, r *resource) {
	r.running.unkillable, r.blockedSince = true, now.Time
	c.blocked = append(c.blocked, r)
}

// unblock records that the processes of an unkillable operation have exited.
func (c *Core) unblock(r *resource) {
	c.blocked = slices.DeleteFunc(c.blocked, func(other *resource) bool { return other == r })
	if e := r.entry; e.InFlight != nil && !c.closed {
		e.InFlight = nil
		c.save(r, e)
	}
}

// blockedDeadline returns the time at which a job that is queued behind an unkillable operation fails.
func (r *resource) blockedDeadline(j *job) time.Time {
	timeout := time.Duration(j.op.TimeoutMS) * time.Millisecond
	if timeout <= 0 {
		timeout = option.DefaultTimeout
	}
	if j.due.After(r.blockedSince) {
		return j.due.Add(timeout)
	}
	return r.blockedSince.Add(timeout)
}

// expireBlocked fails the jobs that have waited for their whole timeout behind an unkillable operation. It returns
// the next such deadline, or the zero time if there is none.
func (c *Core) expireBlocked(now Now) (next time.Time) {
	for _, r := range c.blocked {
		var kept []*job
		for _, j := range r.queue {
			switch deadline := r.blockedDeadline(j); {
			case j.op.Operation == ophistory.Delete:
				kept = append(kept, j)
			case now.Before(deadline):
				kept = append(kept, j)
				if next.IsZero() || deadline.Before(next) {
					next = deadline
				}
			default:
				j.began = now
				c.finish(now, r, j, ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout,
					Reason: fmt.Sprintf("An earlier %s action is still running and cannot be killed", r.running.op.Operation)})
			}
		}
		r.queue = kept
	}
	return next
}
