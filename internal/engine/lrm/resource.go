package lrm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// resource is the state of one resource instance, including its queue of operations.
type resource struct {
	rsc   graph.Resource // definition from the latest operation
	queue []*job
	// running is the job whose agent has not exited yet, or nil. No other job of the resource starts while it is set.
	running *job
	// blockedSince is when the running job was found to be unkillable.
	blockedSince time.Time
	recurring    []*recurring

	// params holds the parameters with which the resource was last seen active, or nil. A stop uses them even if the
	// configuration has changed. A successful stop or a delete clears them.
	params []value.Attr
	since  int // call ID of the operation that first found the resource active
	// lastStart is the latest start or migrate_from since the last successful stop. The resource may be partly active
	// even if that operation failed or never finished.
	lastStart *job
	// formerParams holds the value that params had when the history was deleted. It is cleared as soon as a result
	// shows whether the resource is active.
	formerParams []value.Attr

	// entry is the resource's entry in the operation record. Only Restore and saveEntry change it.
	entry Entry
	// isConnected is the stored Entry.Connected.
	isConnected bool

	// hasHistoryInCIB is true if the latest CIB of this membership has history for the resource. isFailureInCIB is true
	// if that history contains the entry's last failure. followCleanups takes a change to false for a cleanup, so
	// whoever makes the CIB lose them for another reason must clear them first.
	hasHistoryInCIB, isFailureInCIB bool
	// hasAnyFailureInCIB is true if that history has a last failure of any operation. followExpiry sets it.
	hasAnyFailureInCIB bool

	// hasRejoined is true from when the record is submitted without the resource's history until the next result of a
	// one-time operation, or a cleanup. See restoreHistory.
	hasRejoined bool
	// awaitsDCProbe is true if the submission of the record has left the probe of an active resource to the DC.
	// probeAbandoned clears it. It has no effect unless hasRejoined is true.
	awaitsDCProbe bool
	// interruptedMonitor is the Entry.healthyMonitor of the previous daemon or connection, until the next result.
	interruptedMonitor *ophistory.Op

	// wasKilled is set by Killed, and cleared when a start begins or a probe finds the resource active.
	wasKilled bool

	// earlyRuns holds the times at which RunMonitorEarly has recently run a monitor. It outlasts a restart of the
	// resource.
	earlyRuns []time.Time
	recovery  earlyRecovery
}

// resource returns the state of a resource, and creates it if necessary.
func (c *Core) resource(id string) *resource {
	r := c.resources[id]
	if r == nil {
		r = &resource{rsc: graph.Resource{ID: id}}
		c.resources[id] = r
	}
	return r
}

// sortedResources returns the resources by ID, so that the order of effects does not depend on a map.
func (c *Core) sortedResources() []*resource {
	byID := func(a, b *resource) int { return cmp.Compare(a.rsc.ID, b.rsc.ID) }
	return slices.SortedFunc(maps.Values(c.resources), byID)
}

// runNext begins the queued jobs of a resource until one of them runs an agent.
func (c *Core) runNext(now Now, r *resource) {
	for r.running == nil && len(r.queue) > 0 && !c.closed {
		j := r.queue[0]
		r.queue = r.queue[1:]
		if !j.isCancelled() {
			c.beginJob(now, r, j)
		}
	}
}

// beginJob starts the agent of a job, or completes the job if it needs no agent or must not run.
func (c *Core) beginJob(now Now, r *resource, j *job) {
	if j.isRefused {
		c.report(cancelledResult(j.op, j.callID))
		return
	}
	j.began = now
	c.takeRestoreRequest(r, j)
	if ophistory.Activates(j.op.Operation) && j.hasOutlivedLease(now) {
		// Another node may have taken over since the operation was ordered.
		if j.op.Operation == ophistory.Start && !r.entry.MayBeActive() {
			c.finish(now, r, j, ophistory.NotStarted("the node lost its membership lease"))
			return
		}
		j.op.Operation = ophistory.Monitor // a probe replaces the pending operation with the real state
	}
	if j.recurring == nil && r.needsKilledResource(j.op) {
		j.op.Operation = ophistory.Monitor
	}
	switch j.op.Operation {
	case ophistory.Start, ophistory.MigrateFrom:
		r.lastStart = j
		r.wasKilled = false
	case ophistory.Demote:
		j.op.Attrs = withFormerClone(j.op.Attrs, r.lastParams())
	case ophistory.Stop:
		// With changed parameters, the agent would miss the running service and report success.
		j.op.Attrs = withParams(withFormerClone(j.op.Attrs, r.lastParams()), r.lastParams())
	case ophistory.Notify:
		j.notificationID = j.op.Attr(notification.IDAttr)
		j.op.Attrs = withoutAttr(j.op.Attrs, notification.IDAttr)
		if j.notificationID != "" && j.notificationID == r.entry.Notified {
			// The DC has missed the result. The agent must not get the notification twice.
			res := j.successWithoutAgent(now)
			res.IsRepeated = true
			c.report(res)
			return
		}
	case ophistory.Delete:
		c.forgetHistory(r)
		c.finish(now, r, j, ophistory.Outcome{})
		return
	}
	r.running = j
	c.recordBegin(r, j)
	if ophistory.Activates(j.op.Operation) && !c.mayActivate(now, r, j) {
		j.op.Operation = ophistory.Monitor
	}
	c.runAgent(r, j, j.op)
}

// runAgent emits the Run effect for the running job of a resource. op differs from j.op if a probe is being repeated.
func (c *Core) runAgent(r *resource, j *job, op ophistory.Op) {
	c.lastRun++
	j.runID = c.lastRun
	c.running[j.runID] = r
	run := Run{ID: j.runID, Op: op, Epoch: j.epoch, Adopt: j.adopted}
	if r.entry.isInFlight(j.callID) {
		run.CallID = j.callID
	}
	c.out = append(c.out, run)
}

// forgetHistory cancels all monitors of a resource and moves params to formerParams. The resource stays in c.resources,
// because its queue keeps later actions from running concurrently.
func (c *Core) forgetHistory(r *resource) {
	c.cancelAllRecurring(r)
	if r.params != nil {
		r.formerParams = r.params
	}
	r.params = nil
}

// Ended handles the outcome of a Run.
func (c *Core) Ended(now Now, id int, out ophistory.Outcome) []Effect {
	r := c.running[id]
	if r == nil {
		return nil
	}
	delete(c.running, id)
	if !mayAcceptOutcome(r, id) {
		return nil
	}
	if isRunningAgain := c.handleOutcome(now, r, r.running, out); !isRunningAgain {
		r.running = nil
		c.runNext(now, r)
	}
	return c.advance(now)
}

// handleOutcome completes the running job of a resource, or runs another agent for it. It reports whether it did the
// latter.
func (c *Core) handleOutcome(now Now, r *resource, j *job, out ophistory.Outcome) (isRunningAgain bool) {
	// While the core closes, the same status means that the caller has stopped waiting for the agent.
	hasNoAgentToAdopt := j.adopted && out.Status == cib.ExecCancelled && !c.closed
	switch {
	case j.unkillable: // its timeout has already been reported
		c.unblock(r)
		return false
	case j.isSilent:
		return false
	case hasNoAgentToAdopt:
		return c.handleMissingAgent(now, r, j)
	case j.monitor != nil:
		c.finishRerun(now, r, j, out)
		return false
	case c.probeAfterRefusal(r, j, out):
		return true
	}
	// A probe that does not find the resource gets up to two more runs before its result counts.
	if j.firstOutcome != nil {
		out = j.chooseProbeOutcome(out)
	} else if c.retryProbe(r, j, out) {
		return true
	}
	if c.rerunMonitor(now, r, j, out) {
		return true
	}
	c.finish(now, r, j, out)
	return false
}

// finish completes a job. If the cluster needs the result, finish records and reports it, in that order. A daemon that
// exits in between leaves the result to the next one.
func (c *Core) finish(now Now, r *resource, j *job, out ophistory.Outcome) {
	res := j.result(now, out)
	r.followEarlyRecovery(now, j, &res)
	c.restoreHistory(r, j, &res)
	r.updateParams(res)
	if j.op.Probe() && out.Active() {
		r.wasKilled = false
	}
	if j.op.Operation == ophistory.Start && !res.Failed() && !j.hasOutlivedLease(now) { // the lease is back
		c.endRelease(now)
	}
	if j.op.Probe() && notRunning(out) {
		// The history was cleaned up and the resource is stopped. Monitors from before the cleanup would report that as
		// a failure.
		c.cancelRecurring(r, (*recurring).expectsActive)
	}
	mustReport := true
	if j.recurring != nil {
		mustReport = c.finishRecurringRun(now, r, j.recurring, &res, c.isCausedByWithdrawal(now, r, j, out))
	}
	c.out = append(c.out, Ran{res})
	if mustReport {
		if len(res.Unrecovered) == 0 { // otherwise the cluster gets the failure instead of this probe
			c.recordResult(r, j, res)
		}
		c.report(res)
	}
	c.trackMonitor(r, j, res)
}
