package sched

import (
	"cmp"
	"math/bits"
	"slices"
	"sort"
	"strconv"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// This file implements placement by node capacity and resource utilization.

// consume subtracts the utilization of r from the free capacity of n. With a sign of -1, it adds the utilization back.
func consume(n *node, r *resource, sign int) {
	for _, need := range r.Utilization {
		for i, have := range n.Utilization {
			if have.Name == need.Name {
				freeCapacity(n)[i] -= sign * model.Amount(need.Value)
			}
		}
	}
}

// freeCapacity returns the remaining capacity of n, in the same order as n.Utilization. The caller may modify the
// slice.
func freeCapacity(n *node) []int {
	if n.free == nil {
		n.free = make([]int, len(n.Utilization))
		for i, a := range n.Utilization {
			n.free[i] = model.Amount(a.Value)
		}
	}
	return n.free
}

func freeNamed(n *node, name string) (int, bool) {
	for i, a := range n.Utilization {
		if a.Name == name {
			return freeCapacity(n)[i], true
		}
	}
	return 0, false
}

// compareCapacity returns a negative number if a has more free capacity than b, and a positive number if it has less. A
// node has more capacity if it has the higher value for more utilization attributes.
func compareCapacity(a, b *node) int {
	result := 0
	for _, at := range a.Utilization {
		x, _ := freeNamed(a, at.Name)
		y, _ := freeNamed(b, at.Name)
		result -= cmp.Compare(x, y)
	}
	for _, at := range b.Utilization {
		if _, ok := freeNamed(a, at.Name); ok {
			continue
		}
		y, _ := freeNamed(b, at.Name)
		result -= cmp.Compare(0, y)
	}
	return result
}

func fits(n *node, needs option.Values) bool {
	for _, need := range needs {
		if have, _ := freeNamed(n, need.Name); model.Amount(need.Value) > have {
			return false
		}
	}
	return true
}

// limitUtilization bans r from nodes that lack the capacity for r and all resources colocated with it. If no node can
// hold them all, it bans only the nodes that cannot hold r alone, and returns the node with the most free capacity as
// the preferred node. Otherwise it returns nil.
func (p *placer) limitUtilization(r *resource) *node {
	if p.Config.Placement == "default" {
		return nil
	}
	all := colocatedResources(r, r, nil)
	if len(all) == 0 {
		return nil
	}
	if !slices.Contains(all, r) {
		all = append(all, r)
	}
	var sum option.Values
	for _, o := range all {
		addUtilization(&sum, o, all)
	}
	var most *node
	capable := false
	for _, n := range p.nodesInHashOrder() {
		if c := r.Allowed[n.Index]; !c.In || c.Score < 0 || !n.Available() {
			continue
		}
		capable = capable || fits(n, sum)
		if most == nil || compareCapacity(n, most) < 0 {
			most = n
		}
	}
	if capable {
		most = nil
	} else {
		sum = r.Utilization
	}
	for _, n := range p.Nodes {
		if c := r.Allowed[n.Index]; c.In && c.Score >= 0 && n.Available() && !fits(n, sum) {
			p.banFrom(r, n)
		}
	}
	return most
}

// nodesInHashOrder returns the nodes in the order in which Pacemaker iterates over its node tables.
func (p *placer) nodesInHashOrder() []*node {
	if p.tableOrder == nil {
		p.tableOrder = tableOrder(p.Nodes)
	}
	return p.tableOrder
}

// addUtilization adds the utilization of r to sum if r is not assigned yet. For a collective resource, it adds the
// children that will share a node, except those in the list "all", which are added separately.
func addUtilization(sum *option.Values, r *resource, all []*resource) {
	if !r.provisional {
		return
	}
	switch r.Kind {
	case model.Primitive:
		for _, a := range r.Utilization {
			sum.Set(a.Name, strconv.Itoa(model.Amount(sum.Get(a.Name))+model.Amount(a.Value)))
		}
	case model.Group:
		members := r.Children
		if !r.movesAsOne() {
			members = members[:min(1, len(members))]
		}
		for _, m := range members {
			if !slices.Contains(all, m) {
				addUtilization(sum, m, all)
			}
		}
	case model.Clone:
		if len(r.Children) > 0 && !anyInstanceIn(r, all) {
			addUtilization(sum, r.Children[0], all)
		}
	case model.Bundle:
		if reps := r.Replicas; len(reps) > 0 {
			addUtilization(sum, reps[0].Container, all) // all replicas are identical
		}
	}
}

// movesAsOne reports whether all members of a group run on the same node.
func (r *resource) movesAsOne() bool {
	return r.Colocated() || r.Parent != nil && r.Parent.Kind == model.Clone
}

// anyInstanceIn reports whether list contains an instance of the clone r or a member of such an instance.
func anyInstanceIn(r *resource, list []*resource) bool {
	in := func(r *resource) bool { return slices.Contains(list, r) }
	return slices.ContainsFunc(r.Children, func(k *resource) bool { return in(k) || slices.ContainsFunc(k.Children, in) })
}

// colocatedResources adds r to list, together with all resources that must run on the same node.
func colocatedResources(r, orig *resource, list []*resource) []*resource {
	if slices.Contains(list, r) {
		return list
	}
	list = append(list, r)
	if r.Kind == model.Group && r.movesAsOne() {
		// The first and last members have the group's colocations.
		for _, m := range r.Children {
			list = colocatedResources(m, orig, list)
		}
		return list
	}
	for _, c := range thisWith(r) {
		if c.primary != orig && c.score >= model.Infinity && affects(r, c.primary, c, true) == affectsLocation {
			list = colocatedResources(c.primary, orig, list)
		}
	}
	for _, c := range withThis(r) {
		if c.dependent != orig && c.score >= model.Infinity && !(r.Kind == model.Clone && c.dependent.Kind != model.Clone) &&
			affects(c.dependent, r, c, true) == affectsLocation {
			list = colocatedResources(c.dependent, orig, list)
		}
	}
	return list
}

// sortedForAssignment returns the top-level resources in assignment order. They are sorted by priority, then by their
// score on their current node, then by their scores on the other nodes.
func (p *placer) sortedForAssignment() []*resource {
	list := slices.Clone(p.Resources)
	nodes := slices.Clone(p.Nodes)
	base := make(model.NodeTable, len(p.Nodes))
	for _, n := range p.Nodes {
		base.Put(n.Index, n.BaseScore)
	}
	sort.SliceStable(nodes, func(i, j int) bool { return p.nodeBefore(base, nodes[i], nodes[j], nil) })
	tables := map[*resource]model.NodeTable{}
	for _, r := range list {
		tables[r] = p.tableWithPrimaries(r)
	}
	sort.SliceStable(list, func(i, j int) bool { return assignedEarlier(list[i], list[j], tables, nodes) })
	return list
}

// tableWithPrimaries returns a copy of the node table of r, merged with the scores of its colocation primaries. For a
// group, it starts from the last member, which depends on all the others.
func (p *placer) tableWithPrimaries(r *resource) model.NodeTable {
	m := r
	if r.Kind == model.Group && len(r.Children) > 0 {
		r.mergingOnto = true
		defer func() { r.mergingOnto = false }()
		m = r.Children[len(r.Children)-1]
	}
	t := m.Allowed.Clone()
	if p.anyUsable(t) {
		m.mergingOnto = true
		p.mergeFurther(m, m, t, 1, mergeThisWith)
		m.mergingOnto = false
	}
	return t
}

func assignedEarlier(a, b *resource, tables map[*resource]model.NodeTable, nodes []*node) bool {
	if a.Priority != b.Priority {
		return a.Priority > b.Priority
	}
	score := func(r *resource, n *node) int {
		if n == nil || !tables[r][n.Index].In {
			return -model.Infinity
		}
		return tables[r][n.Index].Score
	}
	if x, y := score(a, a.current()), score(b, b.current()); x != y {
		return x > y
	}
	for _, n := range nodes {
		if x, y := score(a, n), score(b, n); x != y {
			return x > y
		}
	}
	return false
}

// showCapacity records the free capacity of each node under the given title, if Options.ShowUtilization is set.
func (ws *workspace) showCapacity(title string) {
	if !ws.opts.ShowUtilization {
		return
	}
	for _, n := range ws.Nodes {
		if n.BundleOnly {
			continue // bundle nodes use the capacity of their host
		}
		free := make(option.Values, len(n.Utilization))
		for i, a := range n.Utilization {
			free[i] = value.Attr{Name: a.Name, Value: strconv.Itoa(freeCapacity(n)[i])}
		}
		ws.show(ScoreLine{Kind: Capacity, Stage: title, Node: n.Name, Amounts: free})
	}
}

// showUsage records the utilization of r on n, if Options.ShowUtilization is set.
func (ws *workspace) showUsage(r *resource, n *node) {
	if ws.opts.ShowUtilization {
		ws.show(ScoreLine{Kind: ResourceUsage, Stage: "pcmk__assign_resource", Resource: r.ID, Node: n.Name, Amounts: r.Utilization})
	}
}

// If several nodes are equally good, Pacemaker's scheduler picks the first one in the iteration order of a hash table
// keyed by node ID. That order is stable while the set of nodes is unchanged, so administrators rely on the outcome.
// The code below reproduces it.

// tableModuli[i] is the modulus of a hash table with 2^i buckets: the largest prime that does not exceed the size.
var tableModuli = [...]uint32{1, 2, 3, 7, 13, 31, 61, 127, 251, 509, 1021, 2039, 4093, 8191, 16381, 32749, 65521}

// tableOrder returns the nodes in the iteration order of a hash table keyed by node ID.
func tableOrder(nodes []*node) []*node {
	shift := 3
	for size := 8; size <= len(nodes)+len(nodes)/16 && shift < len(tableModuli)-1; size = 1 << shift {
		shift = max(shift+1, bits.Len(uint(float64(size)*1.333)))
	}
	buckets := make([]*node, 1<<shift)
	for _, n := range nodes {
		at := idHash(n.ID) * 11 % tableModuli[shift]
		for step := uint32(1); buckets[at] != nil; step++ {
			at = (at + step) % uint32(len(buckets))
		}
		buckets[at] = n
	}
	return slices.DeleteFunc(buckets, func(n *node) bool { return n == nil })
}

// idHash returns the string hash used for node IDs: h = 31*h + c for each signed byte c.
func idHash(s string) uint32 {
	h := uint32(0)
	for _, c := range []byte(s) {
		h = h*31 + uint32(int32(int8(c)))
	}
	return h
}
