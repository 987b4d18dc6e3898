package ophistory

import (
	"fmt"
	"strings"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
)

// origin is the crm-debug-origin value that Pacemaker's controller writes for operation results.
const origin = "do_update_resource"

// Record returns the history entries for a result.
//
// A non-recurring operation is recorded as RSC_last_0, and a recurring one as RSC_OPERATION_INTERVAL. A failure is
// recorded as RSC_last_failure_0, and also as RSC_last_0 if the operation is not recurring. A cancelled operation has
// no entries, unless its outcome comes from NotStarted.
func Record(node string, r Result, a Agent) []*cib.Element {
	if r.Status == cib.ExecCancelled {
		if r.Op.Operation != Start && r.Op.Operation != MigrateFrom || r.Outcome.RC != RCNotRunning {
			return nil
		}
		// Record a refused start as a probe that found the resource stopped. That is not a failure, and the DC stops
		// waiting for the start. The same applies to the migrate_from of a connection that this node has abandoned.
		r.Op.Operation, r.Status = Monitor, cib.ExecDone
		return []*cib.Element{entry(OpKey(r.Op.Rsc.ID, "last", 0), node, r, a)}
	}
	if r.Op.Operation == Notify {
		r.Outcome = Outcome{RC: RCOK}
	}
	rsc, last := r.Op.Rsc.ID, OpKey(r.Op.Rsc.ID, "last", 0)
	switch {
	case r.Failed() && r.Op.IntervalMS > 0:
		return []*cib.Element{entry(OpKey(rsc, "last_failure", 0), node, r, a)}
	case r.Failed():
		return []*cib.Element{entry(OpKey(rsc, "last_failure", 0), node, r, a), entry(last, node, r, a)}
	case r.Op.Operation == Notify:
		return []*cib.Element{entry(notifyID(r.Op), node, r, a)}
	case r.Op.IntervalMS > 0:
		return []*cib.Element{entry(r.Op.Key(), node, r, a)}
	}
	return []*cib.Element{entry(last, node, r, a)}
}

// notifyID returns the ID of a notification's history entry: RSC_PRE-OR-POST_notify_OPERATION_0.
func notifyID(o Op) string {
	return fmt.Sprintf("%s_%s_notify_%s_0", o.Rsc.ID, o.Attr("CRM_meta_notify_type"), o.Attr("CRM_meta_notify_operation"))
}

// entry returns an <lrm_rsc_op> element, with its attributes in the same order as Pacemaker's.
func entry(id, node string, r Result, a Agent) *cib.Element {
	operation := r.Op.Operation
	if operation == Reload || operation == ReloadAgent {
		// A reload is recorded as a start, or as a monitor if it did not complete.
		operation = Start
		if r.Status != cib.ExecDone {
			operation = Monitor
		}
	}
	reason := ""
	if r.Failed() {
		reason = cib.OneLine(r.Reason)
	}
	changed := r.RunAt
	if r.Op.IntervalMS > 0 && r.RCChange != 0 {
		changed = r.RCChange
	}
	h := cib.HistoryEntry{ID: id, Key: OpKey(r.Op.Rsc.ID, operation, r.Op.IntervalMS), Task: operation, TransitionKey: r.Op.TransitionKey,
		ExitReason: reason, Node: node, CallID: r.CallID, ExitStatus: r.RC, ExecStatus: r.Status, IntervalMS: r.Op.IntervalMS,
		LastChange: changed, ExecTimeMS: r.ExecMS, QueueTimeMS: r.QueueMS}
	e := cib.NewElement("lrm_rsc_op")
	h.Write(e, origin, version.Features)
	if operation == MigrateTo || operation == MigrateFrom {
		e.CreateAttr("migrate_source", r.Op.Attr("CRM_meta_migrate_source"))
		e.CreateAttr("migrate_target", r.Op.Attr("CRM_meta_migrate_target"))
	}
	for _, mark := range []string{AfterFailedProbe, BeforeRestart} {
		if r.Op.Attr("CRM_meta_"+mark) != "" {
			e.CreateAttr(mark, r.Op.TransitionKey)
		}
	}
	e.CreateAttr("op-digest", digest.Operation(r.Op.Attrs, r.Op.IntervalMS))
	addReloadDigests(e, r.Op, a)
	return e
}

// AfterFailedProbe is a meta attribute of a stop or demotion whose only reason is a failed probe. The operation's entry
// replaces that of the probe, so it repeats the attribute. The value in the entry is the transition key, because a later
// entry with the same ID inherits the attributes that it does not set.
const AfterFailedProbe = "after_failed_probe"

// FollowsFailedProbe reports whether the operation of h had the meta attribute AfterFailedProbe.
func FollowsFailedProbe(h *cib.HistoryEntry) bool {
	return h.TransitionKey != "" && cib.Value(h.XML, AfterFailedProbe) == h.TransitionKey
}

// BeforeRestart is a meta attribute of a demotion that begins a restart for changed parameters. The demotion's entry replaces
// the one with the old parameters, so it repeats the attribute, like AfterFailedProbe.
const BeforeRestart = "before_restart"

// PrecedesRestart reports whether the operation of h had the meta attribute BeforeRestart.
func PrecedesRestart(h *cib.HistoryEntry) bool {
	return h.TransitionKey != "" && cib.Value(h.XML, BeforeRestart) == h.TransitionKey
}

// entriesWithRecovered is like Record, but adds an entry for r.Recovered. That is the resource's last failure if it still
// applies, and a cib.RecoveredFailure otherwise.
func entriesWithRecovered(node string, r Result, a Agent) []*cib.Element {
	entries := Record(node, r, a)
	if len(entries) == 0 || r.Recovered == nil || r.isRealFailure() {
		return entries
	}
	e := entry(OpKey(r.Op.Rsc.ID, "last_failure", 0), node, *r.Recovered, Agent{})
	if !r.RecoveredApplies {
		e.Tag = cib.RecoveredTag
		e.CreateAttr("id", OpKey(r.Op.Rsc.ID, "recovered_last_failure", 0))
	}
	e.CreateAttr("op-digest", r.Recovered.Digest)
	return append(entries, e)
}

// ForgetRecovered returns the operation that deletes the cib.RecoveredFailure of a resource on a node.
func ForgetRecovered(nodeID, rsc string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(nodeID, rsc) + "/" + cib.RecoveredTag}
}

// addReloadDigests adds the attributes that the scheduler needs to choose between a reload and a restart.
// op-force-restart is written even if the list is empty, because its presence means that the agent can reload.
func addReloadDigests(e *cib.Element, o Op, a Agent) {
	if o.Operation == Stop {
		return
	}
	if a.Reload != "" && o.IntervalMS == 0 {
		e.CreateAttr("op-force-restart", formatNames(a.Restart))
		e.CreateAttr("op-restart-digest", digest.Restart(o.Attrs, a.Restart))
	}
	if len(a.Private) > 0 {
		e.CreateAttr("op-secure-params", formatNames(a.Private))
		e.CreateAttr("op-secure-digest", digest.Secure(o.Attrs, a.Private))
	}
}

// formatNames formats a parameter list as Pacemaker 2.1.5 does, with two spaces at each end.
func formatNames(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "  " + strings.Join(list, " ") + "  "
}
