package lrm

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// RestoreAttr is an attribute of a probe on a remote node whose history the cluster has just erased. The agent does not
// get it.
const RestoreAttr = "CRM_meta_gpcs_restore"

// The value of RestoreAttr is a comma-separated list of these items.
const (
	// RestoreFailure requests the last failure. It implies that only gpcsd on the router has restarted.
	RestoreFailure = "failure"
	// RestoreParameters requests the parameters with which the resource runs.
	RestoreParameters = "parameters"
	// RestoreMonitor requests a last run of the interrupted monitor if the probe finds nothing; see rerunMonitor.
	RestoreMonitor = "monitor"
)

// takeRestoreRequest removes RestoreAttr from a job. A probe on a remote node that does not request the failure follows
// a cleanup or a reconnection, and clears it.
func (c *Core) takeRestoreRequest(r *resource, j *job) {
	if !c.isRemote || !j.op.Probe() {
		return
	}
	j.restore = strings.FieldsFunc(j.op.Attr(RestoreAttr), func(c rune) bool { return c == ',' })
	if !j.restores(RestoreFailure) {
		c.clearFailure(r)
	}
	j.op.Attrs = withoutAttr(j.op.Attrs, RestoreAttr)
}

// restores reports whether the job's RestoreAttr had the item.
func (j *job) restores(item string) bool { return slices.Contains(j.restore, item) }

func withoutAttr(attrs []value.Attr, name string) []value.Attr {
	return slices.DeleteFunc(slices.Clone(attrs), func(a value.Attr) bool { return a.Name == name })
}

// restoreHistory adds to the first result after a join what the DC has erased and no probe can find: the last failure,
// and the parameters with which the resource runs. The cluster then still applies a change of the parameters.
func (c *Core) restoreHistory(r *resource, j *job, res *ophistory.Result) {
	wasHistoryErased := r.hasRejoined || len(j.restore) > 0
	if !wasHistoryErased || !becomesLastOperation(res) {
		return
	}
	r.hasRejoined = false
	e := r.entry
	res.Recovered = e.Recovered
	hasStayedInactive := res.Op.Probe() && notRunning(res.Outcome) && !e.Active
	res.RecoveredApplies = hasStayedInactive && !e.IsMoot && !c.isRemote
	if j.restores(RestoreFailure) { // a member reports the failure in its record
		res.Unrecovered = e.unrecovered()
	}
	hasFoundResource := res.Op.Probe() && res.Active()
	if hasFoundResource && e.Last != nil && c.mayRestoreParameters(r, j) {
		res.Op.Attrs = withParams(res.Op.Attrs, e.paramsToCompare())
	}
}

// becomesLastOperation reports whether the history stores a result as the resource's last operation.
func becomesLastOperation(res *ophistory.Result) bool {
	return res.Op.IntervalMS == 0 && res.Op.Operation != ophistory.Notify && res.Status != cib.ExecCancelled
}

// paramsToCompare returns the parameters that the scheduler compared with the configuration before the history was
// erased, or nil if it compared none. e.Last must not be nil.
func (e Entry) paramsToCompare() []value.Attr {
	switch last := e.Last.Op; {
	case last.Attr("CRM_meta_"+ophistory.BeforeRestart) != "":
		// A restart for changed parameters has begun. Its demotion already has the new ones.
		return cloneAttrs(e.Attrs)
	case last.Operation == ophistory.Demote: // the scheduler does not compare the parameters of a demotion
		return nil
	default:
		return cloneAttrs(last.Attrs)
	}
}

// mayRestoreParameters reports false if single operations of a resource have parameters of their own. The scheduler
// would take the parameters of a start, in the result of a probe, for a change.
func (c *Core) mayRestoreParameters(r *resource, j *job) bool {
	if c.isRemote || c.doc == nil { // without a CIB, the probe has to say it
		return j.restores(RestoreParameters)
	}
	return !c.configReader().HasActionParameters(primitiveID(r.rsc.ID))
}
