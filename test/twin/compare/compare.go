// Package compare finds the differences between two recordings of a twin test sequence, and decides which of them
// docs/differences.md allows. The package does no I/O.
package compare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/test/twin/sequence"
)

// Difference is a fact that the two stacks disagree on. A fact that is absent has the empty value.
type Difference struct {
	Key
	Real, Gpcs string
}

// String returns the difference as three lines.
func (d Difference) String() string {
	return fmt.Sprintf("%s %s\n      real: %s\n      gpcs: %s", d.Aspect, d.Subject, cmp.Or(d.Real, "-"), cmp.Or(d.Gpcs, "-"))
}

// Result is the comparison of one sequence.
type Result struct {
	// Steps is the number of steps, including the setup steps, that have no undocumented difference.
	Steps int
	// Accepted has, for each rule, the number of steps in which it applied.
	Accepted map[string]int
	// Undocumented are the differences of the step with index Steps. The comparison ends there.
	Undocumented []Difference
	// EndedBy names the rule after which the clusters are in different states, so that the comparison ended early.
	EndedBy string
}

// Sequence compares the observations of the real stack with those of gpcs, for as many steps as both have.
func Sequence(seq sequence.Sequence, real, gpcs []Observation, rules []Rule) (Result, error) {
	result := Result{Accepted: map[string]int{}}
	s := &step{seq: seq}
	for i := range min(len(real), len(gpcs)) {
		if err := s.advance(i, real[i], gpcs[i]); err != nil {
			return result, fmt.Errorf("step %d: %w", i, err)
		}
		applied := map[string]bool{}
		for _, d := range s.differences() {
			j := slices.IndexFunc(rules, func(r Rule) bool { return r.accepts(s, d) })
			if j < 0 {
				result.Undocumented = append(result.Undocumented, d)
				continue
			}
			applied[rules[j].Name] = true
			if rules[j].endsComparison {
				result.EndedBy = rules[j].Name
			}
		}
		if len(result.Undocumented) > 0 {
			result.EndedBy = ""
			break
		}
		result.Steps++
		for name := range applied {
			result.Accepted[name]++
		}
		if result.EndedBy != "" {
			break
		}
	}
	return result, nil
}

// step is what a rule can know about the step that is being compared.
type step struct {
	sequence.Step
	seq        sequence.Sequence
	real, gpcs Facts
	realOutput string
}

func (s *step) advance(index int, real, gpcs Observation) (err error) {
	s.Step, s.realOutput = s.seq.Steps[index], real.Output
	if s.real, err = real.Facts(); err != nil {
		return fmt.Errorf("real stack: %w", err)
	}
	if s.gpcs, err = gpcs.Facts(); err != nil {
		return fmt.Errorf("gpcs: %w", err)
	}
	return nil
}

// racesWithFencing reports whether a fact is about the last actions of a partitioned node before it was fenced.
func (s *step) racesWithFencing(key Key) bool {
	_, instanceNode, _ := strings.Cut(key.Subject, "@")
	instanceNode, _, _ = strings.Cut(instanceNode, ":")
	return s.Kind == sequence.Partition && (key.Aspect == Calls || key.Aspect == Notifications) && instanceNode == s.real[Key{Fenced, ""}]
}

func (s *step) differences() []Difference {
	all := maps.Clone(s.real)
	maps.Copy(all, s.gpcs)
	var found []Difference
	for key := range all {
		if s.real[key] != s.gpcs[key] && !s.racesWithFencing(key) {
			found = append(found, Difference{Key: key, Real: s.real[key], Gpcs: s.gpcs[key]})
		}
	}
	slices.SortFunc(found, func(a, b Difference) int {
		return cmp.Or(cmp.Compare(a.Aspect, b.Aspect), cmp.Compare(a.Subject, b.Subject))
	})
	return found
}
