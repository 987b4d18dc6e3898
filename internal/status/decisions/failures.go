package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status"
	"gpcs/internal/status/remedy"
)

// maxFailures is the number of recent failures whose output an explanation includes.
const maxFailures = 3

// fatalCause returns a cause if a failure on any node bans r from all nodes.
func (e *explainer) fatalCause(r *model.Resource, _ *model.Node) *Cause {
	if r.ReconnectMS > 0 {
		return nil // the cluster retries the connection by itself; see connectionFailure
	}
	for _, f := range e.c.FatalOps {
		banned := false
		for k := r; k != nil; k = k.Parent {
			banned = banned || k == f.Banned
		}
		if !banned {
			continue
		}
		id, text := configuredID(f.Resource), "on "+f.Node.Name+", "+e.describeFailure(&f.FailedOp)
		if f.Resource.ConfiguredID() != r.ConfiguredID() {
			text = fmt.Sprintf("%s is in the same clone, and %s", id, text)
		}
		if f.Entry.ExitStatus == ophistory.RCConfigured {
			return &Cause{Kind: Failure, Subject: f.Resource.ConfiguredID(),
				Text: text + "; this result bans it from all nodes until its configuration is fixed and the failure is cleaned up",
				Undo: e.deleteDeepMonitors(&f.FailedOp).
					Or(remedy.After(correctParameters(f.Resource)+", then run", cleanup(f.Resource))).
					Or(remedy.Advise("correct the parameters of %s", id))}
		}
		return &Cause{Kind: Failure, Subject: f.Resource.ConfiguredID(), Undo: e.retryFailure(f.Resource, &f.FailedOp),
			Text: text + "; the operation's on-fail setting keeps it stopped on all nodes until the failure is cleaned up"}
	}
	return nil
}

// correctParameters returns the instruction for a resource whose agent has rejected its parameters.
func correctParameters(r *model.Resource) string {
	return fmt.Sprintf("correct the parameters of %s ('pcs %s describe %s' explains them)",
		r.ConfiguredID(), commandGroup(r), strings.TrimPrefix(agentOf(r), "stonith:"))
}

// deleteDeepMonitors returns the remedy for a failure of a deep monitor that lacks its parameters, provided that a
// basic monitor remains. pcs adds all monitors that an agent advertises, so the other deep ones would fail next.
func (e *explainer) deleteDeepMonitors(f *model.FailedOp) remedy.Remedy {
	var steps []remedy.Step
	var hasFailed, hasBasicMonitor bool
	for _, op := range e.c.Ops(f.Resource) {
		switch {
		case !op.Enabled || op.Name != "monitor" || op.IntervalMS == 0:
		case op.IsDeepMonitor():
			steps = append(steps, remedy.DeleteOperation{ID: cib.ID(op.Element)})
			hasFailed = hasFailed || op.IntervalMS == f.Entry.IntervalMS
		default:
			hasBasicMonitor = true
		}
	}
	if !hasFailed || !hasBasicMonitor || f.Resource.IsFenceDevice {
		return remedy.Remedy{}
	}
	return remedy.After("set the parameters that its monitors with OCF_CHECK_LEVEL need, or remove those monitors",
		append(steps, cleanup(f.Resource))...)
}

// failureDetails returns the output of the most recent failures that match, or advice on how to obtain it.
func (e *explainer) failureDetails(match func(status.Failure) bool) []string {
	if e.failures == nil {
		e.failures = status.ReadFailures(e.doc)
	}
	var lines []string
	shown := 0
	for _, f := range slices.Backward(e.failures) {
		if !match(f) {
			continue
		}
		list := e.primitives(f.Resource)
		hint := f.OutputHint(len(activeNodes(list)) == 0, len(list) > 0 && list[0].InBundle())
		if hint == "" && !f.AddsDetail() {
			continue
		}
		if shown++; shown > maxFailures {
			return append(lines, "for earlier failures, run: pcs resource failure show")
		}
		lines = append(lines, f.Lines(e.now.Location())...)
		if hint != "" {
			lines = append(lines, "  "+hint)
		}
	}
	return lines
}

// failureOf returns a filter for the failures of the primitives in list.
func failureOf(list []*model.Resource) func(status.Failure) bool {
	return func(f status.Failure) bool {
		return slices.ContainsFunc(list, func(r *model.Resource) bool { return r.ConfiguredID() == f.Resource })
	}
}
