package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// overlaps checks that no exclusive resource is active twice.
type overlaps struct {
	waived   []string        // resources; "" stands for all
	reported map[string]bool // the resources that are active twice now, and have been reported
	// hasSevereFault is true if an overlap has occurred in a period that is not calm. A Rest without an overlap clears it.
	hasSevereFault bool
	// due holds, for each resource on two nodes, the time at which both daemons have had their time to react. began holds
	// the beginning of the overlap, except for a virtual IP.
	due, began map[string]time.Duration
}

func (o *overlaps) add(s *state, p *period, e Event) (found []Violation) {
	switch e.Kind {
	case Setup:
		o.reported, o.due, o.began = map[string]bool{}, map[string]time.Duration{}, map[string]time.Duration{}
	case Waiver:
		o.waived = append(o.waived, e.Resource)
	}
	twice := findTwice(s)
	if len(twice) > 0 && classify(p.faults, p.tolerated, e.At, p.lackedMember) != calm {
		o.hasSevereFault = true
	}
	for _, pair := range twice {
		resource := pair[0].resource
		if !o.reported[resource] && !o.isPermitted(s, pair, e.At) {
			o.reported[resource] = true
			found = append(found, Violation{ActiveTwice, e.At, fmt.Sprintf("%s is active on %s and on %s", resource, pair[0].node, pair[1].node)})
		}
	}
	found = append(found, o.forgetEnded(twice, e.At)...)
	if e.Kind == Rest && len(twice) == 0 {
		if o.hasSevereFault = false; !s.lacksMember() {
			o.waived = nil
		}
	}
	return found
}

// forgetEnded drops the overlaps that have ended, and reports those that lasted beyond their time.
func (o *overlaps) forgetEnded(twice [][2]instance, now time.Duration) (found []Violation) {
	hasEnded := func(resource string) bool {
		return !slices.ContainsFunc(twice, func(pair [2]instance) bool { return pair[0].resource == resource })
	}
	for resource, due := range o.due {
		if hasEnded(resource) {
			if delete(o.due, resource); now > due && !o.reported[resource] {
				found = append(found, Violation{ActiveTwice, due, resource + " stayed on two nodes although both daemons ran"})
			}
		}
	}
	maps.DeleteFunc(o.reported, func(resource string, _ bool) bool { return hasEnded(resource) })
	maps.DeleteFunc(o.began, func(resource string, _ time.Duration) bool { return hasEnded(resource) })
	return found
}

// findTwice returns the pairs of instances of exclusive resources. A node without storage can harm no data, and
// docs/concepts/guarantees.md promises nothing about its addresses.
func findTwice(s *state) (pairs [][2]instance) {
	for i, a := range s.active {
		for _, b := range s.active[i+1:] {
			if a.resource == b.resource && s.resources[a.resource].IsExclusive && !s.node(a.node).isCutOff && !s.node(b.node).isCutOff {
				pairs = append(pairs, [2]instance{a, b})
			}
		}
	}
	return pairs
}

// isPermitted reports whether docs/concepts/guarantees.md permits an overlap now.
func (o *overlaps) isPermitted(s *state, pair [2]instance, now time.Duration) bool {
	resource := pair[0].resource
	switch {
	case slices.Contains(o.waived, "") || slices.Contains(o.waived, resource):
		return true
	case o.isExplainedByPause(s, pair, now):
		return true
	case s.cluster.Fencing || !o.hasSevereFault:
		return false
	case s.cluster.MaySplit || !s.resources[resource].IsAddress && s.cluster.StopTime == 0:
		return true
	}
	allowance := s.cluster.Reaction
	if !s.resources[resource].IsAddress {
		allowance, o.began[resource] = s.cluster.StopTime, cmp.Or(o.began[resource], now)
	}
	a, b := s.node(pair[0].node), s.node(pair[1].node)
	if delete(o.due, resource); a.isDaemonDown || b.isDaemonDown {
		return true
	}
	o.due[resource] = max(a.daemonUpAt, b.daemonUpAt, o.began[resource]) + allowance
	return now <= o.due[resource]
}
