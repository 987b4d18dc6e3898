package lrm

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// A restart of gpcsd is a pause if the node keeps its lease, because no other node can then have taken over. The new
// daemon submits the history that the operation record implies, and continues the monitors. Any resource that is in
// doubt is probed.

// Services describes the cluster services that use a core.
type Services struct {
	// RunID is the value for ophistory.RunAttribute. If it is "", no resource is resumed.
	RunID string
	// Agent returns the metadata of a resource's agent, or nil if it has not been loaded. It must not block.
	Agent func(graph.Resource) *ophistory.Agent
}

func (s Services) agent(rsc graph.Resource) *ophistory.Agent {
	if s.Agent == nil {
		return nil
	}
	return s.Agent(rsc)
}

// SetServices must be called before the first event on a cluster node.
func (c *Core) SetServices(s Services) { c.services = s }

// LeaseLost tells the core that this node has lost its lease, possibly before this daemon started. Other nodes may have
// taken over the resources, so one that a probe does not find has not failed.
func (c *Core) LeaseLost() { c.hasLostLease = true }

// hasKeptLease reports whether this node has held its lease without interruption, so that no other node can have taken
// over its resources.
func (c *Core) hasKeptLease(now Now) bool {
	hasWithdrawnAddresses := now.Epoch != 0 // that happens before LeaseLost is called
	return !c.hasLostLease && !now.NoLease && !hasWithdrawnAddresses
}

// markInDoubt records that only a probe can tell the state of a resource.
func (c *Core) markInDoubt(r *resource) {
	if e := r.entry; e.Run != inDoubt {
		e.Run = inDoubt
		c.saveEntry(r, e)
	}
}

// resume adds the resources that need no probe to the record of a joining node, and continues their monitors. state is
// the node's node_state.
func (c *Core) resume(now Now, state *cib.Element, record *ophistory.NodeRecord) {
	kept, isStatusKept := c.keptHistories(state)
	var delay time.Duration
	for _, r := range c.sortedResources() {
		history := kept[r.rsc.ID]
		if isStatusKept && r.entry.Recovered != nil && !HasFailure(history, r.entry.Recovered) {
			c.clearFailure(r) // the previous daemon has missed a cleanup
		}
		if r.entry.Empty() {
			continue
		}
		// Unless the node has kept its lease, the resource may have been stopped or recovered elsewhere.
		isTrusted := record.IsPause && c.isCurrent(r.entry)
		isContradicted := isTrusted && isStatusKept && !r.entry.covers(history)
		if !isTrusted || isContradicted {
			record.Doubtful = append(record.Doubtful, r.rsc.ID)
			c.prepareForProbe(r, isStatusKept)
			continue
		}
		c.resumeMonitors(now, r, state, delay)
		delay += probeSpacing
		record.Histories = append(record.Histories, c.historyOf(now, r, isStatusKept))
		r.interruptedMonitor = nil
		// The record puts the entry into the CIB. If a later CIB lacks it, that is a cleanup.
		r.hasHistoryInCIB = true
		r.isFailureInCIB = r.entry.lastFailure() != nil
		c.cleanups.recheck(r)
	}
}

// keptHistories returns the resource histories in this node's node_state, by resource ID. isKept is false unless the DC
// has kept the status of this run of cluster services.
func (c *Core) keptHistories(state *cib.Element) (histories map[string]*cib.Element, isKept bool) {
	if c.services.RunID == "" || ophistory.RunOf(state) != c.services.RunID {
		return nil, false
	}
	histories = map[string]*cib.Element{}
	for _, history := range cib.Histories(state) {
		histories[cib.ID(history)] = history
	}
	return histories, true
}

// prepareForProbe updates the entry of a resource that a joining node does not resume. The mark lasts until the probe
// has a result, so that another restart does not resume the entry either.
func (c *Core) prepareForProbe(r *resource, isStatusKept bool) {
	c.markInDoubt(r)
	if !outlivesDaemon(r.rsc) { // a fence device that is not resumed is simply stopped
		c.saveEntry(r, Entry{})
	}
	// If the DC has lost the status, it may have started the resource elsewhere without knowing of the failure.
	// Restoring on-fail=stop would then stop a healthy service.
	e := r.entry
	wouldRestoreEffect := !isStatusKept && e.Recovered != nil && !e.IsMoot
	if wouldRestoreEffect && IsActiveElsewhere(c.doc, c.nodeID, r.rsc.ID) {
		e.IsMoot = true
		c.saveEntry(r, e)
	}
}

// isCurrent reports whether an entry is from this run of cluster services, and has everything that the history needs.
func (c *Core) isCurrent(e Entry) bool {
	isOfThisRun := e.Run != inDoubt && e.Run == c.services.RunID
	// Without the agent's metadata, the history would lack the digests that decide between a reload and a restart.
	lacksMetadata := e.Active && e.Agent == nil
	return isOfThisRun && e.lastAction() != nil && !lacksMetadata
}

// lastAction returns the latest result of a one-time operation, or nil if it is unknown.
func (e Entry) lastAction() *ophistory.Result {
	hasActionFailed := e.Failure != nil && e.Failure.Op.IntervalMS == 0
	if hasActionFailed && (e.Last == nil || e.Last.CallID < e.Failure.CallID) {
		return e.Failure
	}
	return cmp.Or(e.Last, e.Stop)
}

// covers reports whether a history that the DC has kept has no result that the entry lacks. It returns false if history
// is nil or empty, because a refresh has then deleted it. e.lastAction must not be nil.
func (e Entry) covers(history *cib.Element) bool {
	if history == nil || len(cib.Operations(history)) == 0 {
		return false
	}
	isLaterResult := func(op *cib.Element) bool {
		raw := cib.ReadRawEntry(op)
		return raw.IsLast() && !raw.Pending() && cib.ReadEntry(op).CallID > e.lastAction().CallID
	}
	return !slices.ContainsFunc(cib.Operations(history), isLaterResult)
}

// IsActiveElsewhere reports whether a resource may be active on a node other than the one with the given ID.
func IsActiveElsewhere(doc *cib.Document, nodeID, rsc string) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool {
		history := cib.History(doc, cib.ID(state), rsc)
		return cib.ID(state) != nodeID && history != nil && cib.MayBeActive(history)
	})
}

// historyOf returns the history of a resource that is resumed. If isKept is true, the CIB still has its recovered
// failure.
func (c *Core) historyOf(now Now, r *resource, isKept bool) ophistory.History {
	e := r.entry
	h := ophistory.History{Rsc: r.rsc, Results: e.unrecovered(), Agent: *cmp.Or(e.Agent, &ophistory.Agent{})}
	if len(h.Results) == 0 {
		h.Results = []ophistory.Result{*e.lastAction()}
	}
	if !isKept {
		h.Results[0].Recovered = e.Recovered
		h.Results[0].RecoveredApplies = !e.IsMoot && !e.Active
	}
	for _, t := range r.recurring {
		h.Monitors = append(h.Monitors, t.op.Key())
		if !t.last.Failed() { // a failure that still counts is among the unrecovered results
			h.Results = append(h.Results, t.last)
		}
	}
	if j := c.pendingJob(r); j != nil {
		h.Results = append(h.Results, j.pendingResult(now))
	}
	return h
}

// resumeMonitors continues the monitors in a resource's entry. Their first runs follow after delay, but within their
// interval. Only a changed result is reported. The DC starts the monitors that cannot continue.
func (c *Core) resumeMonitors(now Now, r *resource, state *cib.Element, delay time.Duration) {
	for _, last := range r.entry.Monitors {
		if !mayContinue(last.Op, state) {
			continue
		}
		t := &recurring{
			op:       last.Op,
			callID:   last.CallID,
			reported: true,
			last:     last,
			hasRun:   true,
			// After a cleanup or an expiry, the cluster must learn of the same failure again.
			failureCleared: last.Failed() && r.entry.Failure == nil,
			failures:       FailureCounter{healthy: worksInExpectedRole(last)},
		}
		r.recurring = append(r.recurring, t)
		c.addDelayed(now.Add(delay%milliseconds(t.op.IntervalMS)), r, t.nextJob())
	}
	c.saveMonitors(r)

	willRunAgent := len(r.recurring) > 0 || r.running != nil
	if r.entry.Active && runsInDaemon(r.rsc) && !willRunAgent {
		// The probe only makes this daemon take up the resource. It has no call ID, because it is never reported.
		j := newJob(now, r.unscheduledProbe(), 0)
		j.isSilent = true
		c.schedule(now, noDelay, r, j)
	}
}

// mayContinue reports false for a monitor whose time of day matters, and for one that would tell its agent a former
// name or ID of this node.
func mayContinue(op ophistory.Op, state *cib.Element) bool {
	isUnsetOr := func(attr, current string) bool { return op.Attr(attr) == "" || op.Attr(attr) == current }
	namesThisNode := isUnsetOr("CRM_meta_on_node", cib.NodeName(state)) &&
		isUnsetOr("CRM_meta_on_node_uuid", cib.ID(state))
	return namesThisNode && op.Attr("CRM_meta_interval_origin") == ""
}

// runsInDaemon reports whether gpcsd itself watches or runs a resource. A new daemon does so after the first monitor or
// probe.
func runsInDaemon(rsc graph.Resource) bool {
	return trait.IPaddr2.Is(rsc.Class, rsc.Provider, rsc.Type) ||
		option.IsCheckAgent(rsc.Class, rsc.Provider, rsc.Type)
}
