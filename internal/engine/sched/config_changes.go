package sched

import (
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// This file schedules restarts, reloads and new monitors for resources whose configuration has changed since an
// operation ran.

// handleConfigChanges compares the operation history of each node with the configuration. It skips unavailable nodes,
// except those in maintenance mode, whose recurring operations must be cancelled.
func (cb *constraintBuilder) handleConfigChanges() {
	states := map[*model.Node][]*cib.Element{}
	for _, state := range cb.Section("status") {
		if state.Tag == "node_state" {
			n := cb.NodeByID(cib.ID(state))
			states[n] = append(states[n], state)
		}
	}
	for _, n := range cb.Nodes {
		if !n.Maintenance && !n.Available() {
			continue
		}
		for _, state := range states[n.Node] {
			cb.checkState(n, state)
		}
	}
}

func (cb *constraintBuilder) checkState(n *node, state *cib.Element) {
	for _, e := range cib.Histories(state) {
		if len(e.Child) > 0 {
			cb.checkHistory(n, e)
		}
	}
}

// checkHistory checks the lrm_resource element e from n against each resource instance that it may belong to.
func (cb *constraintBuilder) checkHistory(n *node, e *cib.Element) {
	id := cib.ID(e)
	for _, r := range slices.Backward(cb.primitivesByBaseName(model.BaseName(id))) {
		if r.ID == id || r.HistoryName == id {
			cb.checkResourceHistory(r, n, e)
		}
	}
}

// primitivesByBaseName returns the primitives whose ID or history name, without the instance number, is base. They are
// in index order.
func (cb *constraintBuilder) primitivesByBaseName(base string) []*resource {
	if cb.byBase == nil {
		cb.byBase = make(map[string][]*resource, len(cb.All))
		for _, r := range cb.All {
			if r.Kind != model.Primitive {
				continue
			}
			name := model.BaseName(r.ID)
			cb.byBase[name] = append(cb.byBase[name], r)
			if other := model.BaseName(r.HistoryName); other != "" && other != name {
				cb.byBase[other] = append(cb.byBase[other], r)
			}
		}
	}
	return cb.byBase[base]
}

func (cb *constraintBuilder) checkResourceHistory(r *resource, n *node, e *cib.Element) {
	if r.Removed {
		if top := r.top; !(top.Kind == model.Clone && !top.Unique) {
			cb.cleanUp(r, n, false)
		}
		return
	}
	active := slices.Contains(r.RunningOn, n)
	if agentChanged(r, e) {
		cb.repeatUnfencing(r, n, "Device definition changed")
		if active {
			cb.rscAction(r, ophistory.Stop, n, false)
			r.StartPending = true
		}
		cb.cleanUp(r, n, false)
	}
	if !active {
		return
	}
	ops := cb.OldestFirst(e)
	start, stop := model.ActiveSpan(ops)
	if start < stop {
		return
	}
	for _, h := range ops[max(0, start):] {
		cb.checkEntry(r, n, h)
	}
}

func agentChanged(r *resource, e *cib.Element) bool {
	return cib.AgentClass(e) != r.Class || cib.AgentProvider(e) != r.Provider || cib.AgentType(e) != r.Type
}

func (cb *constraintBuilder) checkEntry(r *resource, n *node, h *cib.HistoryEntry) {
	switch {
	case h.IntervalMS > 0 && (r.Maintenance || n.Maintenance) && !cb.keepsMonitorInMaintenance(r):
		cb.scheduleCancel(r, n, h)
	case h.Task == ophistory.Demote && ophistory.PrecedesRestart(h):
		cb.forceRestart(r, &cib.HistoryEntry{Task: ophistory.Start}, n)
	case h.Task == ophistory.Demote && r.Has(trait.DemotionRestarts) && cb.nativeRules():
		// This entry has replaced the start's entry, and Pacemaker compares no parameters with it. The agent's demotion
		// restarts the server, so it counts as a start.
		cb.applyDefinition(r, n, h)
	case h.IntervalMS == 0 && (h.Task == ophistory.Demote || restartTask(h) != ophistory.Start):
	case cb.UsesHostAddress(r.Resource):
		cb.addressChecks = append(cb.addressChecks, func() { cb.applyDefinition(r, n, h) })
	default:
		cb.applyDefinition(r, n, h)
	}
}

// applyDefinition schedules the actions for a changed definition of h, and forgets the failures of the old definition.
func (cb *constraintBuilder) applyDefinition(r *resource, n *node, h *cib.HistoryEntry) {
	if !cb.checkDefinition(r, n, h) {
		return
	}
	if count, _ := cb.FailCount(r.Resource, n.modelNode()); count != 0 {
		cb.clearFailCount(r, n, "action definition changed")
	}
}

// checkHostAddresses compares the history of the connections that use the address of their container's host. It must
// run after the containers have been assigned.
func (ab *actionBuilder) checkHostAddresses() {
	for _, check := range slices.Backward(ab.addressChecks) {
		check()
	}
	for _, f := range slices.Backward(ab.UncheckedFailures) {
		if r := ab.resource(f.Resource); ab.CompareDigest(f.Resource, f.Node, r.containerHost(), f.Entry).Changed() {
			ab.clearFailCount(r, ab.node(f.Node), "resource parameters have changed")
		}
	}
}

func (cb *constraintBuilder) scheduleCancel(r *resource, n *node, h *cib.HistoryEntry) {
	a := cb.cancel(r, h.Task, h.IntervalMS, n)
	a.meta.Set("call-id", strconv.Itoa(h.CallID))
	cb.order(ordering{first: r, firstKey: r.key(ophistory.Stop), then: r, thenAct: a, flags: ordered})
}

func (as *actionSet) clearFailCount(r *resource, n *node, reason string) *action {
	a := as.rscAction(r, graph.ClearFailCount, n, false)
	a.meta.Set("op_no_wait", "true")
	a.setReason(reason, false)
	return a
}

// checkDefinition reports whether the definition of the operation h has changed, and schedules the resulting actions.
func (cb *constraintBuilder) checkDefinition(r *resource, n *node, h *cib.HistoryEntry) bool {
	if h.IntervalMS > 0 && cb.FindOp(r.Resource, h.Task, h.IntervalMS, false) == nil {
		if cb.Config.Flag("cancel-removed-actions") {
			cb.scheduleCancel(r, n, h)
		}
		return true
	}
	result := cb.CompareDigest(r.Resource, n.modelNode(), r.containerHost(), h)
	if result == model.DigestMatch {
		return false
	}
	if cb.opts.Sanitized && !cb.Expired(h) && cb.OnlySecretsDiffer(r.Resource, n.modelNode(), h) {
		if cb.opts.ShowScores || cb.opts.ShowUtilization {
			cb.show(ScoreLine{Kind: SecretsDiffer, Stage: readableInterval(h.IntervalMS) + "-interval " + h.Task,
				Resource: r.ID, Node: n.Name, Magic: cib.ReadRawEntry(h.XML).Magic})
		}
		return false
	}
	switch {
	case result == model.DigestRestart:
		cb.forceRestart(r, h, n)
	case h.IntervalMS > 0:
		a := cb.ensureAction(r, ophistory.OpKey(r.ID, h.Task, h.IntervalMS), h.Task, n, true)
		a.resend = true
	case cib.ReadRawEntry(h.XML).RestartDigest != "":
		if op := cb.FindOp(r.Resource, restartTask(h), 0, true); op != nil && len(cb.OpParams(n.modelNode(), op)) > 0 {
			cb.forceRestart(r, h, n)
		} else {
			cb.repeatUnfencing(r, nil, "Device parameters changed (reload)")
			cb.reload(r, n)
		}
	default:
		cb.forceRestart(r, h, n)
	}
	return true
}

// restartTask returns the operation to repeat when the parameters of h have changed. For a probe, promote, demote or
// migrate_from, that is a start.
func restartTask(h *cib.HistoryEntry) string {
	switch h.Task {
	case ophistory.Monitor, ophistory.MigrateFrom, ophistory.Promote, ophistory.Demote:
		if h.IntervalMS == 0 {
			return ophistory.Start
		}
	}
	return h.Task
}

func (cb *constraintBuilder) forceRestart(r *resource, h *cib.HistoryEntry, n *node) {
	task := restartTask(h)
	a := cb.ensureAction(r, ophistory.OpKey(r.ID, task, h.IntervalMS), task, nil, false)
	a.setReason("resource definition change", true)
	cb.repeatUnfencing(r, n, "Device parameters changed")
	if h.IntervalMS == 0 && cb.nativeRules() {
		r.outdatedOn = n
	}
}

// markDemotionBeforeRestart adds the meta attribute ophistory.BeforeRestart to the demotion of r if it needs it.
func (r *resource) markDemotionBeforeRestart() {
	for _, a := range r.actions {
		if a.task == ophistory.Demote && r.outdatedOn != nil && a.node == r.outdatedOn {
			a.meta.Set(ophistory.BeforeRestart, "true")
		}
	}
}

// reload schedules a reload of r on n. The reload is dropped if r is stopped or demoted in the same transition.
func (cb *constraintBuilder) reload(r *resource, n *node) {
	if !r.Managed || r.Failed || r.Blocked {
		return
	}
	if r.StartPending {
		cb.rscAction(r, ophistory.Stop, n, false)
		return
	}
	r.reload = true
	a := cb.rscAction(r, ophistory.ReloadAgent, n, false)
	a.setReason("resource definition change", false)
	for _, task := range []string{ophistory.Stop, ophistory.Demote} {
		cb.order(ordering{firstAct: a, first: r, then: r, thenKey: r.key(task), flags: ordered | thenCancelsFirst})
	}
}

func (ab *actionBuilder) clearRemovedFailures() {
	if !ab.Config.StopRemoved {
		return
	}
	for _, r := range ab.Resources {
		for _, n := range ab.Nodes {
			if !r.Removed || !n.Online {
				continue
			}
			if count, _ := ab.FailCount(r.Resource, n.modelNode()); count != 0 {
				a := ab.clearFailCount(r, n, "it is orphaned")
				ab.order(ordering{firstAct: a, first: r, then: r, thenKey: r.key(ophistory.Stop), flags: ordered})
			}
		}
	}
}
