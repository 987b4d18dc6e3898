package lrm

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// At the end of its lease, a node kills the resources that it has promised to release. The caller cancels their running
// agents, and refuses all their actions until a stop has run. The core runs that stop without waiting for a DC. A probe
// would not do, because some agents report a killed service as failed, and others as still running.

// KilledResource is a resource instance that the node has killed.
type KilledResource struct {
	ID string
	// Attrs are those of the action that has started or found the resource. They apply if the record has none.
	Attrs []value.Attr
}

// Killed stops the resources that the node has killed. Their monitors end, so that no failure is counted.
func (c *Core) Killed(now Now, resources []KilledResource) []Effect {
	for _, killed := range resources {
		r := c.resources[killed.ID]
		if r == nil || c.closed {
			continue
		}
		c.hasKilled = true
		r.wasKilled = true
		c.cancelAllRecurring(r)
		c.saveMonitors(r)
		c.schedule(now, noDelay, r, newJob(now, c.unscheduledStop(now, r, killed.Attrs), c.newCallID()))
	}
	return c.advance(now)
}

// unscheduledStop returns a stop of the resource that does not belong to any transition.
func (c *Core) unscheduledStop(now Now, r *resource, attrs []value.Attr) ophistory.Op {
	if r.entry.Active {
		attrs = r.entry.Attrs
	}
	timeout := max(option.DefaultTimeout, milliseconds(r.entry.TimeoutMS))
	if c.doc != nil {
		configured := c.configReader().Operation(primitiveID(r.rsc.ID), ophistory.Stop, now.Unix()).Timeout()
		timeout = max(option.DefaultTimeout, configured)
	}
	key := cib.TransitionKey{TargetRC: ophistory.RCOK, UUID: cib.NoTransition}
	return ophistory.Op{
		Rsc:           r.rsc,
		Operation:     ophistory.Stop,
		TimeoutMS:     timeout.Milliseconds(),
		Attrs:         slices.DeleteFunc(slices.Clone(attrs), describesOperation),
		TransitionKey: key.String(),
	}
}

// needsKilledResource reports whether an operation would fail only because its resource has been killed. The DC may have
// ordered it before it learned of the stop.
func (r *resource) needsKilledResource(op ophistory.Op) bool {
	switch {
	case !r.wasKilled:
		return false
	case op.IntervalMS > 0:
		return ophistory.TargetRC(op.TransitionKey) != ophistory.RCNotRunning
	}
	return ChangesState(op.Operation) && !isStart(op.Operation) &&
		op.Operation != ophistory.Stop && op.Operation != ophistory.Delete
}

// probeAfterRefusal runs a probe in place of an activation that the caller has refused for lack of a lease, and reports
// whether it did. The refusal says "not running", which is wrong for a resource that was already active.
func (c *Core) probeAfterRefusal(r *resource, j *job, out ophistory.Outcome) bool {
	isRefused := out.Status == cib.ExecCancelled && out.RC == ophistory.RCNotRunning
	if !isRefused || !ophistory.Activates(j.op.Operation) || !r.entry.Active || c.closed {
		return false
	}
	j.op.Operation = ophistory.Monitor
	c.runAgent(r, j, j.op)
	return true
}

// IsUnpromoted reports whether the resource is known to be active without being promoted, or about to be.
func (e Entry) IsUnpromoted() bool {
	isKnown := e.Active && e.Last != nil && e.Failure == nil && e.Run != inDoubt
	isBeingActivated := e.InFlight != nil && ophistory.Activates(e.InFlight.Op.Operation)
	return isKnown && !e.isPromoted() && !isBeingActivated
}
