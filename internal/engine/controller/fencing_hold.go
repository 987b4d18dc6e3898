package controller

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// The success of a fence agent proves only that the target was down at some moment of the agent's run. The target can
// boot and rejoin long before the agent returns. The DC therefore starts nothing on a node that is being fenced, and does
// not record that such a node has joined. The scheduler keeps waiting for the fencing, as it does in Pacemaker. A proof
// is valid as long as the membership that the CIB records for its target has not changed.

// RunningAgent is a fence agent that may be about to take a node down.
type RunningAgent struct {
	Target, Action string
	Node           string // the node that runs the agent
}

// AgentsChanged handles the list of all running agents, whichever DC has ordered them.
func (c *Controller) AgentsChanged(now time.Time, agents []RunningAgent) []Effect {
	for _, a := range c.fencing.agents {
		if !slices.Contains(agents, a) {
			c.fencing.noteEndedAgent(a.Target)
		}
	}
	c.fencing.agents = agents
	return c.advance(now)
}

// isBeingFenced reports whether an agent may be fencing the named node, or is about to.
func (c *fenceCoordinator) isBeingFenced(node string) bool {
	return c.hasAgent(node) || c.inProgress(node, func(f *fencing) bool { return !f.proven && f.request.Action != fence.On })
}

func (c *fenceCoordinator) hasAgent(target string) bool {
	return slices.ContainsFunc(c.agents, func(a RunningAgent) bool { return a.Target == target })
}

// isJoining reports whether n is a member whose membership the CIB does not record yet.
func (c *fenceCoordinator) isJoining(n Node) bool {
	state := cib.NodeState(c.doc, idText(n.ID))
	return n.Online && (state == nil || cib.Incarnation(state) != n.membershipID()) && !isFenced(state, n.Incarnation)
}

// admittedView returns the view in which the joining nodes that are being fenced are offline. A node also waits while its
// proof is being stored, because the proof marks its daemon as fenced.
func (c *fenceCoordinator) admittedView() View {
	v := c.view
	v.Nodes = slices.Clone(v.Nodes)
	for i, n := range v.Nodes {
		_, isStoring := c.proofSubmits[idText(n.ID)]
		if (isStoring || c.isBeingFenced(n.Name)) && c.isJoining(n) {
			c.hold(n.Name)
			v.Nodes[i].Online = false
		}
		if isStoring && isOfIncarnation(c.storedMembershipID(idText(n.ID)), n.Unrecorded.Incarnation) {
			v.Nodes[i].Unrecorded = Membership{} // the proof covers that daemon, and must not be overwritten
		}
	}
	return v
}

// withholds reports whether an action would activate a resource on or through a node that is being fenced, or would
// reconnect such a node.
func (c *fenceCoordinator) withholds(a *graph.Action) bool {
	if len(c.agents)+len(c.fencings) == 0 || !ophistory.Activates(a.Operation) && a.Operation != ophistory.MigrateTo {
		return false
	}
	nodes := []string{a.Node, a.Router}
	if a.Operation == ophistory.MigrateTo {
		nodes = []string{destination(a)}
	}
	if a.Rsc.RemoteConnection() {
		nodes = append(nodes, a.Rsc.ID)
	}
	i := slices.IndexFunc(nodes, c.isBeingFenced)
	if i >= 0 {
		c.hold(nodes[i])
	}
	return i >= 0
}

// hold records that the scheduler has to run again when the fencing of a node has ended.
func (c *fenceCoordinator) hold(node string) {
	if !slices.Contains(c.held, node) {
		c.held = append(c.held, node)
		c.log(c.transitionNum, fmt.Sprintf("nothing is started on %s until its fencing has ended", node))
	}
}

// releaseHeld schedules again if the fencing of a held node has ended.
func (c *fenceCoordinator) releaseHeld() {
	c.held = slices.DeleteFunc(c.held, func(node string) bool {
		if _, isStoring := c.proofSubmits[idText(c.view.named(node).ID)]; isStoring || c.isBeingFenced(node) {
			return false
		}
		c.decider.abortWithCause("the fencing of " + node + " ended")
		return true
	})
}

// pendingChanges returns the operations that make the pending fencings in the CIB match the operations and agents that
// are in progress.
func (c *fenceCoordinator) pendingChanges() (ops []cib.Op) {
	listed := map[string]bool{}
	for _, r := range fence.Pending(c.doc) {
		if listed[r.Target] = true; c.fencingOf(r.Target) == nil && !c.hasAgent(r.Target) {
			ops = append(ops, fence.ClearPending(c.doc, r)...)
		}
	}
	for _, a := range c.agents {
		if !listed[a.Target] && c.fencingOf(a.Target) == nil {
			listed[a.Target] = true
			ops = append(ops, fence.MarkPending(fence.Record{ID: "agent-" + a.Target, Target: a.Target, Action: a.Action, Origin: a.Node,
				Client: "pacemaker-controld"}))
		}
	}
	return ops
}
