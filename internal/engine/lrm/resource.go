package lrm

import (
	"cmp"
	"slices"
	"strings"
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
	running   *job
	recurring []*recurring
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

	entry Entry // the resource's entry in the operation record
	// listed is true if the latest CIB of this membership has history for the resource. failureListed is true if that
	// history contains the entry's last failure. followCleanups uses them to detect a cleanup.
	listed, failureListed bool
	// isConnected is the stored Entry.Connected.
	isConnected bool
	// hasRejoined is true from when the record is submitted until the next result; see restoreHistory.
	hasRejoined bool
	// awaitsDCProbe is true if the submission of the record has left the probe of an active resource to the DC. probeAbandoned
	// clears it. It has no effect unless hasRejoined is true.
	awaitsDCProbe bool
	// interruptedMonitor is the Entry.healthyMonitor of the previous daemon or connection, until the next result.
	interruptedMonitor *ophistory.Op
	// historyHasFailure is true if that history has a last failure of any operation; see followExpiry.
	historyHasFailure bool
	blockedSince      time.Time // when the running operation was found to be unkillable
	// earlyRuns holds the times at which RunMonitorEarly has recently run a monitor. It outlasts a restart of the resource.
	earlyRuns []time.Time
	recovery  earlyRecovery
}

// job is one run of one operation.
type job struct {
	op        ophistory.Op
	callID    int
	due       time.Time  // when the job became runnable
	epoch     int64      // Now.Epoch when the operation was requested
	recurring *recurring // set for runs of a recurring operation
	id        int        // Run.ID of the latest run
	began     Now
	// firstOutcome is the outcome of a probe that found the resource stopped and is being repeated, either with the
	// parameters retryAttrs or as monitor. It is nil for all other jobs; see retryProbe and rerunMonitor.
	firstOutcome *ophistory.Outcome
	monitor      *ophistory.Op
	retryAttrs   []value.Attr

	// notificationID is the notification.IDAttr that has been removed from op, or "".
	notificationID string
	restore        []string // the items of the RestoreAttr that has been removed from op

	isSilent   bool // the outcome is discarded; see resumeMonitors
	adopted    bool // an earlier daemon started the agent
	unkillable bool // the result has been reported, but the agent's processes are still running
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

// runNext starts the next queued job of a resource, unless a job is already running.
func (c *Core) runNext(now Now, r *resource) {
	for r.running == nil && len(r.queue) > 0 && !c.closed {
		j := r.queue[0]
		r.queue = r.queue[1:]
		if j.recurring != nil && j.recurring.cancelled {
			continue
		}
		j.began = now
		c.takeRestoreRequest(r, j)
		if ophistory.Activates(j.op.Operation) && !j.adopted && (now.NoLease || j.epoch < now.Epoch) {
			// The lease ended after the operation was ordered, so another node may have taken over.
			if j.op.Operation == ophistory.Start && !r.entry.MayBeActive() {
				c.finish(now, r, j, ophistory.NotStarted("the node lost its membership lease"))
				continue
			}
			j.op.Operation = ophistory.Monitor // a probe replaces the pending operation with the real state
		}
		switch j.op.Operation {
		case ophistory.Start, ophistory.MigrateFrom:
			r.lastStart = j
		case ophistory.Demote:
			j.op.Attrs = withFormerClone(j.op.Attrs, r.lastParams())
		case ophistory.Stop:
			j.op.Attrs = stopAttrs(withFormerClone(j.op.Attrs, r.lastParams()), r.lastParams())
		case ophistory.Notify:
			j.notificationID = j.op.Attr(notification.IDAttr)
			j.op.Attrs = withoutAttr(j.op.Attrs, notification.IDAttr)
			if j.notificationID != "" && j.notificationID == r.entry.Notified {
				c.report(ophistory.Result{Op: j.op, CallID: j.callID, RunAt: now.Unix(), RCChange: now.Unix(), IsRepeated: true})
				continue
			}
		case ophistory.Delete:
			c.forget(r)
			c.finish(now, r, j, ophistory.Outcome{})
			continue
		}
		r.running = j
		c.recordBegin(r, j)
		c.run(r, j, j.op)
	}
}

func (c *Core) run(r *resource, j *job, op ophistory.Op) {
	c.lastRun++
	j.id = c.lastRun
	c.running[j.id] = r
	run := Run{ID: j.id, Op: op, Epoch: j.epoch, Adopt: j.adopted}
	if f := r.entry.InFlight; f != nil && f.CallID == j.callID {
		run.CallID = j.callID
	}
	c.out = append(c.out, run)
}

// forget cancels all monitors of a resource and moves params to formerParams. The resource stays in c.resources,
// because its queue keeps later actions from running concurrently.
func (c *Core) forget(r *resource) {
	c.cancelRecurring(r, nil)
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
	j := r.running
	switch {
	case j.unkillable:
		c.unblock(r)
	case j.isSilent:
	case j.adopted && out.Status == cib.ExecCancelled && !c.closed:
		c.adoptedWithoutAgent(now, r, j)
		return c.advance(now)
	case j.monitor != nil:
		c.finishRerun(now, r, j, out)
	case j.firstOutcome == nil && c.retryProbe(r, j, out):
		return c.advance(now)
	default:
		if j.firstOutcome != nil {
			out = j.probeOutcome(out)
		}
		if c.rerunMonitor(now, r, j, out) {
			return c.advance(now)
		}
		c.finish(now, r, j, out)
	}
	r.running = nil
	c.runNext(now, r)
	return c.advance(now)
}

// finish completes a job. If the cluster needs the result, finish records and reports it.
func (c *Core) finish(now Now, r *resource, j *job, out ophistory.Outcome) {
	res := j.result(now, out)
	r.followEarlyRecovery(now, j, &res)
	c.restoreHistory(r, j, &res)
	r.updateParams(res)
	if j.op.Probe() && notRunning(out) {
		// The history was cleaned up and the resource is stopped. Monitors from before the cleanup would report that as
		// a failure.
		c.cancelRecurring(r, (*recurring).expectsActive)
	}
	report := j.recurring == nil || c.finishRecurringRun(now, r, j.recurring, &res, c.causedByWithdrawal(r, out, now.Epoch != j.began.Epoch))
	c.out = append(c.out, Ran{res})
	if report {
		if len(res.Unrecovered) == 0 { // otherwise the cluster gets the failure instead of this probe
			c.recordResult(r, j, res)
		}
		c.report(res)
	}
	c.trackMonitor(r, j, res)
}

func (j *job) result(now Now, out ophistory.Outcome) ophistory.Result {
	return ophistory.Result{Op: j.op, Outcome: out, CallID: j.callID, ExecMS: now.Sub(j.began.Time).Milliseconds(),
		QueueMS: max(0, j.began.Sub(j.due).Milliseconds()), RunAt: j.began.Unix(), RCChange: j.began.Unix()}
}

func notRunning(out ophistory.Outcome) bool {
	return out.Status == cib.ExecDone && out.RC == ophistory.RCNotRunning
}

// updateParams updates the parameters with which the resource is known to run, based on a result.
func (r *resource) updateParams(res ophistory.Result) {
	switch res.Op.Operation {
	case ophistory.Start, ophistory.Monitor, ophistory.Promote, ophistory.Demote, ophistory.MigrateFrom, ophistory.Reload, ophistory.ReloadAgent:
		switch {
		case res.Active():
			if r.params == nil {
				r.since = res.CallID
			}
			// A change of role does not apply new parameters. During a restart, the demote operation already carries
			// the new ones.
			if changesRole := res.Op.Operation == ophistory.Promote || res.Op.Operation == ophistory.Demote; r.params == nil || !changesRole {
				r.params = append([]value.Attr{}, res.Op.Attrs...)
			}
			r.formerParams = nil
		case notRunning(res.Outcome) && res.Op.Probe():
			r.formerParams = nil
		}
	case ophistory.Stop:
		if res.Status == cib.ExecDone && res.RC == ophistory.RCOK {
			r.params, r.lastStart, r.formerParams = nil, nil, nil
		}
	}
}

// lastParams returns the parameters with which the resource runs, or ran when its history was deleted. It returns nil
// if the resource has not been seen active since it was stopped.
func (r *resource) lastParams() []value.Attr {
	if r.params != nil {
		return r.params
	}
	return r.formerParams
}

// retryProbe repeats a probe that found the resource stopped, if the resource was last seen active with different
// parameters. The retry uses those earlier parameters. retryProbe reports whether it repeated the probe.
//
// Suppose that an administrator changes a virtual IP and runs a cleanup before the restart. A probe with the new
// address finds nothing, so the old address would never be stopped. If the second probe finds the resource, the result
// carries the old parameters, which makes the cluster restart it.
func (c *Core) retryProbe(r *resource, j *job, out ophistory.Outcome) bool {
	before := withoutMeta(r.lastParams())
	if !j.op.Probe() || !notRunning(out) || len(before) == 0 || sameAttrs(before, withoutMeta(j.op.Attrs)) {
		return false
	}
	j.firstOutcome, j.retryAttrs = &out, stopAttrs(j.op.Attrs, before)
	op := j.op
	op.Attrs = j.retryAttrs
	c.run(r, j, op)
	return true
}

// probeOutcome returns the outcome to report after retryProbe: the second one if it found the resource active, and the
// first one otherwise.
func (j *job) probeOutcome(second ophistory.Outcome) ophistory.Outcome {
	if second.Active() {
		j.op.Attrs = j.retryAttrs
		return second
	}
	return *j.firstOutcome
}

// stopAttrs returns the attributes for a stop: the meta attributes from given and the resource parameters from last. It
// returns given if last is nil.
func stopAttrs(given, last []value.Attr) []value.Attr {
	if last == nil {
		return given
	}
	own := slices.DeleteFunc(slices.Clone(given), func(a value.Attr) bool { return !isMeta(a) })
	return append(own, withoutMeta(last)...)
}

func isMeta(a value.Attr) bool {
	return strings.HasPrefix(a.Name, "CRM_meta_") || a.Name == "crm_feature_set"
}

func withoutMeta(attrs []value.Attr) []value.Attr {
	return slices.DeleteFunc(slices.Clone(attrs), isMeta)
}

func sameAttrs(a, b []value.Attr) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(x value.Attr) bool { return !slices.Contains(b, x) })
}

// Stops returns stop operations for all resources that were last seen active on this node or whose start did not
// succeed, in reverse start order. A demotion precedes the stop of a promoted instance.
func (c *Core) Stops() []ophistory.Op {
	var found []*resource
	for _, r := range c.resources {
		if r.params == nil && r.lastStart != nil {
			r.params, r.since = append([]value.Attr{}, r.lastStart.op.Attrs...), r.lastStart.callID
		}
		if r.params != nil && r.rsc.Class != "stonith" {
			found = append(found, r)
		}
	}
	slices.SortFunc(found, func(a, b *resource) int { return cmp.Compare(b.since, a.since) })
	var ops []ophistory.Op
	for _, r := range found {
		// The meta attributes of the resource must stay. Without them, pgsql reports a successful stop and leaves the server running.
		attrs := slices.DeleteFunc(slices.Clone(r.params), describesOperation)
		if last := r.entry.Last; last != nil && (last.Op.Operation == ophistory.Promote || last.RC == ophistory.RCPromoted) {
			ops = append(ops, ophistory.Op{Rsc: r.rsc, Operation: ophistory.Demote, Attrs: attrs})
		}
		ops = append(ops, ophistory.Op{Rsc: r.rsc, Operation: ophistory.Stop, Attrs: attrs})
	}
	return ops
}

// describesOperation reports whether an attribute is valid only for the operation that it came with.
func describesOperation(a value.Attr) bool {
	return slices.Contains([]string{"CRM_meta_name", "CRM_meta_interval", "CRM_meta_timeout"}, a.Name) ||
		strings.HasPrefix(a.Name, "CRM_meta_migrate_") || strings.HasPrefix(a.Name, notification.AttrPrefix)
}
