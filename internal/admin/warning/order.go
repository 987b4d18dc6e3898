package warning

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/status/remedy"
)

const codeOrderCycle = "ORDER_CIRCLE"

// orderCycleWarnings warns about one cycle of orderings, if there is any. See findOrderCycle for sets.
func orderCycleWarnings(doc *cib.Document, sets bool) []configWarning {
	cycle := findOrderCycle(doc, sets)
	if cycle == nil {
		return nil
	}
	return []configWarning{{code: codeOrderCycle, remedy: remedy.Advise("Delete one of these constraints"),
		problem: fmt.Sprintf("Order constraints form a cycle: %s. The cluster will ignore some of them or wait forever when it stops or "+
			"starts these resources", strings.Join(cycle, " then "))}}
}

// deleteNewOrder returns the remedy that deletes the order constraint that a change has added. If the change has added
// several or none, it returns no remedy, because only the administrator knows which ordering is wrong.
func deleteNewOrder(before, after *cib.Document) remedy.Remedy {
	old := map[string]bool{}
	if constraints := before.Find("constraints"); constraints != nil {
		for _, o := range constraints.SelectElements("rsc_order") {
			old[cib.ID(o)] = true
		}
	}
	added := slices.DeleteFunc(after.Find("constraints").SelectElements("rsc_order"), func(o *cib.Element) bool { return old[cib.ID(o)] })
	if len(added) != 1 {
		return remedy.Remedy{}
	}
	return remedy.After("To delete the new constraint, run", remedy.DeleteConstraint{ID: cib.ID(added[0])})
}

// findOrderCycle returns a cycle of resources whose starts are ordered after one another, or nil if there is none. The
// first resource is repeated at the end. Constraints with resource sets are considered only if sets is true.
func findOrderCycle(doc *cib.Document, sets bool) []string {
	constraints := doc.Find("constraints")
	if constraints == nil {
		return nil
	}
	then := map[string][]string{}
	var ids []string
	add := func(a, b string) {
		if a != "" && b != "" {
			then[a] = append(then[a], b)
			ids = append(ids, a)
		}
	}
	for _, o := range constraints.SelectElements("rsc_order") {
		if !mandatoryOrder(o) {
			continue
		}
		if list := o.SelectElements("resource_set"); len(list) > 0 {
			if sets {
				setOrders(list, add)
			}
			continue
		}
		if starts(o, "first-action") && starts(o, "then-action") {
			add(o.SelectAttrValue("first", ""), o.SelectAttrValue("then", ""))
		}
	}
	slices.Sort(ids)
	s := cycleSearch{then: then, state: map[string]int{}}
	for _, id := range ids {
		if cycle := s.from(id); cycle != nil {
			return cycle
		}
	}
	return nil
}

// starts reports whether the action in the attribute attr is "start". Orderings of other actions cannot be part of a
// start cycle.
func starts(e *cib.Element, attr string) bool { return e.SelectAttrValue(attr, "start") == "start" }

func mandatoryOrder(o *cib.Element) bool {
	if kind := o.SelectAttrValue("kind", ""); kind != "" {
		return strings.EqualFold(kind, "Mandatory")
	}
	score := o.SelectAttrValue("score", "INFINITY")
	return score != "0" && !strings.HasPrefix(score, "-")
}

// setOrders calls add for each ordering that the sets imply: between neighbours in a sequential set, and from each set
// to the next.
func setOrders(sets []*cib.Element, add func(a, b string)) {
	var before []string
	for _, set := range sets {
		if !starts(set, "action") {
			before = nil
			continue
		}
		var all []string
		for _, ref := range set.SelectElements("resource_ref") {
			all = append(all, cib.ID(ref))
		}
		first, last := all, all
		if set.SelectAttrValue("sequential", "true") != "false" && len(all) > 0 {
			for i := 1; i < len(all); i++ {
				add(all[i-1], all[i])
			}
			first, last = all[:1], all[len(all)-1:]
		}
		for _, a := range before {
			for _, b := range first {
				add(a, b)
			}
		}
		before = last
	}
}

// cycleSearch is the state of a depth-first search for a cycle in the ordering graph.
type cycleSearch struct {
	then  map[string][]string
	state map[string]int // 1: on the current path; 2: fully explored, no cycle
	path  []string
}

func (s *cycleSearch) from(id string) []string {
	switch s.state[id] {
	case 1:
		return append(append([]string{}, s.path[slices.Index(s.path, id):]...), id)
	case 2:
		return nil
	}
	s.state[id] = 1
	s.path = append(s.path, id)
	for _, next := range s.then[id] {
		if cycle := s.from(next); cycle != nil {
			return cycle
		}
	}
	s.path = s.path[:len(s.path)-1]
	s.state[id] = 2
	return nil
}
