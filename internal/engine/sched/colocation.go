package sched

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// colocation places dependent on the same node as primary or, with a negative score, on a different node.
type colocation struct {
	id        string
	dependent *resource
	primary   *resource
	depRole   model.Role // RoleUnknown matches any role
	primRole  model.Role
	score     int
	attr      string // node attribute that must match; "" means the same node
	explicit  bool   // configured, as opposed to implied by a group, bundle or guest node
	influence bool   // the dependent's preferences affect the primary's placement

	followedIn int // ID of the last score merge that followed this colocation; see maxRepeatedMergeSteps
}

func (cb *constraintBuilder) unpackColocation(def cib.Constraint) {
	score := model.ParseScore(def.Score)
	if sets := cib.ResourceSets(def.XML); len(sets) > 0 {
		cb.colocateSets(def.ID, sets, score, def.Influence)
		return
	}
	dep, depMany := cb.asSet(def.Resource)
	prim, primMany := cb.asSet(def.With)
	dep.Role, prim.Role = def.ResourceRole, def.WithRole
	if depMany && primMany {
		return // a colocation between two templates or tags is ambiguous
	}
	if depMany || primMany {
		cb.colocateTwoSets(def.ID, dep, prim, score, def.Influence)
		return
	}
	if len(dep.list) == 0 || len(prim.list) == 0 {
		return
	}
	c := &colocation{id: def.ID, explicit: true, dependent: dep.list[0], primary: prim.list[0], score: score, attr: def.NodeAttribute.Text,
		depRole: model.ParseRole(dep.Role), primRole: model.ParseRole(prim.Role)}
	c.influence = value.BoolOr(def.Influence, c.dependent.Critical)
	cb.addColocation(c)
}

func (cb *constraintBuilder) colocateSets(id string, sets []*cib.Element, score int, influence string) {
	var last *resourceSet
	list := cb.readSets(sets)
	if score > 0 {
		list = cb.withoutMarked(list)
	}
	for _, set := range list {
		cb.colocateWithin(set, score, influence)
		if last != nil {
			cb.colocateTwoSets(id, *last, set, score, influence)
		}
		last = &set
	}
}

func (cb *constraintBuilder) colocateWithin(s resourceSet, score int, influence string) {
	if s.Score != "" {
		score = model.ParseScore(s.Score)
	}
	if !s.Sequential || score == 0 {
		return
	}
	pair := func(dep, prim *resource) {
		role := model.ParseRole(s.Role)
		cb.addColocation(&colocation{id: s.ID, explicit: true, dependent: dep, primary: prim, score: score, depRole: role, primRole: role,
			influence: value.BoolOr(influence, dep.Critical)})
	}
	known, _ := s.UpToUnknown()
	list := cb.resourcesOf(known)
	for i, r := range list {
		switch {
		case i == 0:
		case score < 0:
			for _, earlier := range list[:i] {
				pair(r, earlier)
			}
		case strings.EqualFold(s.Ordering, "listed"):
			pair(list[i-1], r)
		default:
			pair(r, list[i-1])
		}
	}
}

// colocateTwoSets makes the set dep depend on the set prim. If dep is sequential, only its first member is used. If
// prim is sequential, only its last member is used.
func (cb *constraintBuilder) colocateTwoSets(id string, dep, prim resourceSet, score int, influence string) {
	for _, d := range dep.edge(false) {
		for _, q := range prim.edge(true) {
			if d == nil || q == nil {
				continue
			}
			cb.addColocation(&colocation{id: id, explicit: true, dependent: d, primary: q, score: score, depRole: model.ParseRole(dep.Role),
				primRole: model.ParseRole(prim.Role), influence: value.BoolOr(influence, d.Critical)})
		}
	}
}

// addColocation registers a colocation with both of its resources. A colocation with score 0 is ignored.
func (as *actionSet) addColocation(c *colocation) {
	if c.score == 0 || c.score > 0 && c.explicit && as.spares(c.dependent, c.primary) {
		return
	}
	if c.depRole == model.RoleStarted {
		c.depRole = model.RoleUnknown
	}
	if c.primRole == model.RoleStarted {
		c.primRole = model.RoleUnknown
	}
	c.dependent.colocThis = insertColocation(c.dependent.colocThis, c, colocation.primaryResource)
	c.primary.colocWith = insertColocation(c.primary.colocWith, c, colocation.dependentResource)
	if c.score <= -model.Infinity {
		as.orderAntiColocation(c.dependent, c.depRole, c.primary, c.primRole)
		as.orderAntiColocation(c.primary, c.primRole, c.dependent, c.depRole)
	}
}

func (c colocation) primaryResource() *resource   { return c.primary }
func (c colocation) dependentResource() *resource { return c.dependent }

// insertColocation inserts c into list, which is kept in processing order. The function side selects the resource of
// each colocation whose priority, kind and ID determine the order.
func insertColocation(list []*colocation, c *colocation, side func(colocation) *resource) []*colocation {
	at := sort.Search(len(list), func(i int) bool { return !colocatedLater(side(*c), side(*list[i])) })
	return slices.Insert(list, at, c)
}

// colocatedLater reports whether the colocations with resource a are processed after those with resource b.
func colocatedLater(a, b *resource) bool {
	if a.Priority != b.Priority {
		return a.Priority < b.Priority
	}
	if a.Kind != b.Kind {
		return a.Kind < b.Kind
	}
	if a.Kind == model.Clone && a.Promotable != b.Promotable {
		return b.Promotable
	}
	return a.ID > b.ID
}

// orderAntiColocation orders the actions of two resources that must not share a node, so that the resource "first"
// leaves a node or role before the resource "then" takes it over.
func (as *actionSet) orderAntiColocation(first *resource, firstRole model.Role, then *resource, thenRole model.Role) {
	leave, enter := []string{ophistory.Stop}, []string{ophistory.Start}
	switch firstRole {
	case model.RolePromoted:
		leave = []string{ophistory.Demote}
	case model.RoleUnpromoted:
		leave = []string{ophistory.Stop, ophistory.Promote}
	}
	switch thenRole {
	case model.RolePromoted:
		enter = []string{ophistory.Promote}
	case model.RoleUnpromoted:
		enter = []string{ophistory.Start, ophistory.Demote}
	}
	for _, f := range leave {
		for _, t := range enter {
			as.orderTasks(first, f, then, t, ifRequiredOnSameNode)
		}
	}
}

// hasInfluence reports whether the dependent's preferences affect the placement of r. If r is nil, the primary is used.
func (c *colocation) hasInfluence(r *resource) bool {
	r = cmp.Or(r, c.primary)
	if c.dependent.IsRemoteConnection && c.dependent.InBundle() && !r.Failed && len(r.RunningOn) == 1 {
		return false
	}
	return c.influence || len(r.RunningOn) == 0
}

// colocSide selects either the colocations in which a resource is the dependent or those in which it is the primary.
type colocSide struct {
	of      func(r *resource) []*colocation
	partner func(c colocation) *resource // resource at the other end
	group   func(group, orig *resource, list []*colocation) []*colocation
}

func dependentSide() colocSide {
	return colocSide{of: func(r *resource) []*colocation { return r.colocThis }, partner: colocation.primaryResource, group: groupThisWith}
}

func primarySide() colocSide {
	return colocSide{of: func(r *resource) []*colocation { return r.colocWith }, partner: colocation.dependentResource, group: groupWithThis}
}

// thisWith returns the colocations in which r is the dependent, including those inherited from its ancestors.
func thisWith(r *resource) []*colocation {
	return addColocations(dependentSide(), r, r, nil)
}

// withThis returns the colocations in which r is the primary, including those inherited from its ancestors.
func withThis(r *resource) []*colocation {
	return addColocations(primarySide(), r, r, nil)
}

// addColocations adds to list the colocations of r that apply to orig. r is orig or one of its ancestors.
func addColocations(side colocSide, r, orig *resource, list []*colocation) []*colocation {
	switch r.Kind {
	case model.Primitive:
		if r != orig {
			return list
		}
	case model.Group:
		if len(r.Children) == 0 {
			return list
		}
		return side.group(r, orig, list)
	case model.Bundle:
		if !bundleColocationsApply(r, orig) {
			return list
		}
		return mergeColocations(list, side.of(r), side.partner)
	}
	return addWithParents(side, r, orig, list)
}

func addWithParents(side colocSide, r, orig *resource, list []*colocation) []*colocation {
	list = mergeColocations(list, side.of(r), side.partner)
	if r.Parent == nil {
		return list
	}
	return addColocations(side, r.Parent, orig, list)
}

// addMembers adds to list the explicit colocations of all group members other than orig, because they affect the whole
// group.
func addMembers(side colocSide, group, orig *resource, list []*colocation) []*colocation {
	for _, m := range group.Children {
		if m == orig || !group.Colocated() {
			continue
		}
		for _, c := range side.of(m) {
			if c.explicit {
				list = insertColocation(list, c, side.partner)
			}
		}
	}
	return list
}

// groupThisWith adds to list the colocations in which group r is the dependent and that apply to orig. Normally they
// apply only to the first member. An unmanaged member cannot move, so the group's mandatory colocations also apply
// directly to the members after it.
func groupThisWith(r, orig *resource, list []*colocation) []*colocation {
	if orig == r || orig == r.Children[0] {
		return addMembers(dependentSide(), r, orig, addWithParents(dependentSide(), r, orig, list))
	}
	for _, m := range r.Children {
		if m == orig {
			break
		}
		if !m.Managed {
			for _, c := range r.colocThis {
				if c.score >= model.Infinity {
					list = insertColocation(list, c, colocation.primaryResource)
				}
			}
			break
		}
	}
	return list
}

// groupWithThis adds to list the colocations in which group r is the primary. They apply only to the group itself and
// to its last member.
func groupWithThis(r, orig *resource, list []*colocation) []*colocation {
	if orig != r && orig != r.Children[len(r.Children)-1] {
		return list
	}
	return addMembers(primarySide(), r, orig, addWithParents(primarySide(), r, orig, list))
}

// mergeColocations adds the colocations in add to list. If list is not empty, Pacemaker inserts the first element of
// add once for every element of add. This function reproduces that quirk, so that the scores match.
func mergeColocations(list, add []*colocation, side func(colocation) *resource) []*colocation {
	if len(list) == 0 {
		return slices.Clip(add) // clipping makes later insertions copy the slice
	}
	for range add {
		list = insertColocation(list, add[0], side)
	}
	return list
}
