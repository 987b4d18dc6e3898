package model

import (
	"slices"

	"gpcs/internal/cib/option"
)

// Verdict is the result of a check on a node. A greater value is better.
type Verdict int

// The verdicts of a check.
const (
	VerdictFailed Verdict = iota
	VerdictUnknown
	VerdictPassed
)

// IsCheck reports whether r is a configured check, or an instance of one.
func (r *Resource) IsCheck() bool {
	return r.Kind == Primitive && !r.Removed && option.IsCheckAgent(r.Class, r.Provider, r.Type)
}

// HealthCheck returns the ID of the check that tests the primitive r, or "". A check does not test itself.
func (r *Resource) HealthCheck() string {
	if r.Kind != Primitive || r.Removed || r.IsCheck() {
		return ""
	}
	return r.Meta.Get(option.HealthCheck)
}

// Verdict returns the verdict on n of the check with the given ID. It is unknown if the check does not run there.
func (n *Node) Verdict(check string) Verdict {
	if !slices.ContainsFunc(n.Active, func(r *Resource) bool { return r.IsCheck() && r.ConfiguredID() == check }) {
		return VerdictUnknown
	}
	switch n.Attributes.Get(option.CheckAttributePrefix + check) {
	case option.CheckPassed:
		return VerdictPassed
	case option.CheckFailed:
		return VerdictFailed
	}
	return VerdictUnknown
}

// WorstVerdict returns the worst verdict on n among the checks with the given IDs, and the first check that has it.
// checks must not be empty.
func (n *Node) WorstVerdict(checks []string) (Verdict, string) {
	worst := slices.MinFunc(checks, func(a, b string) int { return int(n.Verdict(a) - n.Verdict(b)) })
	return n.Verdict(worst), worst
}
