package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/graph"
	"gpcs/internal/engine/history"
)

// recordWait is how long after a view change the DC postpones all decisions for the operation record of a joining
// node. The record normally arrives within one round trip.
const recordWait = 5 * time.Second

// awaitsRecord reports whether a member has not yet submitted its operation record. That member may run any resource.
func (c *Controller) awaitsRecord() bool {
	return slices.ContainsFunc(c.view.Nodes, func(n Node) bool {
		return n.Online && history.RecordAwaited(cib.NodeState(c.doc, idText(n.ID)))
	})
}

// recordDeadline returns the time until which decisions wait for operation records, or the zero time.
func (c *Controller) recordDeadline() time.Time {
	if !c.awaitsRecord() {
		return time.Time{}
	}
	return c.viewed.Add(recordWait)
}

// withholdUntilRecorded keeps the transition from activating resources while an operation record is overdue. It also
// withholds the probes and the shutdown of the member concerned. Fencing and stops go ahead.
func (c *Controller) withholdUntilRecorded(g *graph.Graph) {
	if !c.awaitsRecord() {
		return
	}
	c.note(c.number, "resources are not started until every member has submitted its operation record")
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			activates := a.Kind == graph.RscOp && (a.Operation == history.Start || a.Operation == history.Promote)
			if activates || (a.Kind == graph.RscOp || a.Operation == graph.Shutdown) && history.RecordAwaited(cib.NodeState(c.doc, a.NodeID)) {
				c.tr.Withhold(a.ID)
			}
		}
	}
}
