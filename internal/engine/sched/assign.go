package sched

import (
	"cmp"
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// This file assigns each resource to the node on which it will run. See DESIGN.md.

// assignAll assigns all resources. Remote connections are assigned first, because their placement determines whether
// the remote nodes can run resources.
func (p *placer) assignAll() {
	if p.Config.Placement != "default" {
		p.Resources = p.sortedForAssignment()
	}
	list := p.Resources
	for _, r := range list {
		if r.IsRemoteConnection {
			p.assign(r, r.PartialTarget, true)
		}
	}
	for _, r := range list {
		if !r.IsRemoteConnection {
			p.assign(r, nil, true)
		}
	}
}

// assign chooses a node for r and its descendants. The preferred node, prefer, is chosen unless another node has a
// higher score. If stopIfFail is true, a resource that gets no node is stopped. The result is always nil for clones and
// bundles.
func (p *placer) assign(r *resource, prefer *node, stopIfFail bool) *node {
	switch r.Kind {
	case model.Clone:
		p.assignClone(r, prefer, stopIfFail)
		return nil
	case model.Bundle:
		p.assignBundle(r, prefer, stopIfFail)
		return nil
	}
	if r.Parent != nil && !r.Parent.assigning && r.Parent.provisional {
		p.assign(r.Parent, prefer, stopIfFail)
	}
	switch {
	case !r.provisional:
		return r.assignedTo
	case r.assigning:
		return nil
	case r.Kind == model.Group:
		return p.assignGroup(r, prefer, stopIfFail)
	}
	return p.assignPrimitive(r, prefer, stopIfFail)
}

func (p *placer) assignPrimitive(r *resource, prefer *node, stopIfFail bool) *node {
	r.assigning = true
	p.applyColocations(r)
	if r.NextRole == model.RoleStopped {
		p.banFrom(r, nil)
	}
	if r.NextRole > r.Role && !p.Quorate && p.Config.NoQuorumPolicy == model.QuorumFreeze {
		r.NextRole = r.Role
	}
	p.dumpScores(r, "pcmk__primitive_assign")
	if p.Config.Fencing && !p.HasDevice {
		r.Managed = false
	}
	switch {
	case !r.Managed:
		r.NextRole = r.Role
		p.place(r, r.current(), true, stopIfFail)
	case p.Config.StopAll:
		p.place(r, nil, true, stopIfFail)
	default:
		p.choose(r, prefer, stopIfFail)
	}
	r.assigning = false
	p.connectionAssigned(r)
	return r.assignedTo
}

// connectionAssigned updates the state of a remote node after its connection r has been assigned. The node is treated
// as online if the connection will run, and as shutting down if it will not.
func (p *placer) connectionAssigned(r *resource) {
	if !r.IsRemoteConnection {
		return
	}
	switch n := p.node(p.NodeByID(r.ID)); {
	case n == nil, p.nativeRules() && neverConnected(n) && p.connectFailedOrOverdue(n):
	case r.assignedTo == nil || r.NextRole == model.RoleStopped:
		n.ShuttingDown = true
	default:
		n.Online, n.Unclean = true, n.Unclean && !n.Unseen
	}
}

// applyColocations applies the colocations of r to its node scores. Mandatory colocations are applied first, so that as
// many of them as possible are satisfied.
func (p *placer) applyColocations(r *resource) {
	this, with := thisWith(r), withThis(r)
	for _, mandatoryOnes := range []bool{true, false} {
		for _, c := range this {
			if c.mandatory() == mandatoryOnes {
				p.followPrimary(r, c)
			}
		}
		for _, c := range with {
			if c.mandatory() == mandatoryOnes {
				p.addDependentScores(c, r)
			}
		}
	}
}

func (c *colocation) mandatory() bool { return c.score >= model.Infinity || c.score <= -model.Infinity }

// followPrimary assigns the primary of a colocation and then applies the colocation to the dependent r. An optional
// anti-colocation, or a colocation of the Promoted role, is reverted if it would leave r no usable node.
func (p *placer) followPrimary(r *resource, c *colocation) {
	var saved model.NodeTable
	if c.depRole >= model.RolePromoted || c.score < 0 && c.score > -model.Infinity {
		saved = r.Allowed.Clone()
	}
	if c.primary.provisional {
		p.assign(c.primary, nil, true)
	}
	p.applyColocation(r, c.primary, c, true)
	if saved != nil && !p.anyUsable(r.Allowed) {
		r.Allowed = saved
	}
}

// current returns the node on which r is active, or nil. If there are several, it prefers the source of a partial
// migration. Otherwise it returns the first node, or the first online and clean node if r does not require fencing.
func (r *resource) current() *node {
	if r.PartialSource != nil && r.PartialTarget != nil && len(r.RunningOn) > 1 {
		return r.PartialSource
	}
	up := func(n *node) bool { return n.Online && !n.Unclean }
	var best *node
	for _, n := range r.activeNodes {
		if best == nil || firstPrimitive(r).RequiresOf(best.Node) < model.RequiresFencing && up(n) && !up(best) {
			best = n
		}
	}
	return best
}

func (p *placer) choose(r *resource, prefer *node, stopIfFail bool) {
	if free := p.limitUtilization(r); prefer == nil {
		prefer = free
	}
	prefer = cmp.Or(p.followChecks(r), prefer)
	best := p.bestNode(r)
	if best == nil {
		p.place(r, nil, false, stopIfFail)
		return
	}
	chosen := best
	score := func(n *node) int { return r.Allowed[n.Index].Score }
	if prefer != nil && r.Allowed[prefer.Index].In && score(prefer) >= score(best) && score(prefer) >= 0 && prefer.Available() {
		chosen = prefer
	} else if !(r.Parent != nil && r.Parent.Kind == model.Clone && r.Parent.Unique) && score(best) > 0 && best.Available() {
		if now := r.current(); now != nil && now.Available() && r.Allowed[now.Index].In && score(now) == score(best) {
			chosen = now
		}
	}
	if p.nativeRules() {
		chosen = p.preferConnected(r, chosen)
	}
	p.place(r, chosen, false, stopIfFail)
}

// sortedNodes returns the nodes in the node table of r, best first. The node now, which may be nil, wins a tie.
func (ws *workspace) sortedNodes(r *resource, now *node) []*node {
	list := slices.DeleteFunc(slices.Clone(ws.Nodes), func(n *node) bool { return !r.Allowed[n.Index].In })
	slices.SortStableFunc(list, func(a, b *node) int {
		if ws.nodeBefore(r.Allowed, a, b, now) {
			return -1
		}
		return 0
	})
	return list
}

// bestNode returns the first node of sortedNodes, or nil if there is none.
func (p *placer) bestNode(r *resource) (best *node) {
	// Comparing several utilization attributes is not a total order, so with the balanced strategy the result depends
	// on the sort algorithm.
	if p.Config.Placement == "balanced" {
		if list := p.sortedNodes(r, r.current()); len(list) > 0 {
			return list[0]
		}
		return nil
	}
	now := r.current()
	for _, n := range p.Nodes {
		if r.Allowed[n.Index].In && (best == nil || p.nodeBefore(r.Allowed, n, best, now)) {
			best = n
		}
	}
	return best
}

// nodeBefore reports whether node a is preferred over node b according to the scores in t and the placement strategy.
// now is the resource's current node, or nil.
func (ws *workspace) nodeBefore(t model.NodeTable, a, b, now *node) bool {
	score := func(n *node) int {
		if !n.Available() {
			return -model.Infinity
		}
		return t[n.Index].Score
	}
	if x, y := score(a), score(b); x != y {
		return x > y
	}
	if ws.Config.Placement != "minimal" {
		if ws.Config.Placement == "balanced" {
			if cmp := compareCapacity(a, b); cmp != 0 {
				return cmp < 0
			}
		}
		if x, y := a.resourceCount(now), b.resourceCount(now); x != y {
			return x < y
		}
		if a == now || b == now {
			return a == now && b != now
		}
	}
	return a.Name < b.Name
}

// place assigns r to n, or to no node if n is nil. Unless force is true, a banned or unavailable node is treated as
// nil. Guest nodes are assumed to become available.
func (ws *workspace) place(r *resource, n *node, force, stopIfFail bool) {
	r.provisional = false
	if !force && n != nil && (r.Allowed[n.Index].Score < 0 || n.Kind != model.GuestNode && !n.Available()) {
		n = nil
	}
	if n == nil {
		ws.placeNowhere(r, stopIfFail)
		return
	}
	if r.assignedTo != nil {
		ws.unplace(r)
		r.provisional = false
	}
	r.assignedTo, r.assignedScore = n, r.Allowed[n.Index].Score
	if force { // the score that pins an unmanaged resource says nothing about the node
		r.assignedScore = n.BaseScore
	}
	r.placementChanged()
	ws.countAssigned(n, r, 1)
	consume(n, r, 1)
	ws.showUsage(r, n)
}

// usableFor reports whether n can run resources. A guest node also needs a launcher that can run.
func usableFor(n *node) bool {
	launcher := n.launcher()
	return n.Available() && (launcher == nil || launcher.assignedTo != nil)
}

func (ws *workspace) placeNowhere(r *resource, stopIfFail bool) {
	ws.unplace(r)
	r.provisional = false
	if !stopIfFail {
		return
	}
	r.NextRole = model.RoleStopped
	for _, a := range r.actions {
		switch {
		case a.task == ophistory.Stop:
			a.clear(optional)
		case a.task == ophistory.Start:
			a.clear(runnable)
		case a.interval != 0 && a.meta.Get("op_target_rc") != "7":
			a.clear(runnable)
		}
	}
}

func (ws *workspace) unplace(r *resource) {
	r.provisional = true
	for _, k := range r.Children {
		ws.unplace(k)
	}
	n := r.assignedTo
	if n == nil {
		return
	}
	r.assignedTo = nil
	r.placementChanged()
	ws.countAssigned(n, r, -1)
	consume(n, r, -1)
}

// anyUsable reports whether t contains an available node with a non-negative score.
func (p *placer) anyUsable(t model.NodeTable) bool {
	for i, c := range t {
		if c.In && c.Score >= 0 && p.Nodes[i].Available() {
			return true
		}
	}
	return false
}

func (p *placer) assignGroup(r *resource, prefer *node, stopIfFail bool) *node {
	if len(r.Children) == 0 {
		r.provisional = false
		return nil
	}
	r.assigning = true
	r.Role = r.Children[0].Role
	p.dumpScores(r, "pcmk__group_assign")
	var first *node
	for _, m := range r.Children {
		first = cmp.Or(first, p.assign(m, prefer, stopIfFail))
	}
	r.NextRole = r.Children[0].NextRole
	r.assigning, r.provisional = false, false
	if !r.Colocated() {
		return nil
	}
	return first
}

// dumpScores records the node scores of r and its descendants, as printed by "crm_simulate --show-scores".
func (p *placer) dumpScores(r *resource, stage string) {
	if !p.opts.ShowScores || r.Removed {
		return
	}
	for _, n := range p.Nodes {
		if r.Allowed[n.Index].In {
			p.show(ScoreLine{Kind: AllocationScore, Stage: stage, Resource: r.ID, Node: n.Name, Score: r.Allowed[n.Index].Score})
		}
	}
	for _, inside := range []bool{false, true} { // a bundle's inner clone is listed last
		for _, k := range r.Children {
			if inside == (r.Kind == model.Bundle && k.Kind == model.Clone) {
				p.dumpScores(k, stage)
			}
		}
	}
}
