package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// recordWait is how long after a view change the DC postpones scheduling while it waits for the operation record of a
// joining node. The record normally arrives within one round trip.
const recordWait = 5 * time.Second

// continuingMembers returns the members whose operation history stays in the CIB after a change of the DC. These
// members may have executed commands of the previous DC. The result is empty once this DC has written its own name and
// membership to the CIB.
func continuingMembers(doc *cib.Document, v View) []Node {
	keepsHistory := func(n Node) bool {
		state := cib.NodeState(doc, n.cibID())
		if !n.Online || state == nil {
			return false
		}
		return cib.ControllerOnline(state) && cib.Incarnation(state) == n.membershipID()
	}
	if cib.DCNodeID(doc) == idText(v.Self) && keepsHistory(v.self()) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n Node) bool { return !keepsHistory(n) })
}

// requestResults returns the CIB operations with which a new DC asks the nodes in continuingMembers to submit the
// results that they have queued. Without those results, it could repeat a start that the previous DC has ordered.
func (c *Controller) requestResults(admitted View) (ops []cib.Op) {
	// A DC that is being fenced cannot record its own membership, so continuingMembers would make it ask for ever.
	isOwnJoinHeld := !admitted.self().Online
	hasAsked := c.resultsRequest.isStored && cib.DCNodeID(c.doc) == idText(admitted.Self)
	if isOwnJoinHeld && hasAsked {
		return nil
	}
	for _, n := range continuingMembers(c.doc, admitted) {
		ops = append(ops, setTransient(n.cibID(), ophistory.AwaitResults(n.cibID(), n.membershipID())))
	}
	return ops
}

// awaitsRecord reports whether a member has not yet submitted its operation record or its queued results.
// Until then, any resource may be running on that member.
func (c *Controller) awaitsRecord() bool {
	return slices.ContainsFunc(c.view.Nodes, func(n Node) bool {
		return n.Online && c.awaitsNode(n.cibID())
	})
}

// awaitsNode is like awaitsRecord for the node with the given ID.
func (c *Controller) awaitsNode(id string) bool {
	state := cib.NodeState(c.doc, id)
	return ophistory.RecordAwaited(state) || ophistory.ResultsAwaited(state)
}

// recordDeadline returns the time until which scheduling waits for operation records, or the zero time.
func (c *Controller) recordDeadline() time.Time {
	if !c.awaitsRecord() {
		return time.Time{}
	}
	return c.viewInstalledAt.Add(recordWait)
}

// withholdUntilRecorded keeps the transition from activating resources while an operation record is overdue. It also
// withholds the probes, the unfencing and the shutdown of the member concerned. Fencing and stop actions still run.
func (c *Controller) withholdUntilRecorded(g *graph.Graph) {
	if !c.awaitsRecord() {
		return
	}
	c.logf("resources are not started until every member has submitted its operation record")
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			activates := isOperation(a, ophistory.Start, ophistory.Promote)
			needsStateOfNode := a.Kind == graph.RscOp || a.Operation == graph.Shutdown || isUnfencing(a)
			if activates || (needsStateOfNode && c.awaitsNode(a.NodeID)) {
				c.tr.Withhold(a.ID)
			}
		}
	}
}
