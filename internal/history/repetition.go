package history

import "slices"

// keptFailures is the number of first and last failures of a resource that WithoutRepeatedFailures keeps.
const keptFailures = 5

// WithoutRepeatedFailures returns the records without the recoveries between the first and the last failures of each resource, and
// the gap that describes their removal. It keeps all other kinds of records, and everything that the records of those kinds name as
// their cause.
func WithoutRepeatedFailures(records []Record) (kept []Record, gap Gap) {
	failures, needed := map[string][]int64{}, map[string]bool{}
	for i := range records {
		switch r := &records[i]; {
		case r.Kind == Action && r.IsFault():
			failures[baseID(r.Resource)] = append(failures[baseID(r.Resource)], r.At)
		case r.Kind != Action && r.Kind != Transition:
			for _, id := range r.Cause {
				needed[id] = true
			}
		}
	}
	for _, times := range failures {
		slices.Sort(times)
	}
	isRepeated := func(resource string, at int64) bool {
		times := failures[baseID(resource)]
		return len(times) > 2*keptFailures && at >= times[keptFailures] && at < times[len(times)-keptFailures]
	}
	for _, r := range records {
		concernsOthers := func(m Move) bool { return m.Change == "fence" || !isRepeated(m.Resource, r.At) }
		if needed[r.ID] || !(r.Kind == Action && isRepeated(r.Resource, r.At) ||
			r.Kind == Transition && len(r.Moves) > 0 && !slices.ContainsFunc(r.Moves, concernsOthers)) {
			kept = append(kept, r)
			continue
		}
		if gap.Lost++; gap.Lost == 1 {
			gap.From, gap.Why = r.At, "repeated failures were removed at the size limit"
		}
		gap.From, gap.To = min(gap.From, r.At), max(gap.To, r.At)
	}
	return kept, gap
}
