package history

import (
	"math"
	"slices"
	"time"

	"gpcs/test/safety/oracle"
)

// MarkSecondCutOffs turns a fencing into a KnownIssue if it repeats the storage fencing of a node that has returned meanwhile. Such a
// node leaves to stop its resources, and the DC can fence it once more. events is the result of ParseAgentLog. returns has, by node,
// the times at which its daemon has learned that it was cut off.
func MarkSecondCutOffs(events []oracle.Event, returns map[string][]time.Duration) {
	for i, first := range events {
		if first.Kind != oracle.StorageOff || isCutOff(events[:i], first.Node) {
			continue
		}
		during := events[i:]
		end := time.Duration(math.MaxInt64)
		if on := slices.IndexFunc(during, matches(oracle.StorageOn, first.Node)); on >= 0 {
			during, end = during[:on], during[on].At
		}
		second := slices.IndexFunc(during, matches(oracle.Fence, first.Node))
		if second >= 0 && slices.ContainsFunc(returns[first.Node], func(at time.Duration) bool { return first.At < at && at < end }) {
			during[second].Kind, during[second].Name = KnownIssue, "second storage fencing after a return"
		}
	}
}

func matches(kind oracle.Kind, node string) func(oracle.Event) bool {
	return func(e oracle.Event) bool { return e.Kind == kind && e.Node == node }
}

func isCutOff(events []oracle.Event, node string) bool {
	for _, e := range slices.Backward(events) {
		if e.Node == node && (e.Kind == oracle.StorageOff || e.Kind == oracle.StorageOn) {
			return e.Kind == oracle.StorageOff
		}
	}
	return false
}
