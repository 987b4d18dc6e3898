// Package compare finds the differences between two recordings of a twin test sequence, and decides which of them
// test/compare/twin/rules.md allows. The package does no I/O.
package compare

import (
	"cmp"
	"fmt"
	"slices"

	"gpcs/test/compare/twin/sequence"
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
	// Accepted maps each rule to the number of steps in which it applied.
	Accepted map[string]int
	// Undocumented are the differences of the step with index Steps. The comparison ends there.
	Undocumented []Difference
	// EndedBy names the rule that ended the comparison early, because the two clusters were then in different states.
	EndedBy string
}

// Sequence compares the observations of the real stack with those of gpcs, for as many steps as both have.
func Sequence(seq sequence.Sequence, real, gpcs []Observation, rules []Rule) (Result, error) {
	result := Result{Accepted: map[string]int{}}
	s := &step{seq: seq, startParameters: map[string]string{}}
	real, gpcs = slices.Clone(real), slices.Clone(gpcs)
	steps := min(len(real), len(gpcs))
	for i := 0; i < steps && result.EndedBy == ""; i++ {
		previous := *s
		if err := s.advance(i, real[i], gpcs[i]); err != nil {
			return result, fmt.Errorf("step %d: %w", i, err)
		}
		applied, undocumented := s.applyRules(rules)
		if result.Undocumented = undocumented; len(undocumented) > 0 {
			break
		}
		result.Steps++
		for _, rule := range applied {
			result.Accepted[rule.Name]++
			if rule.endsComparison {
				result.EndedBy = rule.Name
			}
			if rule.joinsNextStep && i+1 < steps {
				*s = previous
				real[i+1], gpcs[i+1] = real[i].followedBy(real[i+1]), gpcs[i].followedBy(gpcs[i+1])
			}
		}
	}
	return result, nil
}

// applyRules finds the first rule that accepts each difference. It returns those rules, and the differences that no
// rule accepts.
func (s *step) applyRules(rules []Rule) (applied []Rule, undocumented []Difference) {
	for _, d := range s.differences() {
		switch i := slices.IndexFunc(rules, func(r Rule) bool { return r.accepts(s, d) }); {
		case i < 0:
			undocumented = append(undocumented, d)
		case !slices.ContainsFunc(applied, func(r Rule) bool { return r.Name == rules[i].Name }):
			applied = append(applied, rules[i])
		}
	}
	return applied, undocumented
}
