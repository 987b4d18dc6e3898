package lrm

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// recurring is the state of a recurring operation. All its runs share one call ID.
type recurring struct {
	op     ophistory.Op
	callID int
	// cancelled is set by cancelRecurring and never cleared. Jobs of a cancelled operation are skipped, and their
	// results are not reported, except as lostBeforeStop describes.
	cancelled bool
	// reported is true once a result has been reported, and last is the latest reported result.
	reported bool
	last     ophistory.Result
	// hasRun is true once a run has ended. Before that, last can only be the result that reportExpected has made up.
	hasRun bool
	// failureCleared is true if last is a failure that the CIB no longer shows, so that the next result is reported
	// even if it is the same.
	failureCleared bool
	// outdated is set if RunMonitorsNow or RunMonitorEarly is called during a run, because that run may have missed the
	// state change. finishRecurringRun clears it.
	outdated bool
	// crash is the cause that RunMonitorEarly was given, until the early run has ended. It is "" otherwise.
	crash    string
	failures FailureCounter
}

func (t *recurring) is(operation string, intervalMS int64) bool {
	return t.op.Operation == operation && t.op.IntervalMS == intervalMS
}

// nextJob returns the job for another run.
func (t *recurring) nextJob() *job { return &job{op: t.op, callID: t.callID, recurring: t} }

// isNews reports whether the cluster lacks the state that res shows.
func (t *recurring) isNews(res *ophistory.Result) bool {
	if !t.reported || t.failureCleared {
		return true
	}
	return res.RC != t.last.RC || res.Status != t.last.Status
}

// expectsActive reports whether the monitor expects the resource to be active. It is false for a monitor with the role
// Stopped.
func (t *recurring) expectsActive() bool {
	return ophistory.TargetRC(t.op.TransitionKey) != ophistory.RCNotRunning
}

// addRecurring starts a recurring operation and schedules its first run. It replaces any operation with the same name
// and interval.
func (c *Core) addRecurring(now Now, r *resource, j *job) {
	c.cancelRecurring(r, func(t *recurring) bool { return t.is(j.op.Operation, j.op.IntervalMS) })
	t := &recurring{op: j.op, callID: j.callID}
	j.recurring = t
	r.recurring = append(r.recurring, t)
	if j.op.StartDelayMS > 0 {
		c.reportExpected(now, t)
	}
	c.schedule(now, milliseconds(j.op.StartDelayMS), r, j)
}

// reportExpected reports the expected result for an operation whose first run is delayed by start-delay or
// interval-origin. The delay can be hours, and the DC withholds all related actions until it has the first result.
func (c *Core) reportExpected(now Now, t *recurring) {
	expected := ophistory.Outcome{RC: max(ophistory.RCOK, ophistory.TargetRC(t.op.TransitionKey))}
	t.reported = true
	t.last = ophistory.Result{Op: t.op, Outcome: expected, CallID: t.callID, RunAt: now.Unix(), RCChange: now.Unix()}
	c.report(t.last)
}

// finishRecurringRun handles the result of one run and schedules the next run. It reports whether the result must be
// sent to the cluster, which is true for the first result and for each change; see also Op.ReportsEveryRun. If suppress
// is true, or the result is a tolerated failure, it is not sent.
func (c *Core) finishRecurringRun(now Now, r *resource, t *recurring, res *ophistory.Result, suppress bool) bool {
	if res.Status == cib.ExecCancelled {
		return false
	}
	if t.cancelled && !r.lostBeforeStop(res.Outcome) { // the agent may have been killed, or seen an intermediate state
		return false
	}
	t.explainByCrash(res)
	if !suppress && t.failures.Tolerate(c.doc, res, now.Unix()) {
		suppress = true
		c.out = append(c.out, Tolerated{*res})
	}
	hasChanged := !suppress && t.isNews(res)
	if hasChanged {
		// The history orders results by whole seconds, so each change needs a later timestamp.
		res.RCChange = max(res.RunAt, t.last.RCChange+1)
		t.last = forRecord(*res)
		t.reported = true
		t.failureCleared = false
	}
	res.RCChange = t.last.RCChange

	delay := milliseconds(t.op.IntervalMS)
	if t.outdated && !res.Failed() { // the run may have checked the resource before its state changed
		delay = 0
	}
	t.outdated = false
	if !c.closed && !t.cancelled {
		c.addDelayed(now.Add(delay), r, t.nextJob())
	}
	return !suppress && (hasChanged || t.op.ReportsEveryRun)
}

// RunMonitorsNow runs the recurring operations of a resource immediately, without waiting for their interval. It is for
// callers that know that the resource's state has changed. A run in progress is repeated unless it fails.
//
// Without the lease, a connection to a remote node counts as withdrawn instead. Another node may have taken it over
// while this node was stalled, and a failure would make this node fence a healthy remote node.
func (c *Core) RunMonitorsNow(now Now, rsc string) []Effect {
	switch r := c.resources[rsc]; {
	case r == nil:
	case r.rsc.RemoteConnection() && now.NoLease:
		c.withdrawn[rsc] = true
	default:
		if r.running != nil && r.running.recurring != nil {
			r.running.recurring.outdated = true
		}
		for i, d := range c.delayed {
			if d.resource == r && d.job.recurring != nil && d.at.After(now.Time) {
				c.delayed[i].at = now.Time
				c.invalidateNextDue()
			}
		}
	}
	return c.advance(now)
}

// lostBeforeStop reports whether a monitor has found a remote connection lost just as the connection's stop arrived.
// The loss also fails the actions on the remote node, and the DC can react to those before this monitor has ended.
func (r *resource) lostBeforeStop(out ophistory.Outcome) bool {
	isConnectionLost := r.rsc.RemoteConnection() && out.Status == cib.ExecError
	isStopNext := len(r.queue) > 0 && r.queue[0].op.Operation == ophistory.Stop
	return isConnectionLost && isStopNext
}

// cancelRecurring cancels the recurring operations that match, and returns their number. Their delayed and queued runs
// are dropped, and a running agent is killed. An operation without a result so far is reported as cancelled. The DC
// would otherwise wait for that result.
func (c *Core) cancelRecurring(r *resource, match func(*recurring) bool) (cancelled int) {
	var kept []*recurring
	for _, t := range r.recurring {
		if !match(t) {
			kept = append(kept, t)
			continue
		}
		cancelled++
		t.cancelled = true
		c.invalidateNextDue()
		if !t.reported && !c.closed { // the DC is waiting for the first result
			c.report(cancelledResult(t.op, t.callID))
		}
		if r.running != nil && r.running.recurring == t {
			c.out = append(c.out, Abort{r.running.runID})
		}
	}
	r.recurring = kept
	if cancelled > 0 && !c.closed { // a daemon that exits leaves its monitors in the record, for the next one
		c.saveMonitors(r)
	}
	return cancelled
}

func (c *Core) cancelAllRecurring(r *resource) {
	c.cancelRecurring(r, func(*recurring) bool { return true })
}

// saveMonitors updates Entry.Monitors, if a monitor has been added or removed, or has reported a new result.
func (c *Core) saveMonitors(r *resource) {
	e := r.entry
	var monitors []ophistory.Result
	for _, t := range r.recurring {
		if e.Active && t.hasRun && t.reported {
			monitors = append(monitors, t.last)
		}
	}
	isSame := func(a, b ophistory.Result) bool { return a.CallID == b.CallID && a.RCChange == b.RCChange }
	if !slices.EqualFunc(e.Monitors, monitors, isSame) {
		e.Monitors = monitors
		c.saveEntry(r, e)
	}
}
