package sched

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
)

// nodeValue returns the value of the colocation's node attribute attr on n, for comparison. On a guest node, it uses the
// guest's host if r is the primitive of a bundle or has container-attribute-target=host.
func (p *placer) nodeValue(r *resource, n *node, attr string) string {
	if launcher := n.launcher(); launcher != nil && (n.InBundle && r.inBundleNode() || r.UsesHostAttributes()) {
		if n = launcher.assignedTo; n == nil {
			return ""
		}
	}
	if attr == "" || attr == "#uname" {
		return n.Name
	}
	v, _ := p.NodeAttribute(n.modelNode(), attr)
	return strings.ToLower(v)
}

type influence int

const (
	affectsNothing influence = iota
	affectsLocation
	affectsRole
)

// roleHolder returns the resource whose role is used for r in colocations. For a container, that is the primitive
// inside.
func roleHolder(r *resource) *resource { return cmp.Or(r.inside(), r) }

// affects returns the effect that a colocation has on the dependent at this point of the assignment. If preview is
// true, it returns the effect that the colocation will have once the primary is assigned.
func affects(dep, prim *resource, c *colocation, preview bool) influence {
	holder, primHolder := roleHolder(dep), roleHolder(prim)
	switch {
	case !preview && prim.provisional:
		return affectsNothing
	case c.depRole >= model.RoleUnpromoted && holder.Parent != nil && holder.Parent.Promotable && !holder.provisional:
		return affectsRole
	case !preview && !dep.provisional:
		return affectsNothing
	case c.depRole != model.RoleUnknown && c.depRole != holder.NextRole:
		return affectsNothing
	case c.primRole != model.RoleUnknown && c.primRole != primHolder.NextRole:
		return affectsNothing
	}
	return affectsLocation
}

// applyColocation updates the dependent's node scores or promotion priority according to the primary's location.
// Groups, clones and bundles delegate to their children. It returns the amount added to the priority, so that a group
// can accumulate the changes of its members.
func (p *placer) applyColocation(dep, prim *resource, c *colocation, forDependent bool) int {
	if forDependent {
		switch dep.Kind {
		case model.Group:
			return p.applyToGroup(dep, prim, c)
		case model.Clone, model.Bundle:
			return 0 // the instances of the clone or bundle inherit the colocation
		}
	}
	switch prim.Kind {
	case model.Group:
		return p.applyFromGroup(dep, prim, c)
	case model.Clone:
		return p.applyFromClone(dep, prim, c)
	case model.Bundle:
		return p.applyFromBundle(dep, prim, c)
	}
	switch affects(dep, prim, c, false) {
	case affectsLocation:
		p.applyToScores(dep, prim, c)
	case affectsRole:
		return p.applyToPriority(dep, prim, c)
	}
	return 0
}

func (p *placer) applyToGroup(dep, prim *resource, c *colocation) int {
	if len(dep.Children) == 0 {
		return 0
	}
	delta := 0
	switch {
	case dep.Colocated():
		delta = p.applyColocation(dep.Children[0], prim, c, true)
	case c.score >= model.Infinity:
		return 0 // a group with colocated=false cannot have a mandatory colocation
	default:
		for _, m := range dep.Children {
			delta = model.AddScores(delta, p.applyColocation(m, prim, c, true))
		}
	}
	dep.Priority = model.AddScores(delta, dep.Priority)
	return delta
}

func (p *placer) applyFromGroup(dep, prim *resource, c *colocation) int {
	switch {
	case prim.provisional || len(prim.Children) == 0:
	case !prim.Colocated() && c.score >= model.Infinity:
	case !prim.Colocated():
		return p.applyFromEach(dep, prim.Children, c)
	case c.score >= model.Infinity:
		return p.applyColocation(dep, prim.Children[len(prim.Children)-1], c, false)
	default:
		return p.applyColocation(dep, prim.Children[0], c, false)
	}
	return 0
}

func (p *placer) applyFromEach(dep *resource, prims []*resource, c *colocation) int {
	delta := 0
	for _, k := range prims {
		delta = model.AddScores(delta, p.applyColocation(dep, k, c, false))
	}
	return delta
}

func (p *placer) applyToScores(dep, prim *resource, c *colocation) {
	value := ""
	if prim.assignedTo != nil {
		value = p.nodeValue(prim, prim.assignedTo, c.attr)
	} else if c.score < 0 {
		return
	}
	before := p.borrowCopy(dep.Allowed)
	defer p.releaseCopy(before)
	for _, n := range p.Nodes {
		cell := &dep.Allowed[n.Index]
		if !cell.In {
			continue
		}
		switch {
		case prim.assignedTo == nil:
			cell.Score = model.AddScores(-c.score, cell.Score)
		case p.nodeValue(dep, n, c.attr) == value:
			// A mandatory colocation bans the other nodes instead of raising this score.
			if c.score < model.Infinity {
				cell.Score = model.AddScores(c.score, cell.Score)
			}
		case c.score >= model.Infinity:
			cell.Score = -model.Infinity
		}
	}
	if !c.mandatory() && !p.anyUsable(dep.Allowed) {
		copy(dep.Allowed, before)
	}
}

// applyToPriority updates the promotion priority of a dependent that is already assigned to a node. An unassigned
// primary is treated as being on a different node.
func (p *placer) applyToPriority(dep, prim *resource, c *colocation) int {
	if dep.assignedTo == nil {
		return 0
	}
	value := ""
	if prim.assignedTo != nil {
		if c.primRole != model.RoleUnknown && c.primRole != roleHolder(prim).NextRole {
			return 0
		}
		value = p.nodeValue(prim, prim.assignedTo, c.attr)
	}
	delta := c.score
	if p.nodeValue(dep, dep.assignedTo, c.attr) != value {
		if c.score < model.Infinity || c.depRole != model.RolePromoted {
			return 0
		}
		delta = -model.Infinity
	} else if c.depRole == model.RoleUnpromoted {
		delta = -delta
	}
	dep.Priority = model.AddScores(delta, dep.Priority)
	return delta
}

type mergeFlags int

const (
	mergeNonNegative mergeFlags = 1 << iota // merged preferences must not make a node's score negative
	mergeActive                             // discard the merge if it leaves no usable node
	mergeThisWith                           // follow primaries instead of dependents
)

// undecided is a temporary score that marks a node that a merge would have made unusable.
const undecided = -100 * model.Infinity

// addDependentScores merges the node preferences of a colocation's dependent into the node table of target.
func (p *placer) addDependentScores(c *colocation, target *resource) {
	if !c.hasInfluence(nil) {
		return
	}
	flags := mergeActive
	if target.Kind == model.Clone {
		flags |= mergeNonNegative
	}
	p.mergeInto(target, c, flags)
}

// mergeInto merges the node preferences of a colocation's dependent into the node table of target. It works on a copy,
// because the merge may read the original table.
func (p *placer) mergeInto(target *resource, c *colocation, flags mergeFlags) {
	work := p.borrowCopy(target.Allowed)
	defer p.releaseCopy(work)
	p.beginMerge()
	p.mergeScores(c.dependent, target, work, c, factorOf(c), flags)
	copy(target.Allowed, work)
}

// beginMerge starts a new merge and resets the count of colocations followed. See maxRepeatedMergeSteps.
func (p *placer) beginMerge() { p.mergeID, p.mergeSteps = p.mergeID+1, 0 }

func factorOf(c *colocation) float32 { return float32(c.score) / float32(model.Infinity) }

// mergeScores adds a score to each entry of nodes: the best score that source has on a matching node, multiplied by
// factor. It then recurses into the dependents of source, or into its primaries if mergeThisWith is set.
func (p *placer) mergeScores(source, target *resource, nodes model.NodeTable, c *colocation, factor float32, flags mergeFlags) {
	if source.mergingOnto {
		return
	}
	source.mergingOnto = true
	defer func() { source.mergingOnto = false }()
	if source.Kind == model.Group {
		if len(source.Children) == 0 {
			return
		}
		p.mergeScores(source.Children[0], target, nodes, c, factor, flags)
		return
	}
	before := p.borrowCopy(nodes)
	defer p.releaseCopy(before)
	if flags&mergeThisWith == 0 || c != nil {
		p.addMatching(nodes, source, target, c, factor, flags&mergeNonNegative != 0)
	}
	if p.anyUsable(nodes) {
		p.mergeFurther(source, target, nodes, factor, flags)
	} else if flags&mergeActive != 0 {
		copy(nodes, before)
		return
	}
	if flags&mergeNonNegative != 0 {
		for i := range nodes {
			if nodes[i].In && nodes[i].Score == undecided {
				nodes[i].Score = 1
			}
		}
	}
}

// borrowCopy returns a temporary copy of t. Pass the copy to releaseCopy so that its memory can be reused.
func (p *placer) borrowCopy(t model.NodeTable) model.NodeTable {
	if n := len(p.spare); n > 0 && len(p.spare[n-1]) == len(t) {
		kept := p.spare[n-1]
		p.spare = p.spare[:n-1]
		copy(kept, t)
		return kept
	}
	return t.Clone()
}

func (p *placer) releaseCopy(t model.NodeTable) { p.spare = append(p.spare, t) }

// maxRepeatedMergeSteps is the number of colocations that one merge follows before it stops revisiting them. Up to this
// limit, a colocation is followed once for every path that leads to it. In a cyclic mesh of colocations, the number of
// paths is too large to enumerate. The limit must be high, because one recorded cluster of ordinary size needs more
// than a thousand steps.
const maxRepeatedMergeSteps = 10000

func (p *placer) mergeFurther(source, target *resource, nodes model.NodeTable, factor float32, flags mergeFlags) {
	this := flags&mergeThisWith != 0
	list := withThis(source)
	if this {
		list = thisWith(source)
	}
	for _, c := range list {
		other := c.dependent
		if this {
			other = c.primary
		} else if !c.hasInfluence(nil) {
			continue
		}
		p.mergeSteps++
		if c.followedIn == p.mergeID && p.mergeSteps > maxRepeatedMergeSteps {
			continue
		}
		c.followedIn = p.mergeID
		p.mergeScores(other, target, nodes, c, float32(factor*float32(c.score))/model.Infinity, flags|mergeActive)
	}
}

func (p *placer) addMatching(nodes model.NodeTable, source, target *resource, c *colocation, factor float32, nonNegative bool) {
	attr := ""
	if c != nil {
		attr = c.attr
	}
	scores := dependentScores(source, c)
	for _, n := range p.Nodes {
		cell := &nodes[n.Index]
		if !cell.In || cell.Score == undecided {
			continue
		}
		best := p.bestMatchingScore(source, scores, target, n, attr)
		if factor < 0 && best < 0 {
			// A negative factor would turn the dependent's negative score into a preference for this node. Allow that
			// only if the dependent has just one possible node.
			if c == nil || !c.hasInfluence(nil) || c.primary.Stickiness >= -best || !onlyOneNode(c.dependent) {
				continue
			}
		}
		delta := int(math.Round(float64(factor * float32(best))))
		if delta == 0 && best != 0 {
			delta = cmp.Compare(factor, 0)
		}
		sum := model.AddScores(delta, cell.Score)
		if nonNegative && sum < 0 {
			if cell.Score > 0 {
				cell.Score = undecided
			}
			if cell.Score == 0 || cell.Score == undecided {
				continue
			}
		}
		cell.Score = sum
	}
}

// dependentScores returns the node table of r to use when merging the colocation c. Only the first member of a group
// receives the scores of the group's location constraints. If a later member is the explicit dependent of c, those
// scores are added to a copy of its table.
func dependentScores(r *resource, c *colocation) model.NodeTable {
	g := r.Parent
	if c == nil || c.dependent != r || !c.explicit || g == nil || g.Kind != model.Group || g.Children[0] == r {
		return r.Allowed
	}
	table := r.Allowed.Clone()
	for _, l := range g.locations {
		if l.Role == model.RoleUnknown || l.Role == r.NextRole {
			table.AddLocation(l, false)
		}
	}
	return table
}

// bestMatchingScore returns the best score in scores among the available nodes that have the same value of attr as n.
// The attribute is looked up for the resource source on those nodes, and for target on n.
func (p *placer) bestMatchingScore(source *resource, scores model.NodeTable, target *resource, n *node, attr string) int {
	if p.uniqueNodeNames && (attr == "" || attr == "#uname") {
		// Node names are unique, so only n itself can match.
		if c := scores[n.Index]; c.In && n.Available() {
			return max(c.Score, -model.Infinity)
		}
		return -model.Infinity
	}
	return p.bestScore(source, scores, attr, p.nodeValue(target, n, attr))
}

// bestScore returns the best score in t among the available nodes on which attr has the given value.
func (p *placer) bestScore(r *resource, t model.NodeTable, attr, value string) int {
	best := -model.Infinity
	for _, n := range p.Nodes {
		if c := t[n.Index]; c.In && c.Score > best && n.Available() && p.nodeValue(r, n, attr) == value {
			best = c.Score
		}
	}
	return best
}

func onlyOneNode(r *resource) bool {
	count := 0
	for _, c := range r.Allowed {
		if c.In && c.Score >= 0 {
			count++
		}
	}
	return count == 1
}

// distinctNodes reports whether all node names are unique, and no guest node stands for its host in a colocation.
func distinctNodes(c *model.Cluster) bool {
	return !slices.ContainsFunc(c.Nodes, func(n *model.Node) bool { return n.InBundle || c.Node(n.Name) != n }) &&
		!slices.ContainsFunc(c.All, (*model.Resource).UsesHostAttributes)
}
