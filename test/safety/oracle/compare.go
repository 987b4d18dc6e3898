package oracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Compare checks that tolerated faults have changed nothing. reference is a run of the same history without them. Each agent
// must get the same calls in the same order, and the cluster must make the same reports, period by period. The comparison
// ends at the first period whose calls differ, or that is not calm.
func Compare(reference, events []Event) (found []Violation) {
	want, got := outcomes(reference), outcomes(events)
	for i := range min(len(want), len(got)) {
		if found = append(found, got[i].compare(want[i])...); len(found) > 0 && found[len(found)-1].Rule == ChangedCalls {
			break
		}
	}
	return found
}

// outcome is what agents and clients see of one period.
type outcome struct {
	rest    Event
	calls   map[instance][]string
	reports []string
	// hasCrash is true if a daemon was killed, which loses its queued alerts; see docs/concepts/daemon-restarts.md.
	hasCrash bool
}

// outcomes returns the outcomes of the periods before the first one that is not calm.
func outcomes(events []Event) (list []outcome) {
	var o Oracle
	current := outcome{calls: map[instance][]string{}}
	for _, e := range events {
		o.Add(e)
		switch key := (instance{e.Resource, e.Node}); e.Kind {
		case Call, Fence:
			current.calls[key] = append(current.calls[key], e.Name+" "+e.Detail)
		case Report:
			current.reports = append(current.reports, e.Name)
		case DaemonDown:
			current.hasCrash = current.hasCrash || e.Name == Crash
		case Rest:
			if o.counts.Calm == len(list) {
				return list
			}
			current.rest = e
			list, current = append(list, current), outcome{calls: map[instance][]string{}}
		}
	}
	return list
}

func (got outcome) compare(want outcome) (found []Violation) {
	agents := maps.Clone(got.calls)
	maps.Copy(agents, want.calls)
	for agent := range agents {
		if !slices.Equal(got.calls[agent], want.calls[agent]) {
			found = append(found, Violation{ChangedCalls, got.rest.At, fmt.Sprintf("%s on %s got %q instead of %q", agent.resource, agent.node,
				got.calls[agent], want.calls[agent])})
		}
	}
	if len(found) > 0 {
		return []Violation{slices.MinFunc(found, func(a, b Violation) int { return strings.Compare(a.Text, b.Text) })}
	}
	extra, missing := except(got.reports, want.reports), slices.DeleteFunc(except(want.reports, got.reports), func(report string) bool {
		return got.hasCrash && strings.HasPrefix(report, AlertPrefix)
	})
	if len(extra)+len(missing) > 0 {
		return []Violation{{ChangedReports, got.rest.At, fmt.Sprintf("%q are extra, and %q are missing", extra, missing)}}
	}
	return nil
}

// except returns list without one occurrence of each element of other.
func except(list, other []string) []string {
	list = slices.Clone(list)
	for _, s := range other {
		if i := slices.Index(list, s); i >= 0 {
			list = slices.Delete(list, i, i+1)
		}
	}
	return list
}
