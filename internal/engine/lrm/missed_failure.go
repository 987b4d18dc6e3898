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
// If the probe does not find the resource, the node runs the interrupted monitor once more and uses that result. The probe
// alone does not prove a failure, because some agents, such as dnsupdate, report "not running" to every probe.

// trackMonitor updates Entry.Monitors and resource.interruptedMonitor after a job has finished.
func (c *Core) trackMonitor(r *resource, j *job, res ophistory.Result) {
	isCancelled := res.Status == cib.ExecCancelled || j.recurring != nil && j.recurring.cancelled
	if c.closed || isCancelled || res.Op.Operation == ophistory.Notify {
		return
	}
	if !c.isRemote || j.recurring == nil || !worksInExpectedRole(res) { // a remote node's monitors continue without a connection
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

// mustBeActive reports whether the resource that a probe looks for was being monitored, and cannot have been recovered elsewhere.
func (c *Core) mustBeActive(now Now, r *resource, probe *job) bool {
	e := r.entry
	return r.interruptedMonitor != nil && e.Last != nil && e.Failure == nil && !e.Released && c.hasKeptLease(now) &&
		(!c.isRemote || probe.restores(RestoreMonitor))
}

// rerunMonitor runs the interrupted monitor if a probe has not found the resource, and reports whether it did.
func (c *Core) rerunMonitor(now Now, r *resource, j *job, out ophistory.Outcome) bool {
	if c.closed || !j.op.Probe() || !notRunning(out) || !c.mustBeActive(now, r, j) {
		return false
	}
	j.firstOutcome, j.monitor = &out, r.interruptedMonitor
	c.run(r, j, *j.monitor)
	return true
}

// finishRerun completes a probe with the outcome of rerunMonitor.
func (c *Core) finishRerun(now Now, r *resource, j *job, out ophistory.Outcome) {
	failure := j.result(now, out)
	failure.Op = *j.monitor
	switch {
	case out.Status == cib.ExecCancelled || worksInExpectedRole(failure):
		c.finish(now, r, j, out)
		return
	case !c.mustBeActive(now, r, j):
		c.finish(now, r, j, *j.firstOutcome)
		return
	}
	c.out = append(c.out, Ran{failure})
	c.recordResult(r, j, failure)
	if c.isRemote {
		c.finish(now, r, j, *j.firstOutcome) // restoreHistory adds the failure
		return
	}
	c.trackMonitor(r, j, failure)
	r.hasRejoined = false
	for _, res := range r.entry.unrecovered() {
		res.IsRepeated = res.Op.IntervalMS == 0
		c.report(res)
	}
	// The entry of a completed probe would replace the failure.
	c.report(ophistory.Result{Op: j.op, CallID: j.callID, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}})
}

// SnapshotMonitors notes which resources of a remote node are being monitored. Call it when the cluster's connection ends or is
// replaced, before the monitors are cancelled.
func (c *Core) SnapshotMonitors() {
	for _, r := range c.resources {
		r.interruptedMonitor = r.entry.healthyMonitor()
	}
}
