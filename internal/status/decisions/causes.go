package decisions

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status/remedy"
)

// clusterWideCauses returns the causes that keep r stopped regardless of the node.
func (e *explainer) clusterWideCauses(r *model.Resource) []Cause {
	c := e.c
	if cause := e.disabled(r); cause != nil {
		return []Cause{*cause}
	}
	if cause := e.hostStopped(r); cause != nil {
		return []Cause{*cause}
	}
	if c.LacksDevice() && !c.Config.Maintenance {
		return []Cause{{Kind: NoFenceDevice, Text: "fencing is enabled but there is no fence device, so the cluster does not start any resources",
			Undo: remedy.Advise("pcs stonith create ...")}}
	}
	if causes := e.lacksTickets(r, false); causes != nil {
		return causes
	}
	if cause := e.notManaged(r); cause != nil {
		return []Cause{*cause}
	}
	if cause := e.fatalCause(r, nil); cause != nil {
		return []Cause{*cause}
	}
	if cause := e.noQuorum("does not start any resources"); cause != nil && r.Requires != model.RequiresNothing {
		return []Cause{*cause}
	}
	if cause := e.shutdownLocked(r); cause != nil {
		return []Cause{*cause}
	}
	out := e.orderingCauses(r)
	if len(out) > 0 && out[0].Kind == OrderCycle {
		return out
	}
	for _, p := range e.partners(r) {
		if p.Score >= model.Infinity && !e.explained[p.Primary.ID] && !active(p.Primary) && e.result.Assigned(p.Primary) == nil {
			out = append(out, Cause{Kind: Colocation, Subject: p.ID, Text: byConstraint(p.ID, fmt.Sprintf("lets it run only beside %s, which is stopped", p.Primary.ID)),
				From: e.chainOf(p.Primary.ID)})
		}
	}
	return out
}

// orderingCauses returns the orderings that delay or prevent the start of r.
func (e *explainer) orderingCauses(r *model.Resource) []Cause {
	if cause := e.orderingCycle(r); cause != nil {
		return []Cause{*cause}
	}
	var out []Cause
	for _, f := range e.prerequisitesOf(r) {
		if cause := e.waitsFor(r, f); cause != nil {
			out = append(out, *cause)
		}
	}
	return out
}

func (e *explainer) disabled(r *model.Resource) *Cause {
	c := e.c
	if c.Config.StopAll {
		return &Cause{Kind: Disabled, Subject: "stop-all-resources", Undo: turnOff("stop-all-resources"),
			Text: "the cluster is set to stop all resources (stop-all-resources=true)"}
	}
	for k := r; k != nil; k = k.Parent {
		if strings.EqualFold(c.OwnMeta(k).Get("target-role"), "Stopped") {
			text := "it is disabled (target-role=Stopped)"
			if k != r {
				text = fmt.Sprintf("its parent %s is disabled (target-role=Stopped)", k.ID)
			}
			return &Cause{Kind: Disabled, Subject: k.ConfiguredID(), Text: text,
				Undo: e.resetMeta(k, "target-role", "Started", remedy.Enable{Resource: k.ConfiguredID(), IsFenceDevice: k.IsFenceDevice})}
		}
	}
	if r.Kind == model.Primitive && strings.EqualFold(r.Meta.Get("target-role"), "Stopped") {
		return &Cause{Kind: Disabled, Subject: resourceDefaults, Text: "it is disabled by the resource defaults (target-role=Stopped)",
			Undo: remedy.Run(remedy.Meta(r.ConfiguredID(), r.IsFenceDevice, "target-role", "Started"))}
	}
	return nil
}

func (e *explainer) chainOf(id string) []*Chain {
	if e.explained[id] {
		return nil
	}
	if chain := e.explain(id); chain != nil {
		return []*Chain{chain}
	}
	return nil
}

func (e *explainer) failCountCause(r *model.Resource, n *model.Node) *Cause {
	count, _ := e.c.FailCount(r, n)
	limit := r.MigrationThreshold
	if count == 0 || limit == 0 || count < limit {
		return nil
	}
	text := fmt.Sprintf("it failed %d %s and migration-threshold is %d", count, report.Plural(count, "time"), limit)
	switch until := e.c.FailuresExpire(r, n); {
	case until > 0 && count >= model.Infinity: // one failed start or stop sets that count
		text = fmt.Sprintf("it cannot run there until %s (failure-timeout=%s)", e.formatTime(until), r.Meta.Get("failure-timeout"))
	case until > 0:
		text += fmt.Sprintf("; it cannot run there until %s (failure-timeout=%s)", e.formatTime(until), r.Meta.Get("failure-timeout"))
	case count >= model.Infinity:
		text = "it cannot run there until the failure is cleaned up"
	}
	f := e.lastFailure(r, n)
	if f != nil {
		text = e.describeFailure(f) + "; " + text
	}
	return &Cause{Kind: Failure, Subject: r.ConfiguredID(), Text: text, Undo: e.retryFailure(r, f)}
}

// lastFailure returns the most recent failure of r on node n, or on any node if n is nil. It returns nil if there is
// none.
func (e *explainer) lastFailure(r *model.Resource, n *model.Node) *model.FailedOp {
	var last *model.FailedOp
	for i := range e.c.FailedOps {
		f := &e.c.FailedOps[i]
		if f.Resource.ConfiguredID() == r.ConfiguredID() && (n == nil || f.Node == n) && (last == nil || f.Entry.LastChange >= last.Entry.LastChange) {
			last = f
		}
	}
	return last
}

// formatTime formats a Unix time in the time zone of e.now.
func (e *explainer) formatTime(s int64) string {
	return time.Unix(s, 0).In(e.now.Location()).Format("2006-01-02 15:04:05")
}

func (e *explainer) describeFailure(f *model.FailedOp) string {
	h := f.Entry
	what := ophistory.ExitText(h.ExitStatus)
	switch h.ExecStatus {
	case cib.ExecDone:
		what = ophistory.FailureText(h.ExitStatus)
	case cib.ExecTimeout:
		what = "timed out"
	}
	text := fmt.Sprintf("its %s failed", h.Task)
	if h.LastChange > 0 {
		text += " at " + e.formatTime(h.LastChange)
	}
	if h.ExitReason != "" {
		return fmt.Sprintf("%s: %s (%s)", text, h.ExitReason, what)
	}
	return text + ": " + what
}
