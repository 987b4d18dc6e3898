package history

import (
	"fmt"
	"slices"
	"time"
)

// activities lists the kinds of events that must not overlap.
var activities = []string{Hold, Tenure, Healthy}

// resourceNames names the resource that each kind of activity event describes.
var resourceNames = map[string]string{Hold: "virtual IP", Tenure: "promoted writer", Healthy: "status 200"}

// stopAllowance is how long two writers may overlap without fencing while both daemons run. It covers the time to
// detect the fault and to complete a demote that takes up to one second.
const stopAllowance = 10 * time.Second

// deviceConnectTimeout is the default connect_timeout of a quorum device. A partitioned node that is connecting to the
// device begins to stop its resources only after this time.
const deviceConnectTimeout = 8 * time.Second

type interval struct{ from, to time.Duration }

// overlap is a time during which a resource was active on two nodes.
type overlap struct {
	interval
	first, second string // the nodes, in the order in which they became active
}

// findOverlaps returns the overlaps among the events of one kind of activity.
func findOverlaps(events []Event, kind string) []overlap {
	active := sortedByBegin(filter(events, func(e Event) bool { return e.Kind == kind }))
	var found []overlap
	for i, a := range active {
		for _, b := range active[i+1:] {
			if b.Begun >= a.Ended {
				break
			}
			if a.Node != b.Node {
				// An activity that was sampled only once has zero duration, but still counts as an overlap.
				found = append(found, overlap{interval{b.Begun, max(min(a.Ended, b.Ended), b.Begun+1)}, a.Node, b.Node})
			}
		}
	}
	return found
}

// checkOverlaps reports the overlaps that violate the guarantees. With fencing, every overlap is a violation.
//
// Without fencing, any resource may overlap while the daemon of one of the two nodes is not running. Apart from that,
// the virtual IP must not overlap. The writer and its health endpoint may overlap after a failure, until
// the stop has completed.
func checkOverlaps(events []Event) []string {
	fencing := slices.ContainsFunc(events, func(e Event) bool { return e.Kind == Setup && e.Fencing })
	allowance := stopAllowance
	if slices.ContainsFunc(events, func(e Event) bool { return e.Kind == Setup && e.QuorumDevice }) {
		allowance += deviceConnectTimeout
	}
	var found []string
	for _, kind := range activities {
		for _, o := range findOverlaps(events, kind) {
			excluded := []interval{o.interval}
			if !fencing {
				excluded = subtract(excluded, filter(events, func(e Event) bool {
					return e.Kind == DaemonDown && (e.Node == o.first || e.Node == o.second)
				}))
				if kind != Hold && followsFailure(events, o.from) && totalLength(excluded) <= allowance {
					continue
				}
			}
			for _, i := range excluded {
				found = append(found, fmt.Sprintf("%s and %s both had the %s, %s",
					o.first, o.second, resourceNames[kind], span(i.from, i.to)))
			}
		}
	}
	return found
}

// followsFailure reports whether a failure began before the given time and the cluster had not recovered from it yet.
// The events must be sorted by Begun.
func followsFailure(events []Event, at time.Duration) bool {
	failed := false
	for _, e := range events {
		switch {
		case e.Kind == Fault && !e.Orderly && e.Begun <= at:
			failed = true
		case e.Kind == Converge && e.Ended < at:
			failed = false
		}
	}
	return failed
}

// longestOutage returns the longest time between two activities of one kind.
func longestOutage(events []Event, kind string) time.Duration {
	var longest, activeUntil time.Duration
	for i, e := range sortedByBegin(filter(events, func(e Event) bool { return e.Kind == kind })) {
		if i > 0 {
			longest = max(longest, e.Begun-activeUntil)
		}
		activeUntil = max(activeUntil, e.Ended)
	}
	return longest
}

func filter(events []Event, keep func(Event) bool) []Event {
	var kept []Event
	for _, e := range events {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// subtract returns the parts of the intervals that lie outside all the events.
func subtract(intervals []interval, events []Event) []interval {
	for _, e := range events {
		var rest []interval
		for _, i := range intervals {
			if before := (interval{i.from, min(i.to, e.Begun)}); before.from < before.to {
				rest = append(rest, before)
			}
			if after := (interval{max(i.from, e.Ended), i.to}); after.from < after.to {
				rest = append(rest, after)
			}
		}
		intervals = rest
	}
	return intervals
}

func totalLength(intervals []interval) time.Duration {
	var total time.Duration
	for _, i := range intervals {
		total += i.to - i.from
	}
	return total
}
