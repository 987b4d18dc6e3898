package sched

import (
	"slices"
	"sort"

	"gpcs/internal/cib/model"
)

// This file chooses the instances of a promotable clone that are promoted. See DESIGN.md.

// addPromotionScores adds positive promotion scores to the instances' node scores, so that instances prefer nodes on
// which they can be promoted.
func (p *placer) addPromotionScores(clone *resource) {
	for _, k := range clone.Children {
		for _, n := range p.Nodes {
			c := &k.Allowed[n.Index]
			if !c.In || !n.Available() {
				continue
			}
			score, _ := promotionScore(k, n)
			if score > 0 {
				c.Score = model.AddScores(c.Score, score)
			}
			k.Priority = max(k.Priority, score)
		}
	}
}

// promotionScore returns the promotion score of an instance on n, and whether one is set.
func promotionScore(r *resource, n *node) (score int, ok bool) {
	if len(r.Children) > 0 {
		for _, m := range r.Children {
			s, set := promotionScore(m, n)
			score, ok = model.AddScores(score, s), ok || set
		}
		return score, ok
	}
	if !promotionScoreApplies(r, n) {
		return 0, false
	}
	for _, name := range []string{r.NameInHistory(), model.BaseName(r.ID)} {
		if v, set := n.attributesFor(r).Lookup("master-" + name); set {
			return model.ParseScore(v), true
		}
		if r.Unique {
			break
		}
	}
	return 0, false
}

// promotionScoreApplies reports whether the promotion score on n applies to the instance r. The score applies if r is
// active on n or its state there is known. For an anonymous clone, it also applies if any instance was probed on n and
// none is active there. If the state of r is unknown everywhere, the scores on all allowed nodes apply.
func promotionScoreApplies(r *resource, n *node) bool {
	if c := r.Allowed[n.Index]; !c.In || c.Score < 0 {
		return false
	}
	if !r.Unique {
		switch active, known := anonymousOn(r, n); {
		case active == r, active == nil && known:
			return true
		}
	}
	return r.Known[n.Index] || slices.Contains(r.RunningOn, n) || len(r.RunningOn) == 0 && r.knownNowhere
}

// anonymousOn returns the instance of the same primitive as r that is active on n, or nil. known reports whether the
// state of any such instance is known on n.
func anonymousOn(r *resource, n *node) (active *resource, known bool) {
	at := &r.top.memberStates(model.BaseName(r.ID))[n.Index]
	return at.active, at.known
}

// setInstanceRoles chooses the next role of each instance of a promotable clone.
func (p *placer) setInstanceRoles(clone *resource) {
	clear(clone.placed)
	for _, k := range clone.Children {
		normalizeStartedRole(k)
		p.setPromotionPriority(k, clone)
	}
	p.sortForPromotion(clone)
	promoted := 0
	for _, k := range clone.Children {
		if p.opts.ShowScores {
			p.show(ScoreLine{Kind: PromotionScore, Resource: k.ID, Node: nameOf(k.plannedNode()), Score: k.promotionPriority})
		}
		var n *node
		if k.promotionPriority >= 0 && (promoted < clone.PromotedMax || !clone.Managed) {
			n = p.promotionNode(k, clone)
		}
		if n == nil {
			demoteNext(k)
			continue
		}
		clone.placed[n.Index]++
		promoteNext(k)
		promoted++
	}
}

// setPromotionPriority computes the promotion priority of instance k. An instance that will not be active gets
// -INFINITY.
func (p *placer) setPromotionPriority(k, clone *resource) {
	k.promotionPriority = -model.Infinity
	n := k.plannedNode()
	if n == nil {
		return
	}
	next := k.highestRole(false)
	switch next {
	case model.RoleStarted, model.RoleUnknown:
		k.Priority = -1
		if score, ok := promotionScore(k, n); ok {
			k.Priority = score
		}
		if p.expectPromotable && hasYetToStart(k, n) {
			k.Priority = max(k.Priority, 0)
		}
	case model.RoleUnpromoted, model.RoleStopped:
		k.Priority = -model.Infinity
	}
	for _, of := range []*resource{k, clone} {
		for _, l := range of.locations {
			if l.Role != model.RolePromoted {
				continue
			}
			for _, ns := range l.Nodes {
				if ns.Node == n.Node {
					k.Priority = model.AddScores(ns.Score, k.Priority)
				}
			}
		}
	}
	for _, c := range thisWith(k) {
		p.applyColocation(k, c.primary, c, true)
	}
	k.promotionPriority = k.Priority
	if next == model.RolePromoted {
		k.promotionPriority = model.Infinity
	}
}

func (p *placer) sortForPromotion(clone *resource) {
	clone.mergingOnto, clone.choosingRoles = true, true
	for _, k := range clone.Children {
		if n := k.plannedNode(); n != nil && k.promotionPriority >= 0 && clone.Allowed[n.Index].In {
			clone.Allowed[n.Index].Score = model.AddScores(k.promotionPriority, clone.Allowed[n.Index].Score)
		}
	}
	for _, c := range withThis(clone) {
		if c.primRole == model.RolePromoted && c.hasInfluence(nil) {
			p.mergeInto(clone, c, mergeActive|mergeNonNegative)
		}
	}
	if p.ticketsForbidPromotion(clone) {
		clone.Allowed.BanAll()
	}
	clone.mergingOnto = false
	for _, k := range clone.Children {
		n := k.plannedNode()
		switch {
		case !k.Managed && k.NextRole == model.RolePromoted:
			k.promotionPriority = model.Infinity
		case n != nil && k.promotionPriority >= 0 && clone.Allowed[n.Index].In:
			k.promotionPriority = clone.Allowed[n.Index].Score
		}
	}
	order := p.instanceOrder()
	sort.SliceStable(clone.Children, func(i, j int) bool {
		a, b := clone.Children[i], clone.Children[j]
		if a.promotionPriority != b.promotionPriority {
			return a.promotionPriority > b.promotionPriority
		}
		if x, y := a.highestRole(true), b.highestRole(true); x != y {
			return x > y
		}
		return order.compare(a, b) < 0
	})
	clone.placementChanged()
}

func (p *placer) promotionNode(k, clone *resource) *node {
	for _, m := range k.Children {
		if p.promotionNode(m, clone) == nil {
			return nil
		}
	}
	n := k.plannedNode()
	switch {
	case n == nil, !clone.Allowed[n.Index].In:
		return nil
	case !k.Managed:
		if k.highestRole(true) != model.RolePromoted {
			return nil
		}
		return n
	case k.Priority < 0, !usableFor(n), clone.placed[n.Index] >= clone.PromotedNodeMax:
		return nil
	case !p.Quorate && p.Config.NoQuorumPolicy == model.QuorumFreeze && k.highestRole(true) < model.RolePromoted:
		return nil
	}
	return n
}

// normalizeStartedRole changes the current role of r and its descendants from Started to Unpromoted.
func normalizeStartedRole(r *resource) {
	if r.Role == model.RoleStarted {
		r.Role = model.RoleUnpromoted
	}
	for _, k := range r.Children {
		normalizeStartedRole(k)
	}
}

func promoteNext(r *resource) {
	if r.NextRole == model.RoleUnknown {
		r.NextRole = model.RolePromoted
	}
	for _, k := range r.Children {
		promoteNext(k)
	}
}

func demoteNext(r *resource) {
	r.NextRole = model.RoleStopped
	r.eachLeaf(func(leaf *resource) {
		if leaf.assignedTo != nil {
			r.NextRole = model.RoleUnpromoted
		}
	})
	for _, k := range r.Children {
		demoteNext(k)
	}
}

// followRole applies a colocation with a role of a promotable clone to the node scores of dep. An optional colocation
// favors the nodes of the instances in that role. A mandatory one bans all other nodes, and adds the score with which
// each instance was assigned. A colocation between two Promoted roles bans no nodes, so that dep can start.
func (p *placer) followRole(dep, prim *resource, c *colocation) {
	keep := make([]bool, len(p.Nodes))
	for _, k := range slices.Backward(prim.Children) {
		n := k.plannedNode()
		switch {
		case n == nil || k.highestRole(false) != c.primRole:
		case c.score < model.Infinity:
			p.favorMatchingNodes(dep, n, c)
		case c.bothPromoted() || keep[n.Index] || !dep.Allowed[n.Index].In:
		default:
			keep[n.Index] = true
			dep.Allowed.Add(n.Index, firstPrimitive(k).assignedScore)
		}
	}
	if c.score >= model.Infinity && !c.bothPromoted() {
		dep.keepOnly(keep)
	}
}

func (c *colocation) bothPromoted() bool {
	return c.depRole == model.RolePromoted && c.primRole == model.RolePromoted
}

// promoteWithRole applies a colocation of the Promoted role of dep with a role of a promotable clone to the promotion
// priority of dep. It returns the amount that it has added.
func (p *placer) promoteWithRole(dep, prim *resource, c *colocation) int {
	delta := 0
	switch {
	case p.partnerInRole(dep, prim, c):
		delta = c.score
	case c.score >= model.Infinity:
		delta = -model.Infinity
	}
	dep.Priority = model.AddScores(dep.Priority, delta)
	return delta
}

// partnerInRole reports whether an instance of the primary will have the colocation's role on the dependent's node, or
// on a node with the same value of node-attribute.
func (p *placer) partnerInRole(dep, prim *resource, c *colocation) bool {
	n := dep.plannedNode()
	if c.attr == "" || n == nil {
		return p.compatibleInstance(dep, prim, c.primRole, false) != nil
	}
	return slices.ContainsFunc(prim.Children, func(k *resource) bool {
		at := k.plannedNode()
		return at != nil && k.allUnblocked() && k.highestRole(false) == c.primRole && p.nodeValue(k, at, c.attr) == p.nodeValue(dep, n, c.attr)
	})
}

// favorMatchingNodes adds the colocation's score to the dependent's score on each node that matches n by
// node-attribute.
func (p *placer) favorMatchingNodes(dep *resource, n *node, c *colocation) {
	value := p.nodeValue(c.primary, n, c.attr)
	for _, m := range p.Nodes {
		if cell := &dep.Allowed[m.Index]; cell.In && p.nodeValue(dep, m, c.attr) == value {
			cell.Score = model.AddScores(cell.Score, c.score)
		}
	}
}

func firstPrimitive(r *resource) *resource {
	for len(r.Children) > 0 {
		r = r.Children[0]
	}
	return r
}

// ticketsForbidPromotion reports whether the clone's Promoted role requires a ticket that is missing; see
// model.TicketConstraint.Lacking.
func (p *placer) ticketsForbidPromotion(clone *resource) bool {
	return slices.ContainsFunc(p.tickets, func(tc *model.TicketConstraint) bool {
		return tc.Resource == clone.Resource && tc.Role == model.RolePromoted && tc.Lacking()
	})
}
