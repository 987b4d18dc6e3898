package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/test/safety/oracle"
)

// summarize returns the statistics of a history. The events must be sorted by At.
func summarize(events []Event, periods oracle.Counts) string {
	kinds, outcomes := map[oracle.Kind]int{}, map[oracle.Outcome]int{}
	faults, actions, issues, longestStall := map[string]int{}, map[string]int{}, map[string]int{}, time.Duration(0)
	for _, e := range events {
		kinds[e.Kind]++
		outcomes[e.Outcome]++
		switch e.Kind {
		case Stall:
			longestStall = max(longestStall, e.At-e.Began)
		case KnownIssue:
			issues[e.Name]++
		case Injection:
			faults[e.Name]++
		case oracle.Call, oracle.Fence:
			actions[e.Name]++
		}
	}
	var b strings.Builder
	if len(issues) > 0 {
		fmt.Fprintf(&b, "known issues: %s\n", listCounts(issues))
	}
	fmt.Fprintf(&b, "%d faults in %v: %s\n", kinds[Injection], events[len(events)-1].At.Round(time.Second), listCounts(faults))
	fmt.Fprintf(&b, "rounds: %v\n", periods)
	fmt.Fprintf(&b, "actions: %s; %d takeovers\n", listCounts(actions), countTakeovers(events))
	fmt.Fprintf(&b, "changes: %d to be kept, %d replaceable, %d refused, %d unknown; %d reads\n",
		outcomes[oracle.Kept], outcomes[oracle.Replaceable], outcomes[oracle.Refused], outcomes[oracle.Unknown], kinds[oracle.Read])
	for _, r := range Resources {
		fmt.Fprintf(&b, "%s: longest outage %.1f s\n", r.Name, longestOutage(events, r.Name).Seconds())
	}
	if kinds[Stall] > 0 {
		fmt.Fprintf(&b, "the machine was overloaded: sampling stalled %d times, for up to %.1f s\n", kinds[Stall], longestStall.Seconds())
	}
	return b.String()
}

func listCounts(counts map[string]int) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		list = append(list, fmt.Sprintf("%s %d", name, counts[name]))
	}
	return strings.Join(list, ", ")
}

// longestOutage returns the longest time between two activities of a resource.
func longestOutage(events []Event, resource string) (longest time.Duration) {
	active, endedAt := 0, time.Duration(0)
	for _, e := range events {
		switch {
		case e.Resource != resource:
		case e.Kind == oracle.Active:
			if active++; active == 1 && endedAt > 0 {
				longest = max(longest, e.At-endedAt)
			}
		case e.Kind == oracle.Inactive:
			active, endedAt = active-1, e.At
		}
	}
	return longest
}
