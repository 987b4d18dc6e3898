package lrm

import (
	"slices"
	"time"
)

// delayedJob is a job that will be queued at a later time.
type delayedJob struct {
	at       time.Time
	resource *resource
	job      *job
}

func compareDueTimes(a, b delayedJob) int { return a.at.Compare(b.at) }

// noDelay makes schedule queue a job at once.
const noDelay time.Duration = 0

// schedule queues a job after a delay, or at once if the delay is not positive.
func (c *Core) schedule(now Now, delay time.Duration, r *resource, j *job) {
	if delay > 0 {
		c.addDelayed(now.Add(delay), r, j)
		return
	}
	r.queue = append(r.queue, j)
	c.runNext(now, r)
}

// addDelayed makes the first advance at or after the given time queue a job.
func (c *Core) addDelayed(at time.Time, r *resource, j *job) {
	c.delayed = append(c.delayed, delayedJob{at: at, resource: r, job: j})
	if at.Before(c.nextDue) {
		c.nextDue = at
	}
}

// invalidateNextDue makes the next advance check all delayed jobs.
func (c *Core) invalidateNextDue() { c.nextDue = time.Time{} }

// nextDueTime returns the time of the earliest delayed job, or the zero time if there is none.
func (c *Core) nextDueTime() time.Time {
	if c.nextDue.IsZero() && len(c.delayed) > 0 {
		c.nextDue = slices.MinFunc(c.delayed, compareDueTimes).at
	}
	return c.nextDue
}

// queueDue queues the delayed jobs that are due, and drops the cancelled ones.
func (c *Core) queueDue(now Now) {
	c.invalidateNextDue()
	var due []delayedJob
	c.delayed = slices.DeleteFunc(c.delayed, func(d delayedJob) bool {
		if now.Before(d.at) {
			return d.job.isCancelled()
		}
		due = append(due, d)
		return true
	})
	slices.SortStableFunc(due, compareDueTimes)
	for _, d := range due {
		d.job.due = now.Time
		c.schedule(now, noDelay, d.resource, d.job)
	}
}

// remainingDelay returns the remaining start-delay of a resource's queued state-changing operation. An operation that
// is requested later, such as a probe, must not run before it.
func (c *Core) remainingDelay(now Now, r *resource) (delay time.Duration) {
	for _, d := range c.delayed {
		if d.resource == r && d.job.changesState() {
			// If that operation is due but not queued yet, only a positive delay keeps the new one behind it.
			delay = max(delay, d.at.Sub(now.Time), time.Nanosecond)
		}
	}
	return delay
}
