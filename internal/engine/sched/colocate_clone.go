package sched

import (
	"slices"

	"gpcs/internal/cib/model"
)

func (p *placer) applyFromClone(dep, prim *resource, c *colocation) int {
	switch {
	case prim.provisional:
		return 0
	case prim.Promotable && c.primRole != model.RoleUnknown && dep.provisional:
		p.followRole(dep, prim, c)
		return 0
	case prim.Promotable && c.primRole != model.RoleUnknown && c.depRole == model.RolePromoted:
		return p.promoteWithRole(dep, prim, c)
	case c.interleaved():
		return p.applyInterleaved(dep, p.compatibleInstance(dep, prim, model.RoleUnknown, false), c)
	case c.score < model.Infinity:
		return p.applyFromEach(dep, prim.Children, c)
	}
	// A mandatory colocation bans the dependent from all nodes without an instance.
	keep := make([]bool, len(p.Nodes))
	for _, k := range prim.Children {
		if n := k.plannedNode(); n != nil && k.allUnblocked() {
			keep[n.Index] = true
		}
	}
	dep.keepOnly(keep)
	return 0
}

// keepOnly bans r from all nodes except those marked in keep. As in Pacemaker, a mandatory colocation with a clone or
// bundle therefore requires an instance on the same node, whatever its node-attribute.
func (r *resource) keepOnly(keep []bool) {
	for i := range r.Allowed {
		if r.Allowed[i].In && !keep[i] {
			r.Allowed[i].Score = -model.Infinity
		}
	}
}

func (r *resource) allUnblocked() bool {
	return !r.Blocked && !slices.ContainsFunc(r.Children, func(k *resource) bool { return !k.allUnblocked() })
}

// plannedNode returns the node to which r is assigned, or nil. A collective resource has a node only if all its
// assigned children share it.
func (r *resource) plannedNode() *node {
	planned := r.assignedTo
	for _, k := range r.Children {
		switch n := k.plannedNode(); {
		case planned == nil:
			planned = n
		case n != nil && n != planned:
			return nil
		}
	}
	return planned
}

// interleaved reports whether each instance of the dependent is paired with the primary's instance on the same node.
func (c *colocation) interleaved() bool {
	return c.dependent.Kind >= model.Clone && c.dependent.Interleave && c.dependent.CloneNodeMax == c.primary.CloneNodeMax
}

// applyInterleaved applies a colocation between dep and partner, the matching instance of the primary. If there is no
// partner and the colocation is mandatory, dep is not assigned to any node.
func (p *placer) applyInterleaved(dep, partner *resource, c *colocation) int {
	if partner != nil {
		return p.applyColocation(dep, partner, c, true)
	}
	if c.score >= model.Infinity {
		p.place(dep, nil, true, true)
	}
	return 0
}

// compatibleInstance returns the instance of clone on the same node as rsc, or nil. If rsc has no node, it tries the
// allowed nodes of rsc, best first. current selects the current nodes instead of the assigned ones.
func (ws *workspace) compatibleInstance(rsc, clone *resource, role model.Role, current bool) *resource {
	if n := rsc.location(current); n != nil {
		return instanceOn(clone, n, role, current)
	}
	for _, n := range ws.sortedNodes(rsc, nil) {
		if k := instanceOn(clone, n, role, current); k != nil {
			return k
		}
	}
	return nil
}

// location returns the assigned node of r or, if current is true, the only node on which r is active. It returns
// nil if there is no such node.
func (r *resource) location(current bool) *node {
	if !current {
		return r.plannedNode()
	}
	if len(r.activeNodes) == 1 {
		return r.activeNodes[0]
	}
	return nil
}

func instanceOn(clone *resource, n *node, role model.Role, current bool) *resource {
	for _, k := range clone.instancesOn(n, current) {
		if k.allUnblocked() && (current || !k.provisional) && (role == model.RoleUnknown || k.highestRole(current) == role) {
			return k
		}
	}
	return nil
}

// highestRole returns the highest role among the primitives in r. It uses the current roles if current is true, and the
// next roles otherwise.
func (r *resource) highestRole(current bool) model.Role {
	if r.Kind == model.Primitive {
		if current {
			return r.Role
		}
		return r.NextRole
	}
	best := model.RoleUnknown
	for _, k := range r.Children {
		best = max(best, k.highestRole(current))
	}
	return best
}
