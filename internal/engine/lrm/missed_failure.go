package lrm

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A service can crash between its last monitor and the probe that follows a restart of gpcsd. The scheduler would take the
// result of that probe for a cleanly stopped resource, and start it without a stop, a fail count or its on-fail action.

// recordMissedFailure handles the first result of a resource whose monitor was interrupted. If that is a probe that does not
// find the resource, it records a failure of the monitor, and returns true.
func (c *Core) recordMissedFailure(now Now, r *resource, j *job, probe ophistory.Result) bool {
	monitor, e := r.interruptedMonitor, r.entry
	if probe.Op.Operation == ophistory.Notify || probe.Status == cib.ExecCancelled || j.recurring != nil && j.recurring.cancelled {
		return false
	}
	if r.interruptedMonitor = nil; len(r.recurring) == 0 && !c.closed {
		c.forgetMonitor(r)
	}
	if monitor == nil || !probe.Op.Probe() || !notRunning(probe.Outcome) || e.Last == nil || e.Failure != nil || e.Released {
		return false
	}
	hasLostLease := now.NoLease || now.Epoch > 0 // LeaseLost is about to be called
	if hasLostLease || c.isRemote && !j.restores(RestoreMonitor) {
		return false
	}
	failure := probe
	failure.Op = *monitor
	c.out = append(c.out, Ran{failure})
	c.recordResult(r, j, failure)
	return true
}

// reportMissedFailure reports the failure that recordMissedFailure has recorded. It cancels the probe, whose entry would
// replace that failure.
func (c *Core) reportMissedFailure(r *resource, j *job) {
	r.hasRejoined = false
	for _, res := range r.entry.unrecovered() {
		res.IsRepeated = res.Op.IntervalMS == 0
		c.report(res)
	}
	c.report(ophistory.Result{Op: j.op, CallID: j.callID, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}})
}

// ClientLost tells the core of a remote node that its monitors may be cancelled, because the connection has ended.
func (c *Core) ClientLost() {
	for _, r := range c.resources {
		if r.entry.Monitor != nil {
			r.interruptedMonitor = r.entry.Monitor
		}
	}
}

// LeaseLost tells the core that this node has lost its lease, possibly before this daemon started. Other nodes may have taken
// over the resources, so one that a probe does not find has not failed.
func (c *Core) LeaseLost() {
	for _, r := range c.resources {
		r.interruptedMonitor = nil
	}
}

func (c *Core) forgetMonitor(r *resource) {
	if e := r.entry; e.Monitor != nil {
		e.Monitor = nil
		c.save(r, e)
	}
}
