package lrm

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// RestoreAttr is an attribute of a probe on a remote node whose history the cluster has just erased. The agent does not get it.
const RestoreAttr = "CRM_meta_gpcs_restore"

// The values of RestoreAttr.
const (
	RestoreFailure = "failure"
	RestoreAll     = "failure,parameters"
	// RestoreMonitor may follow either value. A resource that was being monitored has then failed if the probe does not find it.
	RestoreMonitor = ",monitor"
)

// takeRestoreRequest removes RestoreAttr from a job. A probe on a remote node that lacks the attribute follows a
// cleanup, a fencing or a long absence, and clears the failure.
func (c *Core) takeRestoreRequest(r *resource, j *job) {
	if !c.isRemote || !j.op.Probe() {
		return
	}
	if j.restore = j.op.Attr(RestoreAttr); j.restore == "" {
		c.clearFailure(r)
	}
	j.op.Attrs = withoutAttr(j.op.Attrs, RestoreAttr)
}

func withoutAttr(attrs []value.Attr, name string) []value.Attr {
	return slices.DeleteFunc(slices.Clone(attrs), func(a value.Attr) bool { return a.Name == name })
}

// restoreHistory adds to the first result after a join what the DC has erased and no probe can find: the last failure, and the
// parameters with which the resource runs. The cluster then still applies a change of the parameters.
func (c *Core) restoreHistory(r *resource, j *job, res *ophistory.Result) {
	if !r.hasRejoined && j.restore == "" || res.Op.IntervalMS > 0 || res.Op.Operation == ophistory.Notify || res.Status == cib.ExecCancelled {
		return
	}
	e := r.entry
	r.hasRejoined, res.Recovered = false, e.Recovered
	if j.restore != "" { // a member reports the failure in its record
		res.Unrecovered = e.unrecovered()
	}
	if !res.Op.Probe() || !active(res.Outcome) || e.Last == nil || e.Released || !c.mayRestoreParameters(r, j) {
		return
	}
	switch last := e.Last.Op; {
	case last.Attr("CRM_meta_"+ophistory.BeforeRestart) != "":
		res.Op.Attrs = stopAttrs(res.Op.Attrs, append([]value.Attr{}, e.Attrs...))
	case last.Operation != ophistory.Demote: // the scheduler does not compare the parameters of a demotion
		res.Op.Attrs = stopAttrs(res.Op.Attrs, append([]value.Attr{}, last.Attrs...))
	}
}

// mayRestoreParameters reports false if single operations of a resource have parameters of their own. The scheduler would take
// the parameters of a start, in the result of a probe, for a change.
func (c *Core) mayRestoreParameters(r *resource, j *job) bool {
	if c.isRemote || c.doc == nil {
		return strings.HasPrefix(j.restore, RestoreAll)
	}
	primitive, _, _ := strings.Cut(r.rsc.ID, ":")
	return !c.config().HasActionParameters(primitive)
}
