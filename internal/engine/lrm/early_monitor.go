package lrm

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A resource gets a maximum of maxEarlyRuns early monitors in any earlyRunWindow. Without the limit, a service that
// crashes soon after each start would be restarted as fast as its agent allows.
const (
	maxEarlyRuns   = 5
	earlyRunWindow = time.Minute
)

// An early restart can meet the cause of the crash, such as a lack of memory, which polling would have outwaited. A
// failed start is therefore retried until the monitor's interval has passed since the crash, for a maximum of
// maxRetryTime. The delay before a retry is firstRetryDelay, and then doubles. That keeps it below systemd's limit of
// five starts in 10 s.
const (
	maxRetryTime    = 30 * time.Second
	firstRetryDelay = 2 * time.Second
)

// earlyRecovery is the recovery from a crash that an early monitor has confirmed. It is zero if there is none.
type earlyRecovery struct {
	crashedAt time.Time
	until     time.Time // a start that fails from this time on is final
	retryAt   time.Time // the earliest time of the next start
}

// followEarlyRecovery begins or ends the early recovery of a resource after a job. It marks a start that has failed
// during the recovery as premature. It must be called before explainByCrash. Such a start is retried and not counted,
// so that the early monitor causes no ban that polling would have avoided.
func (r *resource) followEarlyRecovery(now Now, j *job, res *ophistory.Result) {
	isEarlyMonitor := j.recurring != nil && j.recurring.crash != ""
	switch {
	case isEarlyMonitor && res.Failed():
		until := now.Add(min(milliseconds(j.op.IntervalMS), maxRetryTime))
		r.recovery = earlyRecovery{crashedAt: now.Time, until: until}
	case res.Op.Operation != ophistory.Start:
	case res.Failed() && now.Before(r.recovery.until):
		r.recovery.scheduleRetry(now.Time)
		res.IsPremature = true
		if res.Status == cib.ExecDone {
			// Other codes ban the resource too. nginx reports any failure of "nginx -t" as "not installed".
			res.RC = ophistory.RCError
		}
	default: // the start has succeeded, or its failure is final
		r.recovery = earlyRecovery{}
	}
}

// scheduleRetry sets retryAt after a premature start. Waiting for as long as has passed since the crash doubles the
// delay. The last retry is at the end of the recovery.
func (e *earlyRecovery) scheduleRetry(now time.Time) {
	delay := now.Sub(e.crashedAt) + firstRetryDelay
	e.retryAt = now.Add(min(delay, e.until.Sub(now)))
}

// retryDelay returns how long an operation has to wait after a premature start.
func (r *resource) retryDelay(now Now, op ophistory.Op) time.Duration {
	if op.Operation != ophistory.Start || !now.Before(r.recovery.retryAt) {
		return 0
	}
	return r.recovery.retryAt.Sub(now.Time)
}

// RunMonitorEarly runs the most frequent recurring monitor of a resource now, because of the crash that cause
// describes. If that monitor is running, it is repeated unless it fails. If it fails without an exit reason, cause
// becomes the reason. refusal says why the monitor keeps its schedule, or is "".
//
// Unlike RunMonitorsNow, it is only an optimization, so it does nothing unless the resource was healthy and
// undisturbed.
func (c *Core) RunMonitorEarly(now Now, rsc, cause string) (refusal string, effects []Effect) {
	r := c.resource(rsc)
	t := r.fastestMonitor()
	r.earlyRuns = slices.DeleteFunc(r.earlyRuns, func(at time.Time) bool { return now.Sub(at) >= earlyRunWindow })
	if refusal := r.earlyRunRefusal(now, t); refusal != "" {
		return refusal, nil
	}
	r.earlyRuns = append(r.earlyRuns, now.Time)
	t.crash = cause
	if r.running != nil { // this is a run of t, which may have missed the crash
		t.outdated = true
	}
	for i, d := range c.delayed {
		if d.job.recurring == t {
			c.delayed[i].at = now.Time
			c.invalidateNextDue()
		}
	}
	return "", c.advance(now)
}

// earlyRunRefusal returns the reason why the monitor t, which may be nil, must not run early, or "" if it may.
func (r *resource) earlyRunRefusal(now Now, t *recurring) string {
	isOtherJobRunning := r.running != nil && r.running.recurring != t
	switch {
	case t == nil:
		return "the resource has no recurring monitor"
	case now.NoLease:
		return "this node has no membership lease"
	case isOtherJobRunning || len(r.queue) > 0:
		return "another operation is in progress"
	case !t.failures.healthy || t.failures.failures > 0: // a second early run would use up the failure-threshold
		return "the monitor has not succeeded since it began or last failed"
	case t.crash != "":
		return "the monitor is already running early"
	case len(r.earlyRuns) >= maxEarlyRuns:
		return "the resource has crashed too often in the last minute"
	}
	return ""
}

// fastestMonitor returns the recurring monitor with the shortest interval that expects the resource to be active, or
// nil.
func (r *resource) fastestMonitor() (fastest *recurring) {
	for _, t := range r.recurring {
		if t.op.Operation != ophistory.Monitor || !t.expectsActive() {
			continue
		}
		if fastest == nil || t.op.IntervalMS < fastest.op.IntervalMS {
			fastest = t
		}
	}
	return fastest
}

// explainByCrash gives the failure of an early run the crash as its reason, unless the agent has given one.
func (t *recurring) explainByCrash(res *ophistory.Result) {
	if res.Failed() && res.Reason == "" {
		res.Reason = t.crash
	}
	// An outdated run that succeeds is repeated, and the repetition is the early run.
	if res.Failed() || !t.outdated {
		t.crash = ""
	}
}
