package doctor

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// A trial repeats the checks of the configuration, so the number of trials is limited to trialWork divided by the
// number of resources, but is at least minTrials.
const (
	trialWork = 20000
	minTrials = 3
)

// Fixer decides which of the proposed commands are offered as fixes.
type Fixer struct {
	in       Cluster
	trial    *remedy.Trial
	left     int
	before   *analysis            // nil until the first trial
	outcomes map[string]*analysis // by command line; nil if the steps were rejected
}

// NewFixer returns a Fixer that tries commands with apply, on copies of the CIB.
func NewFixer(in Cluster, apply remedy.Applier) *Fixer {
	return &Fixer{in: in, trial: remedy.NewTrial(in.CIB, apply, in.Now), outcomes: map[string]*analysis{},
		left: max(minTrials, trialWork/max(1, len(cib.Resources(in.CIB))))}
}

// Offer returns f with the first of its proposed commands that removes f, adds no other finding, stops no service and
// changes nothing else. If there is none, the fix is an instruction.
func (x *Fixer) Offer(f finding.Finding) finding.Finding {
	if !f.Remedy.NeedsTrial() {
		return f
	}
	return f.WithRemedy(f.Remedy.Offer(func(steps []remedy.Step) bool {
		after := x.outcome(steps)
		return after != nil && !after.has(f)
	}))
}

// outcome returns the analysis of the cluster after the steps, or nil if they must not be offered.
func (x *Fixer) outcome(steps []remedy.Step) *analysis {
	key := remedy.CommandLine(steps...)
	after, known := x.outcomes[key]
	if known || x.left == 0 {
		return after
	}
	if x.left--; x.before == nil {
		x.before = analyze(x.in)
	}
	if doc, err := x.trial.Try(steps); err == nil {
		changed := x.in
		changed.CIB = doc
		if after = analyze(changed); after.isWorseThan(x.before) {
			after = nil
		}
	}
	x.outcomes[key] = after
	return after
}

// has reports whether the cluster of a still has the problem f.
func (a *analysis) has(f finding.Finding) bool {
	if f.Code == finding.NoFailoverTarget {
		return slices.ContainsFunc(checkLosses(a.in, f.Nodes), func(other finding.Finding) bool {
			return other.Code == finding.CheckIncomplete ||
				overlaps(other, f)
		})
	}
	return slices.ContainsFunc(a.findings, func(other finding.Finding) bool { return overlaps(other, f) && other.Variant == f.Variant })
}

// isWorseThan reports whether a has a finding or a disruption that before does not have.
func (a *analysis) isWorseThan(before *analysis) bool {
	if a.status != nil && before.status != nil && before.status.IsDisruptedBy(a.status) {
		return true
	}
	type key struct {
		code   finding.Code
		object string
	}
	known := map[key]bool{}
	for _, f := range before.findings {
		for _, object := range f.Subjects() {
			known[key{f.Code, object}] = true
		}
	}
	return slices.ContainsFunc(a.findings, func(f finding.Finding) bool {
		return (f.Severity != finding.Note || f.Code == finding.CheckIncomplete) &&
			slices.ContainsFunc(f.Subjects(), func(object string) bool { return !known[key{f.Code, object}] })
	})
}

// overlaps reports whether two findings have the same code and an object in common.
func overlaps(f, other finding.Finding) bool {
	return f.Code == other.Code && intersect(f.Subjects(), other.Subjects())
}

func intersect(a, b []string) bool {
	return slices.ContainsFunc(a, func(item string) bool { return slices.Contains(b, item) })
}
