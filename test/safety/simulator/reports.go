package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/lease"
	"gpcs/test/safety/oracle"
)

// report passes an event to the oracle, and ends the history if that finds a violation.
func (w *world) report(e oracle.Event) {
	if w.violation != nil {
		return
	}
	switch e.At = w.elapsed(); e.Kind {
	case oracle.Fault, oracle.Cause:
		w.logf("ORACLE %s %s %+v", e.Kind, e.Effect, e.Scope)
	case oracle.Change:
		w.logf("ORACLE change %s %s", e.ID, e.Outcome)
	}
	w.oracle.Add(e)
	if found := w.oracle.Violations(); len(found) > 0 {
		w.end(w.period.rejoins.first(found))
	}
}

func (h *host) report(kind oracle.Kind) { h.w.report(oracle.Event{Kind: kind, Node: h.name}) }

// reportSetup describes the cluster to the oracle. Call it first, and whenever corosync.conf changes.
func (w *world) reportSetup() {
	w.report(oracle.Event{Kind: oracle.Setup, Cluster: &oracle.Cluster{Members: namesOf(w.members()), Fencing: w.fences != nil,
		MaySplit: w.conf.votes.TwoNode, Tolerated: w.toleratedSilence(), Recovery: settleLimit, Reaction: releaseTime,
		Guard: lease.Guard(w.longestTolerance()), ResetTime: w.resetTime()}})
}

// toleratedSilence returns the longest silence that must cause no action. It is slightly below the shortest tolerance of any
// node, because a node measures a silence from the last heartbeat before the fault.
func (w *world) toleratedSilence() time.Duration {
	tolerance := w.shortestTolerance()
	return tolerance - min(tolerance*4/10, 750*time.Millisecond)
}

// reportResource reports an event about a resource on h, and describes the resource first if that is new to the oracle.
func (h *host) reportResource(kind oracle.Kind, rsc, action string) {
	w := h.w
	isExclusive := w.plan.isSingle(rsc) || rsc == unprobed
	if was, isKnown := w.described[rsc]; !isKnown || was != isExclusive {
		w.described[rsc] = isExclusive
		r := oracle.Resource{Name: rsc, IsExclusive: isExclusive, IsAddress: w.plan.isVirtualIP[rsc], IsReleased: w.isReleased(rsc)}
		if rsc == "app" && slices.Contains(w.plan.single, "ip") { // the group web
			r.After, r.With = []string{"ip"}, []string{"ip"}
		}
		w.plan.remotes.describe(&r)
		w.report(oracle.Event{Kind: oracle.Config, Resources: []oracle.Resource{r}})
	}
	e := oracle.Event{Kind: kind, Node: h.name, Resource: rsc, Name: action}
	if w.report(e); kind == oracle.Call {
		w.checkKept(e)
	}
}

// reportCall reports the beginning of an agent's action. It omits fence devices, whose start and stop have no effect on a service.
func (h *host) reportCall(op ophistory.Op) {
	if op.Rsc.Class == "stonith" {
		return
	}
	switch op.Operation {
	case ophistory.Start, ophistory.Stop, ophistory.MigrateTo:
		h.reportResource(oracle.Call, op.Rsc.ID, op.Operation)
	case ophistory.Promote, ophistory.Demote:
		h.reportResource(oracle.Call, oracle.Promoted(op.Rsc.ID), op.Operation)
	}
}

// reportFencing reports that a device has fenced h, or that h has reset itself.
func (h *host) reportFencing(action string) {
	h.w.checkFencingLimit(h, action)
	if h.w.report(oracle.Event{Kind: oracle.Fence, Node: h.name, Name: action}); h.w.forbidFencing {
		h.w.violate(oracle.NeedlessFencing, action+" of "+h.name)
	}
}
