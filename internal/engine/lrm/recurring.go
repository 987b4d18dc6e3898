package lrm

import (
	"slices"
	"time"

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
	hasRun   bool // false during the start-delay
	// failureCleared is true if last is a failure that the CIB no longer shows, so that the next result is reported even
	// if it is the same.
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
	c.schedule(now, time.Duration(j.op.StartDelayMS)*time.Millisecond, r, j)
}

// reportExpected reports the expected result for an operation whose first run is delayed by start-delay or
// interval-origin. The delay can be hours, and the DC withholds all related actions until it has the first result.
func (c *Core) reportExpected(now Now, t *recurring) {
	expected := ophistory.Outcome{RC: max(ophistory.RCOK, ophistory.TargetRC(t.op.TransitionKey))}
	t.reported, t.last = true, ophistory.Result{Op: t.op, Outcome: expected, CallID: t.callID, RunAt: now.Unix(), RCChange: now.Unix()}
	c.report(t.last)
}

// finishRecurringRun handles the result of one run and schedules the next run. It reports whether the result must be
// sent to the cluster, which is true for the first result and for each change; see also Op.ReportsEveryRun. If suppress
// is true, or the result is a tolerated failure, it is not sent.
func (c *Core) finishRecurringRun(now Now, r *resource, t *recurring, res *ophistory.Result, suppress bool) bool {
	if t.cancelled && !r.lostBeforeStop(res.Outcome) || res.Status == cib.ExecCancelled {
		return false
	}
	t.explainByCrash(res)
	if !suppress && t.failures.Tolerate(c.doc, res, now.Unix()) {
		suppress = true
		c.out = append(c.out, Tolerated{*res})
	}
	changed := !suppress && (!t.reported || t.failureCleared || t.last.RC != res.RC || t.last.Status != res.Status)
	if changed {
		// The history orders results by whole seconds, so each change needs a later timestamp.
		res.RCChange = max(res.RunAt, t.last.RCChange+1)
		t.reported, t.last, t.failureCleared = true, stored(*res), false
	}
	res.RCChange = t.last.RCChange
	delay := time.Duration(t.op.IntervalMS) * time.Millisecond
	if t.outdated && !res.Failed() {
		delay = 0
	}
	t.outdated = false
	if !c.closed && !t.cancelled {
		c.addDelayed(delayedJob{now.Add(delay), r, &job{op: t.op, callID: t.callID, recurring: t}})
	}
	return changed || t.op.ReportsEveryRun && !suppress
}

// lostBeforeStop reports whether a monitor has found a remote connection lost just as the connection's stop arrived. The
// loss also fails the actions on the remote node, and the DC can react to those before this monitor has ended.
func (r *resource) lostBeforeStop(out ophistory.Outcome) bool {
	return r.rsc.RemoteConnection() && out.Status == cib.ExecError && len(r.queue) > 0 && r.queue[0].op.Operation == ophistory.Stop
}

// cancelRecurring cancels the recurring operations that match, or all if match is nil, and returns their number. Their
// delayed and queued runs are dropped, and a running agent is killed. An operation without a result so far is reported
// as cancelled.
func (c *Core) cancelRecurring(r *resource, match func(*recurring) bool) int {
	var kept []*recurring
	for _, t := range r.recurring {
		if match != nil && !match(t) {
			kept = append(kept, t)
			continue
		}
		t.cancelled, c.nextDue = true, time.Time{}
		if !t.reported && !c.closed {
			// The DC is waiting for the first result, so report the cancellation.
			c.report(ophistory.Result{Op: t.op, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}, CallID: t.callID})
		}
		if r.running != nil && r.running.recurring == t {
			c.out = append(c.out, Abort{r.running.id})
		}
	}
	n := len(r.recurring) - len(kept)
	if r.recurring = kept; n > 0 && !c.closed {
		c.saveMonitors(r)
	}
	return n
}

// saveMonitors updates Entry.Monitors.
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
		c.save(r, e)
	}
}
