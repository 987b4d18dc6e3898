package lrm

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// updateParams updates the parameters with which the resource is known to run, based on a result. A stop needs them,
// because it would miss the running service with changed parameters.
func (r *resource) updateParams(res ophistory.Result) {
	switch res.Op.Operation {
	case ophistory.Start, ophistory.MigrateFrom, ophistory.Monitor, ophistory.Reload, ophistory.ReloadAgent:
		if res.Active() {
			r.setParams(res)
		} else if res.Op.Probe() && notRunning(res.Outcome) {
			r.formerParams = nil
		}
	case ophistory.Promote, ophistory.Demote:
		// A change of role does not apply new parameters. During a restart, the demote operation already carries the
		// new ones. They are used only if no others are known.
		if res.Active() {
			if r.params == nil {
				r.setParams(res)
			}
			r.formerParams = nil
		}
	case ophistory.Stop:
		if res.Status == cib.ExecDone && res.RC == ophistory.RCOK {
			r.clearParams()
		}
	}
}

// setParams records that a result has found the resource active with the parameters of its operation.
func (r *resource) setParams(res ophistory.Result) {
	if r.params == nil {
		r.since = res.CallID
	}
	r.params = cloneAttrs(res.Op.Attrs)
	r.formerParams = nil
}

// clearParams records that the resource has been stopped.
func (r *resource) clearParams() {
	r.params = nil
	r.formerParams = nil
	r.lastStart = nil
}

// cloneAttrs returns a copy of attrs that is never nil, because nil stands for unknown parameters.
func cloneAttrs(attrs []value.Attr) []value.Attr { return append([]value.Attr{}, attrs...) }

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
	if !j.op.Probe() || !notRunning(out) {
		return false
	}
	former := withoutMeta(r.lastParams())
	if len(former) == 0 || sameAttrs(former, withoutMeta(j.op.Attrs)) {
		return false
	}
	j.firstOutcome = &out
	j.retryAttrs = withParams(j.op.Attrs, former)
	op := j.op
	op.Attrs = j.retryAttrs
	c.runAgent(r, j, op)
	return true
}

// chooseProbeOutcome returns the outcome to report after retryProbe. That is the second one if it found the resource
// active, and the job then gets the parameters of the retry. Otherwise it is the first one.
func (j *job) chooseProbeOutcome(second ophistory.Outcome) ophistory.Outcome {
	if second.Active() {
		j.op.Attrs = j.retryAttrs
		return second
	}
	return *j.firstOutcome
}

// withParams replaces the resource parameters in an operation's attrs with those in params, and keeps its meta
// attributes. An agent finds a running service only with the parameters that have started it, which may no longer be
// the configured ones. If params is nil, those are unknown, and attrs is returned unchanged.
func withParams(attrs, params []value.Attr) []value.Attr {
	if params == nil {
		return attrs
	}
	meta := slices.DeleteFunc(slices.Clone(attrs), func(a value.Attr) bool { return !isMeta(a) })
	return append(meta, withoutMeta(params)...)
}

func isMeta(a value.Attr) bool {
	return strings.HasPrefix(a.Name, "CRM_meta_") || a.Name == "crm_feature_set"
}

func withoutMeta(attrs []value.Attr) []value.Attr {
	return slices.DeleteFunc(slices.Clone(attrs), isMeta)
}

// sameAttrs reports whether two lists have the same attributes, in any order.
func sameAttrs(a, b []value.Attr) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(x value.Attr) bool { return !slices.Contains(b, x) })
}

// Stops returns stop operations for all resources that were last seen active on this node or whose start did not
// succeed, in reverse start order. A demotion precedes the stop of a promoted instance. The caller runs them without
// the DC. For an unfinished start, Stops stores that start's parameters as the resource's.
func (c *Core) Stops() []ophistory.Op {
	var active []*resource
	for _, r := range c.resources {
		if r.params == nil && r.lastStart != nil { // the start may have left something running
			r.params = cloneAttrs(r.lastStart.op.Attrs)
			r.since = r.lastStart.callID
		}
		if r.params != nil && r.rsc.Class != "stonith" {
			active = append(active, r)
		}
	}
	slices.SortFunc(active, func(a, b *resource) int { return cmp.Compare(b.since, a.since) })
	var ops []ophistory.Op
	for _, r := range active {
		// The meta attributes of the resource must stay. Without them, pgsql reports a successful stop and leaves the
		// server running.
		attrs := slices.DeleteFunc(slices.Clone(r.params), describesOperation)
		if r.entry.isPromoted() {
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
