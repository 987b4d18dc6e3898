package decisions

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/ophistory"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/remedy"
)

// This file proposes remedies. The judge in trial.go decides which of them are offered.

// cleanup returns the step that clears the failures of r.
func cleanup(r *model.Resource) remedy.Step {
	return remedy.Cleanup{Resource: configuredID(r), IsFenceDevice: r.IsFenceDevice}
}

// minLongerTimeoutS is the least timeout that is proposed for an operation that has timed out.
const minLongerTimeoutS = 60

// fatalMessage matches a log line with which a service usually exits.
var fatalMessage = lazyregexp.Of(`\b(FATAL|PANIC)\b|\[(emerg|ERROR)\]|(?i:syntax error)`)

// retryFailure returns the remedy for a failed operation. If the operation timed out, it proposes a longer timeout, unless the service
// has logged a fatal error.
func (e *explainer) retryFailure(r *model.Resource, f *model.FailedOp) remedy.Remedy {
	retry := remedy.Run(cleanup(r))
	if f != nil && !slices.Contains(f.Resource.RunningOn, f.Node) && (f.Entry.Task != "monitor" || !active(r)) {
		retry = remedy.After(whatToCheck(f)+", then run", cleanup(r)) // otherwise the operation fails again
	}
	if f == nil || f.Entry.ExecStatus != cib.ExecTimeout || configuredID(f.Resource) != f.Resource.ConfiguredID() {
		return retry
	}
	if slices.ContainsFunc(agentoutput.Read(f.Entry.XML), fatalMessage().MatchString) { // the agent has waited for a service that had exited
		return remedy.After("correct the error that its output shows, then run", cleanup(r))
	}
	failed, h := f.Resource, f.Entry
	op := e.c.FindOp(failed, h.Task, h.IntervalMS, false)
	ms, _ := strconv.ParseInt(e.c.OpMeta(failed, f.Node, h.Task, h.IntervalMS, op).Get("timeout"), 10, 64)
	timeout := fmt.Sprintf("%ds", max(minLongerTimeoutS, 2*ms/1000))
	var longer remedy.Step
	switch {
	case op != nil:
		longer = remedy.ChangeOperation(failed.ConfiguredID(), failed.IsFenceDevice, op, "timeout", timeout)
	case h.Probe() && e.c.FastestMonitor(failed) != nil: // a probe uses the timeout of that monitor
		longer = remedy.ChangeOperation(failed.ConfiguredID(), failed.IsFenceDevice, e.c.FastestMonitor(failed), "timeout", timeout)
	case h.Task != "monitor":
		longer = remedy.AddOperation(failed.ConfiguredID(), failed.IsFenceDevice, h.Task, edit.Pair{Name: "interval", Value: "0s"},
			edit.Pair{Name: "timeout", Value: timeout})
	default:
		return retry
	}
	if h.Task == ophistory.Start { // many agents repeat their test until the timeout, whatever the reason for its failure
		return remedy.After("check whether the service has exited or rejects the agent's test, in its log and with 'pcs doctor'; "+
			"only if it needs more time, run", longer, cleanup(r)).Or(retry)
	}
	return remedy.After("find out why it is slow; if it needs more time, run", longer, cleanup(r)).Or(retry)
}

// isMoveConstraint reports whether a constraint was created by a move or a ban.
func isMoveConstraint(id string) bool { return strings.HasPrefix(id, "cli-") }

// RemoveConstraint returns the remedy that deletes a constraint of a resource. For a move or a ban it prefers "pcs
// resource clear", which is not offered if it would also delete other constraints.
func RemoveConstraint(resource, constraint string) remedy.Remedy {
	if strings.HasPrefix(constraint, "#") {
		return remedy.Remedy{} // an implicit constraint
	}
	r := remedy.Run(remedy.DeleteConstraint{ID: constraint})
	if isMoveConstraint(constraint) {
		return remedy.Run(remedy.ClearMove{Resource: resource, Constraint: constraint}).Or(r)
	}
	return r
}

// constraintOf returns the ID of the constraint that l belongs to, or that of its rule if the constraint has several.
func constraintOf(l *model.Location) string {
	if l.Rule != nil && l.Rule.Parent() != nil && len(l.Rule.Parent().ChildElements()) == 1 {
		return cib.ID(l.Rule.Parent())
	}
	return l.ID
}

// removeMove returns the remedy that deletes a location constraint, if a move or a ban created it. Any other constraint
// is a part of the administrator's design, so an explanation names it, but does not suggest deleting it.
func removeMove(l *model.Location) remedy.Remedy {
	if !isMoveConstraint(l.ID) {
		return remedy.Remedy{}
	}
	return RemoveConstraint(l.Resource.ConfiguredID(), constraintOf(l))
}

// locationKind returns TimeWindow if the result of l depends on the time, and otherwise kind.
func locationKind(l *model.Location, kind CauseKind) CauseKind {
	if l.Rule != nil && l.Rule.Parent() != nil && cib.ReadConstraint(l.Rule.Parent()).DependsOnDate() {
		return TimeWindow
	}
	return kind
}

// resetMeta returns the remedy that cancels a meta attribute of r. reset is the command that removes it. If the
// attribute comes from a template or a shared set, only setting it to the value normal has an effect.
func (e *explainer) resetMeta(r *model.Resource, name, normal string, reset remedy.Step) remedy.Remedy {
	override := remedy.Meta(r.ConfiguredID(), r.IsFenceDevice, name, normal)
	own := cib.OwnPairs(cib.FindResource(e.doc, r.ConfiguredID(), r.XML.Tag), cib.MetaAttributes)
	if !slices.ContainsFunc(own, func(pair *cib.Element) bool { return cib.Name(pair) == name }) {
		return remedy.RunOrPreview(override)
	}
	return remedy.RunOrPreview(reset, override)
}

func (e *explainer) endNodeMode(n *model.Node, mode string) remedy.Remedy {
	byReboot := func(step rebootjob.Node) bool { return step.Name == n.Name && step.OwnStandby }
	if job := rebootjob.Read(e.doc); mode == "standby" && job.Unfinished() && slices.ContainsFunc(job.Nodes, byReboot) {
		return remedy.Advise("the rolling reboot ends this standby; see: pcs cluster reboot --status")
	}
	return remedy.RunOrPreview(remedy.EndNodeMode{Node: n.Name, Mode: mode})
}

func turnOff(property string) remedy.Remedy {
	return remedy.RunOrPreview(remedy.SetProperty{Name: property, Value: "false"})
}
