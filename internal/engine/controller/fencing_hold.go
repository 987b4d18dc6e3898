package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// The success of a fence agent proves only that the target was down at some moment of the agent's run. The target can
// boot and rejoin long before the agent returns. The DC therefore starts nothing on a node that is being fenced, and
// does not record that such a node has joined. The scheduler keeps waiting for the fencing, as it does in Pacemaker. A
// proof is valid as long as the membership that the CIB records for its target has not changed.

// RunningAgent is a fence agent that may be about to take a node down.
type RunningAgent struct {
	Target, Action string
	Node           string // the node that runs the agent
}

// AgentsChanged handles the list of all running agents, whichever DC has ordered them. The agent of a lost DC can still
// take its target down, so this DC must start nothing there either.
func (c *Controller) AgentsChanged(now time.Time, agents []RunningAgent) []Effect {
	for _, a := range c.fencing.agents {
		if !slices.Contains(agents, a) {
			c.fencing.recordEndedAgent(a.Target)
		}
	}
	c.fencing.agents = agents
	return c.advance(now)
}

// isBeingFenced reports whether an agent may be fencing the named node, or is about to.
func (c *fenceCoordinator) isBeingFenced(node string) bool {
	return c.hasAgent(node) || c.inProgress(node, (*fencing).mayTakeTargetDown)
}

// awaitsOutcome reports whether a cluster node is being fenced, or its proof is being stored. Until then, the CIB does
// not say whether the node's daemon counts as fenced.
func (c *fenceCoordinator) awaitsOutcome(nodeID, name string) bool {
	return c.isStoringProof(nodeID) || c.isBeingFenced(name)
}

// hasAgent reports whether any member runs a fence agent for the named node.
func (c *fenceCoordinator) hasAgent(target string) bool {
	return slices.ContainsFunc(c.agents, func(a RunningAgent) bool { return a.Target == target })
}

// isJoining reports whether n is a member whose membership the CIB does not record yet. A fenced daemon never joins.
func (c *fenceCoordinator) isJoining(n Node) bool {
	state := c.stateOf(n)
	return n.Online && membershipIDOf(state) != n.membershipID() && !isFenced(state, n.Incarnation)
}

// holdJoinsOfTargets returns the view that the CIB may record. In it, the joining nodes that are being fenced are
// offline, because the device could still reset them after resources have started. A node also waits while its proof is
// being stored, because the proof marks its daemon as fenced. Each such node is passed to hold.
func (c *fenceCoordinator) holdJoinsOfTargets() View {
	v := c.view
	v.Nodes = slices.Clone(v.Nodes)
	for i, n := range v.Nodes {
		if c.awaitsOutcome(n.cibID(), n.Name) && c.isJoining(n) {
			c.hold(n.Name)
			v.Nodes[i].Online = false
		}
		if c.isStoringProof(n.cibID()) && isOfIncarnation(c.storedMembershipID(n.cibID()), n.Unrecorded.Incarnation) {
			v.Nodes[i].Unrecorded = Membership{} // the proof covers that daemon, and must not be overwritten
		}
	}
	return v
}

// blockingTarget returns a node that is being fenced, if an action would activate a resource on or through that node,
// or would reconnect it. The agent could still take the resource down, and the proof would erase it from the CIB
// although it may run.
func (c *fenceCoordinator) blockingTarget(a *graph.Action) (node string, isBlocked bool) {
	if len(c.agents) == 0 && len(c.fencings) == 0 {
		return "", false
	}
	var involved []string
	switch {
	case a.Operation == ophistory.MigrateTo:
		involved = []string{destination(a)}
	case ophistory.Activates(a.Operation):
		involved = []string{a.Node, a.Router}
	default:
		return "", false
	}
	if a.Rsc.RemoteConnection() {
		involved = append(involved, a.Rsc.ID) // a remote node has the name of its connection
	}
	if i := slices.IndexFunc(involved, c.isBeingFenced); i >= 0 {
		return involved[i], true
	}
	return "", false
}

// hold records that the scheduler has to run again when the fencing of a node has ended.
func (c *fenceCoordinator) hold(node string) {
	if !slices.Contains(c.heldNodes, node) {
		c.heldNodes = append(c.heldNodes, node)
		c.logf("nothing is started on %s until its fencing has ended", node)
	}
}

// releaseHeld schedules again if the fencing of a held node has ended.
func (c *fenceCoordinator) releaseHeld() {
	c.heldNodes = slices.DeleteFunc(c.heldNodes, func(node string) bool {
		if c.awaitsOutcome(c.view.named(node).cibID(), node) {
			return false
		}
		c.decider.abortWithCause("the fencing of " + node + " ended")
		return true
	})
}

// pendingChanges returns the operations that make the pending fencings in the CIB match the operations and agents that
// are in progress. An earlier DC can leave an entry that nothing would remove. The status would then show a fencing for
// ever, and no device would be tested. The list protects no node: isBeingFenced does not read it.
func (c *fenceCoordinator) pendingChanges() (ops []cib.Op) {
	isListed := map[string]bool{} // by target
	for _, r := range fence.Pending(c.doc) {
		isListed[r.Target] = true
		if c.fencingOf(r.Target) == nil && !c.hasAgent(r.Target) {
			ops = append(ops, fence.ClearPending(c.doc, r)...)
		}
	}
	for _, a := range c.agents {
		if isListed[a.Target] || c.fencingOf(a.Target) != nil { // begin lists the operations of this DC
			continue
		}
		isListed[a.Target] = true
		ops = append(ops, fence.MarkPending(fence.Record{
			ID: "agent-" + a.Target, Target: a.Target, Action: a.Action, Origin: a.Node, Client: controllerClient,
		}))
	}
	return ops
}
