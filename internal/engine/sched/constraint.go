package sched

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
)

// unpackConstraints reads the location constraints, and then all other constraints in configuration order.
func (p *planner) unpackConstraints() {
	for _, l := range p.Locations() {
		p.addLocation(l)
	}
	for _, e := range p.Section("constraints") {
		switch e.Tag {
		case "rsc_colocation":
			p.unpackColocation(cib.ReadConstraint(e))
		case "rsc_order":
			p.unpackOrder(cib.ReadConstraint(e))
		case "rsc_ticket":
			for _, tc := range p.ReadTicketConstraint(e) {
				p.tickets = append(p.tickets, tc)
				p.resource(tc.Resource).eachLeaf(func(r *resource) { p.applyTicket(r, tc) })
			}
		}
	}
}

// resourceSet is a resource_set of a constraint, with its members converted to the planner's resources.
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

func (p *planner) readSets(elements []*cib.Element) []resourceSet {
	var list []resourceSet
	for _, s := range p.ResourceSets(elements) {
		list = append(list, resourceSet{s, p.resourcesOf(s.Members)})
	}
	return list
}

// asSet returns a set of the resources to which id refers in a constraint. expanded is true if id is a template or tag.
func (p *planner) asSet(id string) (s resourceSet, expanded bool) {
	set, expanded := p.SetOf(id)
	return resourceSet{set, p.resourcesOf(set.Members)}, expanded
}

// addLocation registers a location constraint with the planner and with its resource.
func (p *planner) addLocation(l *model.Location) {
	r := p.resource(l.Resource)
	r.ExclusiveDiscovery = r.ExclusiveDiscovery || l.Discovery == model.DiscoverExclusive // set even if the constraint's rule matches no node
	p.locs = append(p.locs, l)
	r.locations = append(r.locations, l)
}

// applyLocation adds the scores of a location constraint to r and its descendants. In a group, only the first member
// gets the scores. In a bundle, the containers and IP addresses get them, and the inner clone gets them only if the
// constraint has a role.
func (p *planner) applyLocation(r *resource, l *model.Location) {
	p.applyScores(r, l)
	if r.Kind != model.Bundle {
		return
	}
	for _, rep := range r.Replicas {
		p.applyScores(rep.Container, l)
		if rep.IP != nil {
			p.applyScores(rep.IP, l)
		}
	}
	if clone := r.InnerClone; clone != nil && l.Role != model.RoleUnknown {
		p.applyScores(clone, l)
		clone.locations = append(clone.locations, l)
	}
}

func (p *planner) applyScores(r *resource, l *model.Location) {
	l.Spread(r.Resource, func(k *model.Resource, zero bool) {
		to := p.resource(k)
		to.ExclusiveDiscovery = to.Allowed.AddLocation(l, zero) || to.ExclusiveDiscovery
	})
}

// orderedGroup reports whether the members of a group start in order, which is the default.
func (r *resource) orderedGroup() bool { return value.BoolOr(r.Meta.Get("ordered"), true) }

func (p *planner) applyTicket(r *resource, tc *model.TicketConstraint) {
	switch tc.Loss(r.Resource) {
	case model.LossBans:
		p.banFrom(r, nil)
	case model.LossFences:
		p.banFrom(r, nil)
		for _, n := range r.RunningOn {
			p.markFence(n, "deadman ticket was lost")
		}
	case model.LossFreezes:
		r.Managed, r.Blocked = false, true
	}
}

// ticketsForbidPromotion reports whether the clone's Promoted role requires a ticket that is missing; see
// model.TicketConstraint.Lacking.
func (p *planner) ticketsForbidPromotion(clone *resource) bool {
	return slices.ContainsFunc(p.tickets, func(tc *model.TicketConstraint) bool {
		return tc.Resource == clone.Resource && tc.Role == model.RolePromoted && tc.Lacking()
	})
}
