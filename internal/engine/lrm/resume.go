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

// A restart of gpcsd is a pause if the node keeps its lease, because no other node can then have taken over. The new daemon
// submits the history that the operation record implies, and continues the monitors. Any resource that is in doubt is probed.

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

// LeaseLost tells the core that this node has lost its lease, possibly before this daemon started. Other nodes may have taken
// over the resources, so one that a probe does not find has not failed.
func (c *Core) LeaseLost() { c.hasLostLease = true }

func (c *Core) hasKeptLease(now Now) bool {
	return !c.hasLostLease && !now.NoLease && now.Epoch == 0 // the virtual IPs are withdrawn before LeaseLost is called
}

// doubt records that only a probe can tell the state of a resource.
func (c *Core) doubt(r *resource) {
	if e := r.entry; e.Run != "" {
		e.Run = ""
		c.save(r, e)
	}
}

// resume adds the resources that need no probe to the record of a joining node, and continues their monitors. state is the
// node's node_state.
func (c *Core) resume(now Now, state *cib.Element, record *ophistory.NodeRecord) {
	var kept map[string]*cib.Element // nil unless the DC has kept the status of this run
	if c.services.RunID != "" && ophistory.RunOf(state) == c.services.RunID {
		kept = map[string]*cib.Element{}
		for _, history := range cib.Histories(state) {
			kept[cib.ID(history)] = history
		}
	}
	var delay time.Duration
	for _, r := range c.sorted() {
		history := kept[r.rsc.ID]
		if kept != nil && r.entry.Recovered != nil && !HasFailure(history, r.entry.Recovered) {
			c.clearFailure(r) // the previous daemon has missed a cleanup
		}
		if r.entry.Empty() {
			continue
		}
		if !record.IsPause || !c.isCurrent(r.entry) || kept != nil && !r.entry.covers(history) {
			record.Doubtful = append(record.Doubtful, r.rsc.ID)
			if c.doubt(r); !outlivesDaemon(r.rsc) {
				c.save(r, Entry{})
			}
			if e := r.entry; kept == nil && e.Recovered != nil && !e.IsMoot && IsActiveElsewhere(c.doc, c.nodeID, r.rsc.ID) {
				e.IsMoot = true // restoring on-fail=stop would stop a healthy service
				c.save(r, e)
			}
			continue
		}
		c.resumeMonitors(now, r, state, delay)
		record.Histories = append(record.Histories, c.historyOf(now, r, kept != nil))
		r.listed, r.failureListed, r.interruptedMonitor = true, r.entry.lastFailure() != nil, nil
		c.cleanups.recheck(r)
		delay += probeSpacing
	}
}

// isCurrent reports whether an entry is from this run of cluster services, and has everything that the history needs.
func (c *Core) isCurrent(e Entry) bool {
	return e.Run != "" && e.Run == c.services.RunID && e.lastAction() != nil && (!e.Active || e.Agent != nil)
}

// lastAction returns the latest result of a one-time operation, or nil if it is unknown.
func (e Entry) lastAction() *ophistory.Result {
	if f := e.Failure; f != nil && f.Op.IntervalMS == 0 && (e.Last == nil || e.Last.CallID < f.CallID) {
		return f
	}
	return cmp.Or(e.Last, e.Stop)
}

// covers reports whether a history that the DC has kept has no result that the entry lacks. It returns false if history is nil,
// because a refresh has then deleted it.
func (e Entry) covers(history *cib.Element) bool {
	return history != nil && len(cib.Operations(history)) > 0 && !slices.ContainsFunc(cib.Operations(history), func(op *cib.Element) bool {
		raw := cib.ReadRawEntry(op)
		return raw.IsLast() && !raw.Pending() && cib.ReadEntry(op).CallID > e.lastAction().CallID
	})
}

// IsActiveElsewhere reports whether a resource may be active on a node other than the one with the given ID.
func IsActiveElsewhere(doc *cib.Document, nodeID, rsc string) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool {
		history := cib.History(doc, cib.ID(state), rsc)
		return cib.ID(state) != nodeID && history != nil && cib.MayBeActive(history)
	})
}

// historyOf returns the history of a resource that is resumed. If isKept is true, the CIB still has its recovered failure.
func (c *Core) historyOf(now Now, r *resource, isKept bool) ophistory.History {
	e := r.entry
	h := ophistory.History{Rsc: r.rsc, Results: e.unrecovered(), Agent: *cmp.Or(e.Agent, &ophistory.Agent{})}
	if len(h.Results) == 0 {
		h.Results = []ophistory.Result{*e.lastAction()}
	}
	if !isKept {
		h.Results[0].Recovered, h.Results[0].RecoveredApplies = e.Recovered, !e.IsMoot && !e.Active
	}
	for _, t := range r.recurring {
		if h.Monitors = append(h.Monitors, t.op.Key()); !t.last.Failed() {
			h.Results = append(h.Results, t.last)
		}
	}
	if j := c.nextChange(r); j != nil {
		h.Results = append(h.Results, ophistory.PendingOp(j.op, j.callID, now.Unix()))
	}
	return h
}

// resumeMonitors continues the monitors in a resource's entry. Their first runs follow after delay, but within their interval.
// Only a changed result is reported. The DC starts the monitors that cannot continue.
func (c *Core) resumeMonitors(now Now, r *resource, state *cib.Element, delay time.Duration) {
	for _, last := range r.entry.Monitors {
		if !mayContinue(last.Op, state) {
			continue
		}
		t := &recurring{op: last.Op, callID: last.CallID, reported: true, last: last, hasRun: true,
			failureCleared: last.Failed() && r.entry.Failure == nil, failures: FailureCounter{healthy: worksInExpectedRole(last)}}
		r.recurring = append(r.recurring, t)
		interval := time.Duration(t.op.IntervalMS) * time.Millisecond
		c.addDelayed(delayedJob{now.Add(delay % interval), r, &job{op: t.op, callID: t.callID, recurring: t}})
	}
	c.saveMonitors(r)
	if len(r.recurring) == 0 && r.entry.Active && r.running == nil && runsInDaemon(r.rsc) {
		c.schedule(now, 0, r, &job{op: r.unscheduledProbe(), due: now.Time, epoch: now.Epoch, isSilent: true})
	}
}

// mayContinue reports false for a monitor whose time of day matters, and for one that would tell its agent a former name or ID
// of this node.
func mayContinue(op ophistory.Op, state *cib.Element) bool {
	name, id := cib.NodeName(state), cib.ID(state)
	return op.Attr("CRM_meta_interval_origin") == "" &&
		cmp.Or(op.Attr("CRM_meta_on_node"), name) == name && cmp.Or(op.Attr("CRM_meta_on_node_uuid"), id) == id
}

// runsInDaemon reports whether gpcsd itself watches or runs a resource. A new daemon does so after the first monitor or probe.
func runsInDaemon(rsc graph.Resource) bool {
	return trait.IPaddr2.Is(rsc.Class, rsc.Provider, rsc.Type) || option.IsCheckAgent(rsc.Class, rsc.Provider, rsc.Type)
}
