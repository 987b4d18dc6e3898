package controller

import (
	"slices"

	"gpcs/internal/cib/graph"
)

// precedence indexes the actions of a transition graph and their inputs by action ID.
type precedence struct {
	inputs  map[int][]int
	actions map[int]*graph.Action
}

func precedenceOf(g *graph.Graph) precedence {
	p := precedence{map[int][]int{}, map[int]*graph.Action{}}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			p.inputs[a.ID] = s.Inputs
			p.actions[a.ID] = a
		}
	}
	return p
}

// anyPredecessor reports whether a direct or indirect predecessor of an action satisfies match.
func (p precedence) anyPredecessor(id int, match func(*graph.Action) bool) bool {
	seen := map[int]bool{}
	todo := slices.Clone(p.inputs[id])
	for len(todo) > 0 {
		at := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if seen[at] || p.actions[at] == nil {
			continue
		}
		seen[at] = true
		if match(p.actions[at]) {
			return true
		}
		todo = append(todo, p.inputs[at]...)
	}
	return false
}

// precedes reports whether first is a direct or indirect predecessor of then.
func (p precedence) precedes(first, then *graph.Action) bool {
	return p.anyPredecessor(then.ID, func(a *graph.Action) bool { return a == first })
}

// addInput makes a synapse wait for the action with the given ID.
func addInput(s *graph.Synapse, id int) {
	if at, found := slices.BinarySearch(s.Inputs, id); !found {
		s.Inputs = slices.Insert(slices.Clone(s.Inputs), at, id)
	}
}

// addAction adds an action with a new ID to g, and returns its synapse.
func addAction(g *graph.Graph, a graph.Action) *graph.Synapse {
	a.ID = 1
	for _, s := range g.Synapses {
		a.ID = max(a.ID, s.Actions[0].ID+1)
	}
	s := &graph.Synapse{ID: len(g.Synapses), Actions: []*graph.Action{&a}}
	g.Synapses = append(g.Synapses, s)
	return s
}

// closure returns the actions in start, their direct and indirect predecessors, and the actions in more, each once.
func (p precedence) closure(start, more []*graph.Action) (found []*graph.Action) {
	seen := map[int]bool{}
	add := func(a *graph.Action) {
		if a != nil && !seen[a.ID] {
			seen[a.ID] = true
			found = append(found, a)
		}
	}
	for _, a := range start {
		add(a)
	}
	for i := 0; i < len(found); i++ {
		for _, input := range p.inputs[found[i].ID] {
			add(p.actions[input])
		}
	}
	for _, a := range more {
		add(a)
	}
	return found
}
