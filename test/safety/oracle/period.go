package oracle

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// period collects the events since the last Rest.
type period struct {
	faults []fault
	causes Scope // the sum of the causes
	// tolerated is the lowest Cluster.Tolerated of the period.
	tolerated    time.Duration
	lackedMember bool

	stops, starts, fencings []Event
	// seen lists the instances that have been active, and orders the stops that began before that of a dependent resource.
	seen   []instance
	orders []earlyStop
	// links holds each description that a resource has had in the period.
	links []Resource
}

// earlyStop is a stop that began while a resource was active that had to stop first.
type earlyStop struct {
	stop      Event
	dependent instance
}

// next returns the period that follows p.
func (p *period) next(s *state) period {
	n := period{tolerated: s.cluster.Tolerated, lackedMember: s.lacksMember(), seen: slices.Clone(s.active),
		faults: slices.DeleteFunc(p.faults, func(f fault) bool { return !f.isLasting })}
	for _, r := range s.resources {
		n.links = append(n.links, r)
	}
	for name, node := range s.nodes {
		if node.awaitsFencing { // maintenance-mode postpones a fencing
			n.causes.Fenced = append(n.causes.Fenced, name)
		}
	}
	return n
}

func (p *period) hasLastingFault() bool {
	return slices.ContainsFunc(p.faults, func(f fault) bool { return f.isLasting })
}

// add records an event. s is the state before it.
func (p *period) add(s *state, e Event) {
	switch e.Kind {
	case Setup:
		if p.tolerated == 0 || e.Cluster.Tolerated < p.tolerated {
			p.tolerated = e.Cluster.Tolerated
		}
	case Config:
		p.links = append(p.links, e.Resources...)
	case Fault:
		p.faults = append(p.faults, fault{Event: e, isLasting: true})
	case FaultEnd:
		for i, f := range p.faults {
			if f.ID == e.ID && f.isLasting {
				p.faults[i].isLasting, p.faults[i].endedAt = false, e.At
			}
		}
	case Cause:
		p.causes.add(e.Scope)
	case Leave, Join:
		p.lackedMember = true
		p.causes.add(Scope{Nodes: []string{e.Node}})
	case Active:
		p.seen = append(p.seen, instance{e.Resource, e.Node})
	case Fence:
		if s.mayBeUnclean(e.Node) {
			p.causes.add(Scope{Fenced: []string{e.Node}})
		}
		p.fencings = append(p.fencings, e)
	case Call:
		p.addCall(s, e)
	}
}

func (p *period) addCall(s *state, e Event) {
	switch e.Name {
	case Start, Promote:
		p.starts = append(p.starts, e)
	case Stop, Demote, Migrate, Withdraw:
		if !s.isActive(instance{e.Resource, e.Node}) {
			return
		}
		p.stops = append(p.stops, e)
		for _, i := range s.active {
			if (e.Name == Stop || e.Name == Demote) && slices.Contains(s.resources[i.resource].After, e.Resource) && i.node == e.Node {
				p.orders = append(p.orders, earlyStop{e, i})
			}
		}
	}
}

func (s *Scope) add(other Scope) {
	*s = Scope{s.Everything || other.Everything, append(s.Resources, other.Resources...), append(s.Nodes, other.Nodes...),
		append(s.Fenced, other.Fenced...)}
}

// judge returns the needless actions of a period that has ended.
func (p *period) judge(s *state, now time.Duration, counts *Counts) []Violation {
	scope, victims := p.causes, []string(nil)
	switch classify(p.faults, p.tolerated, now, p.lackedMember) {
	case overlapping:
		counts.Add(Counts{Overlapping: 1, Stops: len(p.stops), Fencings: len(p.fencings)})
		return nil
	case single:
		counts.Single++
		victims = p.faults[0].Scope.Nodes
		scope.add(p.faults[0].Scope)
	default:
		counts.Calm++
	}
	scope.Nodes = append(scope.Nodes, scope.Fenced...)
	for _, r := range p.links { // a guest node is fenced by a restart of its resource
		if slices.Contains(victims, r.Guest) || slices.Contains(scope.Fenced, r.Guest) {
			scope.Resources = append(scope.Resources, r.Name)
		}
	}
	a := p.affectedBy(s, scope)
	found := slices.Concat(p.judgeFencings(s, scope.Fenced, victims, a), p.judgeOrders(s, victims))
	for _, e := range p.stops {
		if !a.has(e) {
			found = append(found, Violation{NeedlessStop, e.At, fmt.Sprintf("%s of %s on %s", e.Name, e.Resource, e.Node)})
		}
	}
	for _, e := range p.starts {
		// The departure of a node erases its failures, which may have kept any resource stopped.
		if len(scope.Nodes) == 0 && !a.has(e) {
			found = append(found, Violation{NeedlessStart, e.At, fmt.Sprintf("%s of %s on %s", e.Name, e.Resource, e.Node)})
		}
	}
	return found
}

// judgeFencings checks that each fencing has a cause of its own. A single fault explains the fencing of one member among its
// victims, and of each other victim. That node may both reset itself and be fenced.
func (p *period) judgeFencings(s *state, requested, victims []string, a affected) (found []Violation) {
	excluded := "" // the member
	type use struct {
		node    string
		isReset bool
	}
	used := map[use]int{}
	for _, e := range p.fencings {
		allowed := countOf(requested, e.Node)
		isMember := slices.Contains(s.cluster.Members, e.Node)
		if slices.Contains(victims, e.Node) && (!isMember || excluded == "" || excluded == e.Node) || a.guests[e.Node] && len(victims)+len(requested) > 0 {
			if allowed++; isMember && countOf(requested, e.Node) == 0 {
				excluded = e.Node
			}
		}
		key := use{e.Node, e.Name == Reset}
		if used[key]++; used[key] > allowed {
			text := fmt.Sprintf("%s of %s", e.Name, e.Node)
			if allowed > 0 {
				text += ", which had been fenced already"
			}
			found = append(found, Violation{NeedlessFencing, e.At, text})
		}
	}
	return found
}

func countOf(list []string, s string) (n int) {
	for _, element := range list {
		if element == s {
			n++
		}
	}
	return n
}

// judgeOrders checks that a resource stops only after those that are ordered after it. It skips an order that a command of this
// period has removed, and a node that the cluster has lost.
func (p *period) judgeOrders(s *state, victims []string) (found []Violation) {
	for _, o := range p.orders {
		wasInEffect, wasRemoved := false, false
		for _, r := range p.links {
			if hasOrder := slices.Contains(r.After, o.stop.Resource); r.Name == o.dependent.resource {
				wasInEffect, wasRemoved = wasInEffect || hasOrder, wasRemoved || wasInEffect && !hasOrder
			}
		}
		wasStopped := slices.ContainsFunc(p.stops, func(e Event) bool { return instance{e.Resource, e.Node} == o.dependent })
		if !wasRemoved && wasStopped && !(s.resources[o.stop.Resource].IsAddress && slices.Contains(victims, o.stop.Node)) {
			found = append(found, Violation{StopOrder, o.stop.At, fmt.Sprintf("the %s of %s on %s began while %s was still active", o.stop.Name,
				o.stop.Resource, o.stop.Node, o.dependent.resource)})
		}
	}
	return found
}

// affected holds the resources and nodes on which the cluster may act.
type affected struct {
	everything               bool
	resources, nodes, guests map[string]bool
}

func (a affected) has(e Event) bool {
	return a.everything || a.resources[e.Resource] || a.nodes[e.Node]
}

// affectedBy extends a scope to the resources that were active on its nodes, and to all that depend on them. A resource may
// also follow the preferences of one that is colocated with it, but only to another node.
func (p *period) affectedBy(s *state, scope Scope) affected {
	a := affected{scope.Everything, setOf(scope.Resources), setOf(scope.Nodes), map[string]bool{}}
	for size := -1; size < len(a.resources)+len(a.nodes); {
		size = len(a.resources) + len(a.nodes)
		isOnAffectedNode := map[string]bool{}
		for _, i := range p.seen {
			if a.nodes[i.node] {
				if isOnAffectedNode[i.resource] = true; s.resources[i.resource].IsExclusive {
					a.resources[i.resource] = true
				}
			}
		}
		isAffected := func(name string) bool { return a.resources[name] || isOnAffectedNode[name] }
		for _, r := range p.links {
			base, isRole := strings.CutSuffix(r.Name, promotedSuffix)
			if slices.ContainsFunc(r.After, isAffected) || slices.ContainsFunc(r.With, isAffected) || isRole && a.resources[base] {
				a.resources[r.Name] = true
			}
			if !a.resources[r.Name] {
				continue
			}
			if r.Guest != "" {
				a.nodes[r.Guest], a.guests[r.Guest] = true, true
			}
			for _, primary := range r.With {
				if p.hasMoved(primary) && s.resources[primary].IsExclusive {
					a.resources[primary] = true
				}
			}
		}
	}
	return a
}

// hasMoved reports whether a resource has been active on more than one node.
func (p *period) hasMoved(resource string) bool {
	first := slices.IndexFunc(p.seen, func(i instance) bool { return i.resource == resource })
	return first >= 0 && slices.ContainsFunc(p.seen, func(i instance) bool { return i.resource == resource && i != p.seen[first] })
}
