package lrm

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A resource is probed after a restart of gpcsd if it runs on a remote node, or if its record is in doubt. The
// service can crash between its last monitor and that probe. The scheduler would take the result for a cleanly stopped
// resource, and start it without a stop, a fail count or its on-fail action.
//
// If the probe does not find the resource, the node runs the interrupted monitor once more and uses that result. The
// probe alone does not prove a failure, because some agents, such as dnsupdate, report "not running" to every probe.

// trackMonitor updates Entry.Monitors and resource.interruptedMonitor after a job has finished.
func (c *Core) trackMonitor(r *resource, j *job, res ophistory.Result) {
	isCancelled := res.Status == cib.ExecCancelled || j.isCancelled()
	if c.closed || isCancelled || res.Op.Operation == ophistory.Notify {
		return
	}
	// A remote node's monitors continue without a connection. Their successes do not reach the cluster, whose probe is
	// still to come.
	isStillHealthyOnRemote := c.isRemote && j.recurring != nil && worksInExpectedRole(res)
	if !isStillHealthyOnRemote {
		r.interruptedMonitor = nil
	}
	if j.recurring != nil {
		j.recurring.hasRun = true
	}
	c.saveMonitors(r)
}

// healthyMonitor returns a recurring operation that has found the resource active, or nil.
func (e Entry) healthyMonitor() *ophistory.Op {
	if i := slices.IndexFunc(e.Monitors, worksInExpectedRole); i >= 0 {
		return &e.Monitors[i].Op
	}
	return nil
}

// mustBeActive reports whether the resource that a probe looks for was being monitored, and nothing but a crash can
// have stopped it.
func (c *Core) mustBeActive(now Now, r *resource, probe *job) bool {
	wasHealthy := r.interruptedMonitor != nil && r.entry.Last != nil && r.entry.Failure == nil
	switch {
	case !wasHealthy:
		return false
	case r.entry.Released: // an administrator may have stopped it while the node was down
		return false
	case !c.hasKeptLease(now): // it may have been recovered elsewhere
		return false
	case c.isRemote: // a remote node has no lease, so the cluster decides
		return probe.restores(RestoreMonitor)
	}
	return true
}

// rerunMonitor runs the interrupted monitor if a probe has not found the resource, and reports whether it did.
func (c *Core) rerunMonitor(now Now, r *resource, j *job, out ophistory.Outcome) bool {
	hasFoundNothing := j.op.Probe() && notRunning(out)
	if c.closed || !hasFoundNothing || !c.mustBeActive(now, r, j) {
		return false
	}
	j.firstOutcome = &out
	j.monitor = r.interruptedMonitor
	c.runAgent(r, j, *j.monitor)
	return true
}

// finishRerun completes a probe with the outcome of rerunMonitor. It reports a failure only if the monitor confirms
// that the resource is gone, and nothing but a crash explains that.
func (c *Core) finishRerun(now Now, r *resource, j *job, out ophistory.Outcome) {
	res := j.result(now, out)
	res.Op = *j.monitor
	switch {
	case out.Status == cib.ExecCancelled, worksInExpectedRole(res):
		// The monitor overrules the probe. If it was cancelled, so is the probe, because "not running" is unconfirmed.
		c.finish(now, r, j, out)
	case !c.mustBeActive(now, r, j): // for example, the lease has ended while the monitor ran
		c.finish(now, r, j, *j.firstOutcome)
	default:
		c.reportMissedFailure(now, r, j, res)
	}
}

// reportMissedFailure completes a probe by reporting the failure of the interrupted monitor in its place.
func (c *Core) reportMissedFailure(now Now, r *resource, probe *job, failure ophistory.Result) {
	c.out = append(c.out, Ran{failure})
	c.recordResult(r, probe, failure)
	if c.isRemote {
		c.finish(now, r, probe, *probe.firstOutcome) // restoreHistory adds the failure
		return
	}
	c.trackMonitor(r, probe, failure)
	r.hasRejoined = false
	for _, res := range r.entry.unrecovered() {
		res.IsRepeated = res.Op.IntervalMS == 0 // only the monitor's failure is new to the cluster
		c.report(res)
	}
	// The entry of a completed probe would replace the failure.
	c.report(cancelledResult(probe.op, probe.callID))
}

// SnapshotMonitors notes which resources of a remote node are being monitored. Call it when the cluster's connection
// ends or is replaced, before the monitors are cancelled.
func (c *Core) SnapshotMonitors() {
	for _, r := range c.resources {
		r.interruptedMonitor = r.entry.healthyMonitor()
	}
}
