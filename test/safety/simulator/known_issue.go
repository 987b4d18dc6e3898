package simulator

import (
	"slices"
	"strings"

	"gpcs/test/safety/oracle"
)

// rejoins recognizes the known issue in testdata/known/fenced-again-after-rejoin.history. A node that rejoins during its fencing may
// have renewed its lease, so the result proves nothing and the cluster fences it again.
type rejoins struct {
	bootsAtFencing map[*host]int // for each target, when a device first ran in the period
	rejoined       []string      // the targets that have since been in a view with another node, without a boot
}

func (r *rejoins) deviceRuns(hosts []*host, target string) {
	if r.bootsAtFencing == nil {
		r.bootsAtFencing = map[*host]int{}
	}
	for _, h := range hosts {
		if _, hasRun := r.bootsAtFencing[h]; h.name == target && !hasRun {
			r.bootsAtFencing[h] = h.boots
		}
	}
}

func (r *rejoins) joined(h *host) {
	if boots, isTarget := r.bootsAtFencing[h]; isTarget && boots == h.boots {
		r.rejoined = append(r.rejoined, h.name)
	}
}

// explains reports whether v is the second fencing of a node that has rejoined during the first.
func (r *rejoins) explains(v oracle.Violation) bool {
	return v.Rule == oracle.NeedlessFencing && slices.ContainsFunc(r.rejoined, func(name string) bool {
		return strings.HasSuffix(v.Text, " of "+name+", which had been fenced already")
	})
}

// IsKnownIssue reports whether err is a Violation that shows the second fencing of a node that has rejoined during the first.
// docs/reference/known-issues.md lists that fault.
func IsKnownIssue(err error) bool {
	v, isViolation := err.(Violation)
	return isViolation && v.isKnown
}
