package sched

import (
	"cmp"
	"slices"

	"gpcs/internal/cib/model"
)

// This file assigns clone instances to nodes. See DESIGN.md.

func (p *placer) assignClone(r *resource, prefer *node, stopIfFail bool) {
	if !r.provisional || r.assigning {
		return
	}
	if r.Promotable {
		p.addPromotionScores(r)
	}
	r.assigning = true
	for _, c := range thisWith(r) {
		p.assign(c.primary, prefer, stopIfFail)
	}
	for _, c := range withThis(r) {
		p.addDependentScores(c, r)
	}
	p.dumpScores(r, "pcmk__clone_assign")
	slices.SortStableFunc(r.Children, p.instanceOrder().compare)
	r.placementChanged()
	p.distribute(r, r.Children, r.CloneMax, r.CloneNodeMax)
	if r.Promotable {
		p.setInstanceRoles(r)
	}
	r.provisional, r.assigning = false, false
}

// distribute assigns at most total instances to nodes, and at most perNode to any one node. Healthy running instances
// stay on their nodes if possible.
func (p *placer) distribute(parent *resource, instances []*resource, total, perNode int) {
	available := 0
	clear(parent.placed)
	for i := range parent.Allowed {
		if parent.Allowed[i].In && p.Nodes[i].Available() {
			available++
		}
	}
	optimal := 1
	if available > 0 {
		optimal = max(1, total/available)
	}
	assigned := 0
	for _, k := range instances {
		if assigned >= total {
			break
		}
		if now := stayingNode(parent, k, optimal); now != nil && p.assignEarly(parent, k, now, perNode, total-assigned) {
			assigned++
		}
	}
	for _, k := range instances {
		if !k.provisional {
			continue
		}
		if assigned >= total {
			p.banFrom(k, nil)
		} else if p.assignInstance(parent, k, nil, perNode) != nil {
			assigned++
		}
	}
}

// stayingNode returns the current node of instance k if k may stay there, and nil otherwise. optimal is the number of
// instances per node in an even distribution.
func stayingNode(parent, k *resource, optimal int) *node {
	if len(k.activeNodes) == 0 || !k.provisional || k.Failed {
		return nil
	}
	now := k.current()
	if now == nil || !now.Available() {
		return nil
	}
	if c := k.Allowed[now.Index]; !c.In || c.Score < 0 {
		return nil
	}
	if c := parent.Allowed[now.Index]; c.In && parent.placed[now.Index] >= optimal {
		return nil
	}
	return now
}

// assignEarly tries to keep instance k on its current node, and reports whether it succeeded. If k would go to another
// node, a slot on that node is reserved for some other instance, and the assignment is retried.
func (p *placer) assignEarly(parent, k *resource, now *node, perNode, left int) bool {
	parts := append([]*resource{k}, k.Children...)
	var saved []model.NodeTable
	for _, r := range parts {
		saved = append(saved, r.Allowed.Clone())
	}
	table, placed := parent.Allowed.Clone(), slices.Clone(parent.placed)
	for reserved := 0; reserved < left; reserved++ {
		chosen := p.assignInstance(parent, k, now, perNode)
		if chosen == now {
			parent.Allowed, parent.placed = table, placed
			if table[now.Index].In {
				placed[now.Index]++
			}
			return true
		}
		for i, r := range parts {
			r.Allowed = saved[i].Clone()
		}
		if chosen == nil {
			k.provisional = true // if k is a group, it stays unassigned like its members
			break
		}
		p.unplace(k)
	}
	parent.Allowed, parent.placed = table, placed
	return false
}

// assignInstance assigns one instance and counts it in parent.placed.
func (p *placer) assignInstance(parent, k *resource, prefer *node, perNode int) *node {
	for i := range k.Allowed {
		if k.Allowed[i].In && !p.hasFreeSlot(parent, k, i, perNode) {
			k.Allowed[i].Score = -model.Infinity
			for _, m := range k.Children {
				if m.Allowed[i].In {
					m.Allowed[i].Score = -model.Infinity
				}
			}
		}
	}
	chosen := p.assign(k, prefer, prefer == nil)
	if chosen != nil && parent.Allowed[chosen.Index].In {
		parent.placed[chosen.Index]++
	}
	return chosen
}

func (p *placer) hasFreeSlot(parent, k *resource, i, perNode int) bool {
	c := parent.Allowed[i]
	return !k.Removed && p.Nodes[i].Available() && c.In && c.Score >= 0 && parent.placed[i] < perNode
}

// instanceOrder sorts instances into the order in which they are assigned. It caches colocation scores, so each value
// must be used for one sort only.
type instanceOrder struct {
	*placer
	scores map[*resource]int
}

func (p *placer) instanceOrder() instanceOrder {
	return instanceOrder{p, map[*resource]int{}}
}

func (p instanceOrder) compare(a, b *resource) int {
	na, nb := a.activeNodes, b.activeNodes
	if len(na) > 0 && len(nb) > 0 && len(na) != len(nb) {
		return cmp.Compare(len(na), len(nb))
	}
	okA, nodeA := activeOnAllowed(a)
	okB, nodeB := activeOnAllowed(b)
	if okA != okB {
		return firstIf(okA)
	}
	if a.Priority != b.Priority {
		return cmp.Compare(b.Priority, a.Priority)
	}
	if nodeA == nil || nodeB == nil {
		if nodeA == nodeB {
			return 0
		}
		return firstIf(nodeA != nil)
	}
	if x, y := nodeA.Available(), nodeB.Available(); x != y {
		return firstIf(x)
	}
	inA, placedA := instancesPlacedOn(a, nodeA)
	inB, placedB := instancesPlacedOn(b, nodeB)
	if !inA || !inB {
		if inA == inB {
			return 0
		}
		return firstIf(inA)
	}
	if placedA != placedB {
		return cmp.Compare(placedA, placedB)
	}
	if fa, fb := a.anyFailed(), b.anyFailed(); fa != fb {
		return firstIf(!fa)
	}
	if nodeA != nodeB {
		if c := cmp.Compare(p.score(b, nodeB), p.score(a, nodeA)); c != 0 {
			return c
		}
	}
	return cmp.Compare(a.Number, b.Number)
}

func firstIf(yes bool) int {
	if yes {
		return -1
	}
	return 1
}

// instancesPlacedOn reports whether n is in the node table of the parent of r, and returns the number of instances
// already assigned to n.
func instancesPlacedOn(r *resource, n *node) (in bool, placed int) {
	if r.Parent != nil {
		r = r.Parent
	}
	if r.placed != nil {
		placed = r.placed[n.Index]
	}
	return r.Allowed[n.Index].In, placed
}

// activeOnAllowed reports whether r is either inactive or active on an allowed node. In the second case, it also
// returns that node.
func activeOnAllowed(r *resource) (bool, *node) {
	now := r.current()
	if now == nil || r.Allowed[now.Index].In && r.Allowed[now.Index].Score >= 0 {
		return true, now
	}
	return false, nil
}

func (r *resource) anyFailed() bool {
	return r.Failed || slices.ContainsFunc(r.Children, (*resource).anyFailed)
}

// score returns colocationScore(r, n), cached per instance.
func (p instanceOrder) score(r *resource, n *node) int {
	s, ok := p.scores[r]
	if !ok {
		s = p.colocationScore(r, n)
		p.scores[r] = s
	}
	return s
}

// colocationScore returns the score that the colocations of instance r and its parent give to n, its current node.
func (p *placer) colocationScore(r *resource, n *node) int {
	t := make(model.NodeTable, len(p.Nodes))
	t.Put(n.Index, n.BaseScore)
	for _, c := range thisWith(r) {
		p.beginMerge()
		p.mergeScores(c.primary, r, t, c, factorOf(c), 0)
	}
	for _, c := range withThis(r) {
		if c.hasInfluence(r) {
			p.beginMerge()
			p.mergeScores(c.dependent, r, t, c, factorOf(c), mergeNonNegative)
		}
	}
	return t[n.Index].Score
}
