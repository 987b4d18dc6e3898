package sched

import (
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// This file creates the implicit constraints that follow from the kind of a resource.

func (cb *constraintBuilder) implicitConstraints(r *resource) {
	switch r.Kind {
	case model.Group:
		cb.groupConstraints(r)
	case model.Clone:
		cb.cloneConstraints(r)
	case model.Bundle:
		cb.bundleConstraints(r)
	default:
		cb.primitiveConstraints(r)
	}
}

func (cb *constraintBuilder) primitiveConstraints(r *resource) {
	if !r.Managed {
		return
	}
	cb.orderTasks(r, ophistory.Stop, r, ophistory.Start, ordered|firstImpliesThen|intermediateStop)
	if r.top.Promotable || r.Role > model.RoleUnpromoted {
		cb.orderTasks(r, ophistory.Demote, r, ophistory.Stop, promotedThenImpliesFirst)
		cb.orderTasks(r, ophistory.Start, r, ophistory.Promote, unrunnableFirstBlocks)
	}
	cb.orderTasks(r, graph.DeleteHistory, r, ophistory.Monitor, ifOnSameNode|thenCancelsFirst)
	cb.orderRestartVsUnfence(r)
	if len(r.Utilization) > 0 && cb.Config.Placement != "default" {
		cb.loadStopped(r)
	}
	if r.ContainedBy != nil {
		cb.containerConstraints(r)
	}
	if r.IsRemoteConnection || r.IsFenceDevice {
		cb.avoidRemoteNodes(r)
	}
}

// loadStopped orders the stops on each node before the starts and migrations to that node, so that capacity is freed
// before it is used.
func (cb *constraintBuilder) loadStopped(r *resource) {
	for _, n := range r.RunningOn {
		a := cb.loadStoppedOn(n)
		cb.order(ordering{first: r, firstKey: r.key(ophistory.Stop), thenAct: a, flags: ifOnSameNodeOrTarget})
	}
	for _, n := range cb.Nodes {
		if !r.Allowed[n.Index].In {
			continue
		}
		a := cb.loadStoppedOn(n)
		cb.order(ordering{firstAct: a, then: r, thenKey: r.key(ophistory.Start), flags: ifOnSameNodeOrTarget})
		cb.order(ordering{firstAct: a, then: r, thenKey: r.key(ophistory.MigrateTo), flags: ifOnSameNodeOrTarget})
	}
}

func (cb *constraintBuilder) loadStoppedOn(n *node) *action {
	key := "load_stopped_" + n.Name
	a := cb.globalActions[key]
	if a == nil {
		a = cb.pseudoNamed(key)
		a.clear(optional)
		a.node = n
	}
	return a
}

func (cb *constraintBuilder) avoidRemoteNodes(r *resource) {
	for _, n := range cb.Nodes {
		if n.Connection != nil && r.Allowed[n.Index].In {
			r.Allowed[n.Index].Score = -model.Infinity
		}
	}
}

// containerConstraints orders and colocates r with the resource that launches it. r is either a guest connection or a
// resource with the container meta-attribute.
func (cb *constraintBuilder) containerConstraints(r *resource) {
	launcher := r.ContainedBy
	var inside *resource
	if r.IsRemoteConnection {
		if !r.InBundle() {
			cb.avoidRemoteNodes(launcher) // guest nodes cannot be nested, but bundle containers may run on remote nodes
		} else if cb.nativeRules() {
			cb.avoidGuests(launcher)
		}
		cb.orderTasks(launcher, ophistory.Monitor, r, ophistory.Stop, ordered)
	} else {
		for _, f := range launcher.Fillers {
			if f.IsRemoteConnection {
				inside = f
			}
		}
		if launcher.IsRemoteConnection {
			inside = launcher
		}
	}
	if inside != nil {
		for _, n := range cb.Nodes {
			if r.Allowed[n.Index].In && n.Connection != inside {
				r.Allowed[n.Index].Score = -model.Infinity
			}
		}
		return
	}
	cb.orderTasks(launcher, ophistory.Start, r, ophistory.Start, firstImpliesThen|unrunnableFirstBlocks)
	cb.orderTasks(r, ophistory.Stop, launcher, ophistory.Stop, thenImpliesFirst)
	score := model.Infinity
	if r.IsRemoteConnection && r.InBundle() {
		score = connectionScore
	}
	cb.addColocation(&colocation{id: "#resource-with-container", dependent: r, primary: launcher, score: score, influence: true})
}

// connectionScore is the colocation score of a bundle's connection with its container. It is finite, because the
// connection to a container on a remote node must run on a cluster node.
const connectionScore = 10000

func (cb *constraintBuilder) groupConstraints(r *resource) {
	cb.orderTasks(r, ophistory.Stop, r, taskStopped, unrunnableFirstBlocks)
	cb.orderTasks(r, taskStopped, r, ophistory.Start, ordered)
	cb.orderTasks(r, ophistory.Start, r, taskRunning, unrunnableFirstBlocks)
	g := &groupOrder{group: r, ordered: r.orderedGroup(), colocated: r.Colocated(), promotable: r.top.Promotable}
	for _, m := range r.Children {
		cb.memberConstraints(m, g)
	}
}

// groupOrder holds the state that memberConstraints carries from one group member to the next.
type groupOrder struct {
	group                          *resource
	ordered, colocated, promotable bool
	previous, lastActive           *resource
}

func (cb *constraintBuilder) memberConstraints(m *resource, g *groupOrder) {
	down, postDown := thenImpliesFirstGraphed, firstImpliesThenGraphed
	cb.implicitConstraints(m)
	switch {
	case g.previous == nil:
		if g.ordered {
			down |= ordered
			postDown = firstImpliesThen
		}
	case g.colocated:
		cb.addColocation(&colocation{id: internalGroup, dependent: m, primary: g.previous, score: model.Infinity, influence: m.Critical})
	}
	up := unrunnableFirstBlocks | firstImpliesThen | firstImpliesThenGraphed
	if g.promotable {
		cb.orderTasks(g.group, ophistory.Demote, m, ophistory.Demote, down)
		cb.orderTasks(m, ophistory.Demote, g.group, taskDemoted, postDown)
		cb.orderTasks(m, ophistory.Promote, g.group, taskPromoted, up)
		cb.orderTasks(g.group, ophistory.Promote, m, ophistory.Promote, thenImpliesFirstGraphed)
	}
	cb.orderTasks(g.group, ophistory.Stop, m, ophistory.Stop, down)
	cb.orderTasks(m, ophistory.Stop, g.group, taskStopped, postDown)
	cb.orderTasks(g.group, ophistory.Start, m, ophistory.Start, thenImpliesFirstGraphed)
	cb.orderTasks(m, ophistory.Start, g.group, taskRunning, up)
	cb.memberSequence(m, g)
	if len(m.RunningOn) > 0 {
		if g.ordered && g.previous != nil && len(g.previous.RunningOn) == 0 && g.lastActive != nil {
			cb.orderTasks(m, ophistory.Stop, g.lastActive, ophistory.Stop, ordered)
		}
		g.lastActive = m
	}
	g.previous = m
}

// internalGroup is the ID of the implicit colocations between group members.
const internalGroup = "#group-members"

// memberSequence orders the actions of a group member relative to the previous member.
func (cb *constraintBuilder) memberSequence(m *resource, g *groupOrder) {
	prev := g.previous
	switch {
	case !g.ordered:
		flags := firstImpliesThen | unrunnableFirstBlocks | thenImpliesFirstGraphed
		cb.orderTasks(g.group, ophistory.Start, m, ophistory.Start, flags)
		if g.promotable {
			cb.orderTasks(g.group, ophistory.Promote, m, ophistory.Promote, flags)
		}
	case prev == nil:
		cb.orderTasks(g.group, ophistory.Start, m, ophistory.Start, 0)
		if g.promotable {
			cb.orderTasks(g.group, ophistory.Promote, m, ophistory.Promote, 0)
		}
	default:
		cb.orderTasks(prev, ophistory.Start, m, ophistory.Start, firstImpliesThen|unrunnableFirstBlocks)
		cb.orderTasks(m, ophistory.Stop, prev, ophistory.Stop, ordered|intermediateStop)
		if len(m.RunningOn) > 0 && len(prev.RunningOn) == 0 {
			cb.orderTasks(m, ophistory.Stop, prev, ophistory.Start, thenImpliesFirst|unrunnableFirstBlocks)
		}
		if g.promotable {
			cb.orderTasks(prev, ophistory.Promote, m, ophistory.Promote, firstImpliesThen|unrunnableFirstBlocks)
			cb.orderTasks(m, ophistory.Demote, prev, ophistory.Demote, ordered)
		}
	}
}

func (cb *constraintBuilder) cloneConstraints(r *resource) {
	cb.orderTasks(r, taskStopped, r, ophistory.Start, ordered)
	cb.orderTasks(r, ophistory.Start, r, taskRunning, unrunnableFirstBlocks)
	cb.orderTasks(r, ophistory.Stop, r, taskStopped, unrunnableFirstBlocks)
	if r.Promotable {
		cb.orderTasks(r, taskDemoted, r, ophistory.Stop, ordered)
		cb.orderTasks(r, taskRunning, r, ophistory.Promote, unrunnableFirstBlocks)
	}
	if r.Ordered {
		r.sortByNumber()
	}
	for i, k := range r.Children {
		cb.implicitConstraints(k)
		cb.orderTasks(r, ophistory.Start, k, ophistory.Start, unrunnableFirstBlocks|thenImpliesFirstGraphed)
		cb.orderTasks(k, ophistory.Start, r, taskRunning, firstImpliesThenGraphed)
		cb.orderTasks(r, ophistory.Stop, k, ophistory.Stop, thenImpliesFirstGraphed)
		cb.orderTasks(k, ophistory.Stop, r, taskStopped, firstImpliesThenGraphed)
		if r.Ordered {
			for _, later := range r.Children[i+1:] {
				cb.orderTasks(k, ophistory.Start, later, ophistory.Start, ordered)
				cb.orderTasks(later, ophistory.Stop, k, ophistory.Stop, ordered)
			}
		}
	}
	if r.Promotable {
		cb.promotableConstraints(r)
	}
}

// orderPromotions orders the pseudo-actions of a promotable clone or bundle.
func (cb *constraintBuilder) orderPromotions(r *resource) {
	for _, o := range [][2]string{{ophistory.Demote, taskDemoted}, {taskStopped, ophistory.Start}, {taskStopped, ophistory.Promote},
		{taskDemoted, ophistory.Stop}, {taskDemoted, ophistory.Start},
		{taskDemoted, ophistory.Promote}, {taskRunning, ophistory.Promote}} {
		cb.orderTasks(r, o[0], r, o[1], ordered)
	}
}

func (cb *constraintBuilder) promotableConstraints(r *resource) {
	cb.orderPromotions(r)
	var prev *resource
	for _, k := range r.Children {
		cb.orderTasks(k, ophistory.Demote, k, ophistory.Promote, ordered)
		cb.orderTasks(r, ophistory.Demote, k, ophistory.Demote, thenImpliesFirstGraphed)
		cb.orderTasks(k, ophistory.Demote, r, taskDemoted, firstImpliesThenGraphed)
		cb.orderTasks(r, ophistory.Promote, k, ophistory.Promote, ordered)
		cb.orderTasks(k, ophistory.Promote, r, taskPromoted, ordered)
		if prev != nil && r.Ordered {
			cb.orderTasks(prev, ophistory.Promote, k, ophistory.Promote, ordered)
			cb.orderTasks(k, ophistory.Demote, prev, ophistory.Demote, ordered)
		}
		prev = k
	}
}
