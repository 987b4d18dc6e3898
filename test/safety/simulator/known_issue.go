package simulator

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/test/safety/oracle"
)

// rejoins recognizes the known issue in testdata/known/fenced-again-after-rejoin.history. A node that rejoins during its fencing may
// have renewed its lease, so the result proves nothing and the cluster fences it again.
type rejoins struct {
	begun   map[*host]begunFencing // by target, until it rejoins
	repeats []string               // the target of each power-off that a rejoin explains
}

type begunFencing struct {
	boots   int // of the target, when the device ran
	repeats int // the number of power-offs that a rejoin would explain
}

// deviceRuns records that a node begins to fence a target that is not in its view.
func (r *rejoins) deviceRuns(target *host, isOneOfTwoFeeds bool) {
	if r.begun == nil {
		r.begun = map[*host]begunFencing{}
	}
	f := begunFencing{boots: target.boots, repeats: 1}
	if isOneOfTwoFeeds {
		f.repeats = 4 // the plan repeats both feeds after the rejoin, and again if the target's loss is noticed meanwhile
	}
	r.begun[target] = f
}

// joined records that h has entered a view with another node.
func (r *rejoins) joined(h *host) {
	if f := r.begun[h]; f.boots == h.boots {
		r.repeats = append(r.repeats, slices.Repeat([]string{h.name}, f.repeats)...)
	}
	delete(r.begun, h)
}

// unexplained returns the violations that are not the known issue.
func (r *rejoins) unexplained(found []oracle.Violation) []oracle.Violation {
	unused := slices.Clone(r.repeats)
	return slices.DeleteFunc(slices.Clone(found), func(v oracle.Violation) bool {
		i := slices.IndexFunc(unused, func(name string) bool {
			return v.Rule == oracle.NeedlessFencing && strings.HasSuffix(v.Text, " of "+name+", which had been fenced already")
		})
		if i >= 0 {
			unused = slices.Delete(unused, i, i+1)
		}
		return i >= 0
	})
}

// first returns the earliest of the violations that is not the known issue, or else the earliest of all.
func (r *rejoins) first(found []oracle.Violation) Violation {
	byTime := func(a, b oracle.Violation) int { return cmp.Compare(a.At, b.At) }
	if others := r.unexplained(found); len(others) > 0 {
		return Violation{slices.MinFunc(others, byTime), false}
	}
	return Violation{slices.MinFunc(found, byTime), true}
}

// IsKnownIssue reports whether err is a Violation that shows the second fencing of a node that has rejoined during the first.
// docs/reference/known-issues.md lists that fault.
func IsKnownIssue(err error) bool {
	v, isViolation := err.(Violation)
	return isViolation && v.isKnown
}
