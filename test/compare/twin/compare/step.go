package compare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/test/compare/twin/sequence"
)

// side holds the observed behaviour of one stack in a step.
type side struct {
	facts, before  Facts // facts after the step, and facts before it
	doc, docBefore *cib.Document
	calls          []call
	output         string
}

// next returns the side for the following step.
func (s side) next(o Observation) (n side, err error) {
	n = side{before: s.facts, docBefore: s.doc, output: o.Output}
	if n.doc, err = cib.Parse([]byte(o.CIB)); err != nil {
		return n, fmt.Errorf("parse CIB: %w", err)
	}
	if n.calls, err = parseCalls(o.Calls); err != nil {
		return n, err
	}
	n.facts, err = o.facts(n.doc, n.calls)
	return n, err
}

// ran reports whether one of the actions was called for a resource, on any node.
func (s side) ran(resource string, actions ...string) bool {
	return slices.ContainsFunc(s.calls, func(c call) bool { return c.resource == resource && slices.Contains(actions, c.action) })
}

// step holds the data that rules can inspect for the step that is being compared.
type step struct {
	sequence.Step
	seq        sequence.Sequence
	real, gpcs side
	// startParameters maps "resource@node" to the parameters with which gpcs last started or reloaded a resource
	// before this step.
	startParameters map[string]string
}

func (s *step) advance(index int, real, gpcs Observation) (err error) {
	for _, c := range s.gpcs.calls {
		if c.activates() {
			s.startParameters[c.instance()] = c.parameters()
		}
	}
	s.Step = s.seq.Steps[index]
	if s.real, err = s.real.next(real); err != nil {
		return fmt.Errorf("real stack: %w", err)
	}
	if s.gpcs, err = s.gpcs.next(gpcs); err != nil {
		return fmt.Errorf("gpcs: %w", err)
	}
	return nil
}

// runs reports whether the step's command line contains text.
func (s *step) runs(text string) bool { return strings.Contains(strings.Join(s.Argv, " "), text) }

// cutsPower reports whether a node loses power in the step, as its only fault or as the second one.
func (s *step) cutsPower() bool {
	return s.Kind == sequence.PowerOff || s.Second != nil && s.Second.Kind == sequence.PowerOff
}

// racesWithFencing reports whether a fact is about the last actions of a partitioned node before it was fenced.
func (s *step) racesWithFencing(key Key) bool {
	_, node := key.instance()
	return s.Kind == sequence.Partition && (key.Aspect == Calls || key.Aspect == Notifications) && node == s.real.facts[Key{Fenced, ""}]
}

func (s *step) differences() []Difference {
	all := maps.Clone(s.real.facts)
	maps.Copy(all, s.gpcs.facts)
	var found []Difference
	for key := range all {
		if real, gpcs := s.real.facts[key], s.gpcs.facts[key]; real != gpcs && !s.racesWithFencing(key) {
			found = append(found, Difference{Key: key, Real: real, Gpcs: gpcs})
		}
	}
	slices.SortFunc(found, func(a, b Difference) int {
		return cmp.Or(cmp.Compare(a.Aspect, b.Aspect), cmp.Compare(a.Subject, b.Subject))
	})
	return found
}
