package sched

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// unpackConstraints reads the location constraints, and then all other constraints in configuration order.
func (cb *constraintBuilder) unpackConstraints() {
	for _, l := range cb.Locations() {
		cb.addLocation(l)
	}
	for _, e := range cb.Section("constraints") {
		switch e.Tag {
		case "rsc_colocation":
			cb.unpackColocation(cib.ReadConstraint(e))
		case "rsc_order":
			cb.unpackOrder(cib.ReadConstraint(e))
		case "rsc_ticket":
			for _, tc := range cb.ReadTicketConstraint(e) {
				cb.tickets = append(cb.tickets, tc)
				cb.resource(tc.Resource).eachLeaf(func(r *resource) { cb.applyTicket(r, tc) })
			}
		}
	}
}

// resourceSet is a resource_set of a constraint, with its members converted to working copies.
type resourceSet struct {
	model.ResourceSet
	list []*resource // an entry is nil if its reference does not resolve
}

// edge returns the members that a constraint with an adjacent set applies to. For a sequential set, that is the last
// member if last is true, and the first member otherwise. For other sets, it is all members.
func (s resourceSet) edge(last bool) []*resource {
	switch {
	case !s.Sequential || len(s.list) == 0:
		return s.list
	case last:
		return s.list[len(s.list)-1:]
	}
	return s.list[:1]
}

func (cb *constraintBuilder) readSets(elements []*cib.Element) []resourceSet {
	var list []resourceSet
	for _, s := range cb.ResourceSets(elements) {
		list = append(list, resourceSet{s, cb.resourcesOf(s.Members)})
	}
	return list
}

// asSet returns a set of the resources to which id refers in a constraint. expanded is true if id is a template or tag.
func (cb *constraintBuilder) asSet(id string) (s resourceSet, expanded bool) {
	set, expanded := cb.SetOf(id)
	return resourceSet{set, cb.resourcesOf(set.Members)}, expanded
}

// addLocation registers a location constraint for applyNodeCriteria, and with its resource.
func (cb *constraintBuilder) addLocation(l *model.Location) {
	r := cb.resource(l.Resource)
	r.ExclusiveDiscovery = r.ExclusiveDiscovery || l.Discovery == model.DiscoverExclusive // set even if the constraint's rule matches no node
	cb.locations = append(cb.locations, l)
	r.locations = append(r.locations, l)
}

// applyLocation adds the scores of a location constraint to r and its descendants. In a group, only the first member
// gets the scores. In a bundle, the containers and IP addresses get them, and the inner clone gets them only if the
// constraint has a role.
func (cb *constraintBuilder) applyLocation(r *resource, l *model.Location) {
	cb.applyScores(r, l)
	if r.Kind != model.Bundle {
		return
	}
	for _, rep := range r.Replicas {
		cb.applyScores(rep.Container, l)
		if rep.IP != nil {
			cb.applyScores(rep.IP, l)
		}
	}
	if clone := r.InnerClone; clone != nil && l.Role != model.RoleUnknown {
		cb.applyScores(clone, l)
		clone.locations = append(clone.locations, l)
	}
}

func (cb *constraintBuilder) applyScores(r *resource, l *model.Location) {
	l.Spread(r.Resource, func(k *model.Resource, zero bool) {
		to := cb.resource(k)
		to.ExclusiveDiscovery = to.Allowed.AddLocation(l, zero) || to.ExclusiveDiscovery
	})
}

// orderedGroup reports whether the members of a group start in order, which is the default.
func (r *resource) orderedGroup() bool { return value.BoolOr(r.Meta.Get("ordered"), true) }

func (cb *constraintBuilder) applyTicket(r *resource, tc *model.TicketConstraint) {
	switch tc.Loss(r.Resource) {
	case model.LossBans:
		cb.banFrom(r, nil)
	case model.LossFences:
		cb.banFrom(r, nil)
		for _, n := range r.RunningOn {
			cb.markFence(n, &cause.Cause{Kind: cause.TicketLost, Node: n.Name, Resource: r.ConfiguredID()}, "deadman ticket was lost")
		}
	case model.LossFreezes:
		r.Managed, r.Blocked = false, true
	}
}

func (cb *constraintBuilder) makeEarlyActions() {
	for _, e := range cb.EarlyActions {
		r, n := cb.resource(e.Resource), cb.node(e.Node)
		switch e.Task {
		case graph.Fence:
			cb.fenceAction(n, "", e.Optional, e.Reason, e.Delay)
		case graph.ClearFailCount:
			cb.clearFailCount(r, n, e.Reason)
		default:
			cb.ensureAction(r, ophistory.OpKey(r.ID, e.Task, e.IntervalMS), e.Task, n, e.Optional)
		}
	}
}
