package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// prerequisite is a resource that must start, or be promoted, before another resource can start.
type prerequisite struct {
	constraint string
	resource   string
	promoted   bool // the resource must be promoted, not just started
}

// readPrerequisites returns the mandatory orderings in the CIB, keyed by the ID of the dependent ("then") resource.
func readPrerequisites(doc *cib.Document) map[string][]prerequisite {
	out := map[string][]prerequisite{}
	for _, e := range cib.Orderings(doc) {
		order := cib.ReadConstraint(e)
		if kind := order.Kind.Text; kind != "" && kind != "Mandatory" || kind == "" && order.Score == "0" {
			continue
		}
		if action := order.FirstAction.Text; action != "" && action != "start" && action != "promote" {
			continue
		}
		promoted := order.FirstAction.Text == "promote"
		if then := order.Then; then != "" {
			out[then] = append(out[then], prerequisite{order.ID, order.First, promoted})
			continue
		}
		readSetPrerequisites(e, out)
	}
	return out
}

// readSetPrerequisites adds to out the orderings that the resource sets of constraint e imply. Each member of a
// sequential set follows the previous member, and each set follows the previous set.
func readSetPrerequisites(e *cib.Element, out map[string][]prerequisite) {
	var before []string
	for _, set := range cib.ResourceSets(e) {
		var members []string
		for i, id := range cib.SetMembers(set) {
			after := before
			if i > 0 && !cib.MarkedUnordered(set) {
				after = members[i-1:]
			}
			for _, b := range after {
				out[id] = append(out[id], prerequisite{constraint: cib.ID(e), resource: b})
			}
			members = append(members, id)
		}
		before = members
	}
}

func (e *explainer) prerequisitesOf(r *model.Resource) []prerequisite {
	var out []prerequisite
	for k := r; k != nil; k = k.Parent {
		out = append(out, e.prerequisites[k.ConfiguredID()]...)
	}
	return out
}

// waitsFor returns a cause if the prerequisite f of r is not yet started or promoted.
func (e *explainer) waitsFor(r *model.Resource, f prerequisite) *Cause {
	list := e.primitives(f.resource)
	if len(list) == 0 || list[0].Top() == r.Top() {
		return nil
	}
	isReady := func(k *model.Resource) bool {
		return k.Role >= model.RolePromoted || !f.promoted && len(k.RunningOn) > 0
	}
	state, waitsFor := "is stopped", f.resource
	if f.promoted {
		state = "is not promoted"
	}
	if slices.ContainsFunc(list, isReady) {
		// A group has started only once all of its members have.
		i := slices.IndexFunc(list, func(k *model.Resource) bool {
			return !f.promoted && k.Parent != nil && k.Parent.Kind == model.Group && !slices.ContainsFunc(e.primitives(k.ConfiguredID()), isReady)
		})
		if i < 0 {
			return nil
		}
		waitsFor = list[i].ConfiguredID()
		state = "has the stopped member " + waitsFor
	}
	return &Cause{Kind: Ordering, Subject: f.constraint,
		Text: fmt.Sprintf("constraint '%s' allows it to start only after %s, which %s", f.constraint, f.resource, state), From: e.chainOf(waitsFor)}
}

// heldByDependent returns a cause if r needs to stop, but a resource that has to stop first is unmanaged or blocked.
func (e *explainer) heldByDependent(r *model.Resource) *Cause {
	if !r.Managed || !e.blocked(r) {
		return nil
	}
	for _, k := range e.c.All {
		if k.Kind != model.Primitive || k.Managed || len(k.RunningOn) == 0 {
			continue
		}
		follows := k.Parent == r.Parent && e.memberBefore(k) != nil && k.Index > r.Index ||
			slices.ContainsFunc(e.prerequisitesOf(k), func(f prerequisite) bool { return slices.Contains(e.primitives(f.resource), r) })
		if cause := e.notManaged(k); follows && cause != nil {
			cause.Text = fmt.Sprintf("it can stop only after %s, which the cluster does not stop: %s", k.ID, cause.Text)
			return cause
		}
	}
	return nil
}

// colocationCause returns a cause if another resource prevents r from running on n. That resource may be a mandatory
// colocation partner that runs elsewhere, an anti-colocated resource on n, or the previous member of r's group.
func (e *explainer) colocationCause(r *model.Resource, n *model.Node) *Cause {
	for _, p := range e.partners(r) {
		if p.DependentRole == model.RolePromoted {
			continue // this colocation restricts only where r is promoted
		}
		there, state := e.placementOf(p, n)
		switch {
		case p.Score >= model.Infinity && !there:
			cause := &Cause{Kind: Colocation, Subject: p.ID, Text: byConstraint(p.ID, fmt.Sprintf("lets it run only beside %s, which %s", p.Primary.ID, state))}
			if !slices.ContainsFunc(e.c.Nodes, func(other *model.Node) bool { there, _ := e.placementOf(p, other); return there }) {
				cause.From = e.chainOf(p.Primary.ID)
			}
			return cause
		case p.Score <= -model.Infinity && there:
			return &Cause{Kind: Colocation, Subject: p.ID,
				Text: byConstraint(p.ID, fmt.Sprintf("forbids it to share a node with %s, which %s", p.Primary.ID, state))}
		}
	}
	if prev := e.memberBefore(r); prev != nil && !e.assignedTo(prev, n) {
		cause := &Cause{Kind: Container, Subject: r.Parent.ConfiguredID(),
			Text: fmt.Sprintf("%s precedes it in group %s and is not running there", prev.ID, r.Parent.ID)}
		if !active(prev) {
			cause.From = e.chainOf(prev.ID)
		}
		return cause
	}
	return nil
}

// isPromoted reports whether r or one of its instances is promoted.
func isPromoted(r *model.Resource) bool {
	return r.Role == model.RolePromoted || slices.ContainsFunc(r.Children, isPromoted)
}

// placementOf reports whether the scheduler puts the primary of a colocation on n, in the role that the colocation
// requires. state says so in words, and mentions if that is a change.
func (e *explainer) placementOf(p sched.Colocation, n *model.Node) (there bool, state string) {
	attribute := p.Attribute
	if p.Score >= model.Infinity && p.Primary.Kind >= model.Clone {
		attribute = "#uname" // the scheduler requires an instance on the same node, whatever the node-attribute
	}
	var is bool
	var visit func(r *model.Resource)
	visit = func(r *model.Resource) {
		if r.Kind == model.Bundle && r.InnerClone != nil && p.PrimaryRole >= model.RoleUnpromoted {
			r = r.InnerClone
		}
		for _, child := range r.Children {
			visit(child)
		}
		if r.Kind != model.Primitive {
			return
		}
		inRole := func(role model.Role) bool {
			return p.PrimaryRole < model.RoleUnpromoted || (role == model.RolePromoted) == (p.PrimaryRole == model.RolePromoted)
		}
		matches := func(other *model.Node) bool { return e.sameSite(other, n, attribute) }
		is = is || inRole(r.Role) && slices.ContainsFunc(r.RunningOn, matches)
		there = there || inRole(e.nextRole(r)) && matches(e.result.Assigned(r))
	}
	visit(p.Primary)
	where := "there"
	if p.PrimaryRole >= model.RoleUnpromoted {
		where = strings.ToLower(p.PrimaryRole.String()) + " there"
	}
	switch {
	case is && there:
		return true, "is " + where
	case there:
		return true, "is about to be " + where
	case is:
		return false, "will no longer be " + where
	}
	return false, "is not " + where
}

// sameSite reports whether a colocation with the given node attribute treats node a as n. a may be nil. A bundle's node
// also counts as the node that hosts it.
func (e *explainer) sameSite(a, n *model.Node, attribute string) bool {
	if a == nil || a == n {
		return a == n
	}
	if a.InBundle && a.Connection != nil && a.Connection.ContainedBy != nil && e.sameSite(e.result.Assigned(a.Connection.ContainedBy), n, attribute) {
		return true
	}
	own, isSet := e.c.NodeAttribute(a, attribute)
	other, _ := e.c.NodeAttribute(n, attribute)
	return isSet && strings.EqualFold(own, other)
}

// nextRole returns the role that the primitive r has after the next transition.
func (e *explainer) nextRole(r *model.Resource) model.Role {
	for _, d := range e.result.Summary {
		if d.Resource == r.ID && !d.IsAboutNode() {
			return d.NextRole
		}
	}
	return r.Role
}

// assignedTo reports whether the scheduler assigned r or one of its descendants to n.
func (e *explainer) assignedTo(r *model.Resource, n *model.Node) bool {
	return r.Kind == model.Primitive && e.result.Assigned(r) == n || slices.ContainsFunc(r.Children, func(k *model.Resource) bool { return e.assignedTo(k, n) })
}

// dependentCause returns a cause if r avoids n because of a resource that depends on r. The dependent either cannot run
// on n, or runs on n and is anti-colocated with r.
func (e *explainer) dependentCause(r *model.Resource, n *model.Node) *Cause {
	for k := r; k != nil; k = k.Parent {
		for _, f := range e.result.Followers(k) {
			if f.Score <= -model.Infinity && f.PrimaryRole != model.RolePromoted && f.Dependent.Top() != r.Top() &&
				(onNode(f.Dependent, n) || e.assignedTo(f.Dependent, n)) {
				return &Cause{Kind: Colocation, Subject: f.ID,
					Text: byConstraint(f.ID, fmt.Sprintf("forbids it to share a node with %s, which is there", f.Dependent.ID))}
			}
		}
	}
	with := e.followers(r, model.Infinity)
	for _, find := range []func(*model.Resource, *model.Node) *Cause{e.fatalCause, e.failCountCause, e.hardErrorCause, e.banned,
		e.insufficientCapacity, e.avoided} {
		for _, k := range with {
			if cause := find(k, n); cause != nil {
				cause.Text = fmt.Sprintf("%s is colocated with it but cannot run there: %s", k.ID, cause.Text)
				return cause
			}
		}
	}
	return nil
}

// followers returns the primitives that run on the same node as r: the members of its group and, transitively, the
// resources that are colocated with those members with at least minScore.
func (e *explainer) followers(r *model.Resource, minScore int) (list []*model.Resource) {
	seen := map[*model.Resource]bool{}
	var add func(k *model.Resource)
	add = func(k *model.Resource) {
		if seen[k] {
			return
		}
		if seen[k] = true; k != r && k.Kind == model.Primitive {
			list = append(list, k)
		}
		for _, inner := range k.Children {
			add(inner)
		}
		for up := k; up != nil; up = up.Parent {
			if up.Kind == model.Group {
				add(up)
			}
			for _, f := range e.result.Followers(up) {
				if f.Score >= minScore {
					add(f.Dependent)
				}
			}
		}
	}
	add(r)
	return list
}

// antiColocationCause returns a cause if a negative colocation makes r avoid a resource on n.
func (e *explainer) antiColocationCause(r *model.Resource, n *model.Node) *Cause {
	for _, p := range e.partners(r) {
		if p.Score < 0 && (onNode(p.Primary, n) || e.assignedTo(p.Primary, n)) {
			return &Cause{Kind: Colocation, Subject: p.ID,
				Text: byConstraint(p.ID, fmt.Sprintf("discourages sharing a node with %s, which runs there (score %s)", p.Primary.ID, model.ScoreText(p.Score)))}
		}
	}
	return nil
}

func (e *explainer) memberBefore(r *model.Resource) *model.Resource {
	if r.Parent == nil || r.Parent.Kind != model.Group {
		return nil
	}
	if i := slices.Index(r.Parent.Children, r); i > 0 {
		return r.Parent.Children[i-1]
	}
	return nil
}

// orderingCycle returns a cause if r's start depends on itself through a cycle of orderings. The cluster does not run
// any action that is part of such a cycle.
func (e *explainer) orderingCycle(r *model.Resource) *Cause {
	type link struct{ by, text string } // by is the constraint ID, or "" for a group's implicit order
	seen := map[*model.Resource]bool{}
	var search func(k *model.Resource) []link
	search = func(k *model.Resource) []link {
		if seen[k] {
			return nil
		}
		seen[k] = true
		follow := func(before *model.Resource, l link) []link {
			if before == r {
				return []link{l}
			}
			if rest := search(before); rest != nil {
				return append([]link{l}, rest...)
			}
			return nil
		}
		if before := e.memberBefore(k); before != nil {
			if found := follow(before, link{text: fmt.Sprintf("group %s starts %s only after %s", k.Parent.ID, k.ID, before.ID)}); found != nil {
				return found
			}
		}
		for _, f := range e.prerequisitesOf(k) {
			for _, before := range e.primitives(f.resource) {
				if found := follow(before, link{f.constraint, fmt.Sprintf("constraint '%s' starts %s only after %s", f.constraint, k.ID, f.resource)}); found != nil {
					return found
				}
			}
		}
		return nil
	}
	if len(e.plans([]*model.Resource{r})) == 0 {
		return nil // no action is planned for r, so the cycle blocks nothing
	}
	cycle := search(r)
	if cycle == nil {
		return nil
	}
	cause, parts := &Cause{Kind: OrderCycle}, []string{}
	for _, l := range cycle {
		parts = append(parts, l.text)
		if l.by != "" {
			cause.Subject, cause.Undo = l.by, RemoveConstraint(r.ConfiguredID(), l.by)
		}
	}
	cause.Text = "the orderings form a cycle, so the cluster cannot run any of their actions: " + strings.Join(parts, "; ")
	return cause
}
