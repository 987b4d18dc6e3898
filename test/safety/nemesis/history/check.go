package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/test/safety/simulator"
)

// Check returns every violation in a history, each as a sentence.
func Check(events []Event) []string {
	events = markSurvivors(sortedByBegin(events))
	lost, _ := checkSet(events)
	return slices.Concat(checkOverlaps(events), checkService(events), checkConverged(events), lost,
		checkVersions(events), checkRegisters(events), checkNeeded(events), checkTakeovers(events))
}

func sortedByBegin(events []Event) []Event {
	return slices.SortedStableFunc(slices.Values(events), func(a, b Event) int { return cmp.Compare(a.Begun, b.Begun) })
}

// markSurvivors relabels the operations of a lone node as Quorate if its peer has been powered off since the two were
// last in one view. Such a node is the survivor, and no change that it acknowledges may be discarded. Before that
// point, both nodes accept changes, and one node's changes end up in lost-changes. That also happens in two cases
// that docs/guarantees.md states: the quorum device's vote passes to the peer and the peer is changed, or the survivor
// loses power before it can have confirmed the fencing.
//
// The events must be sorted by Begun. They are modified in place.
func markSurvivors(events []Event) []Event {
	device := slices.ContainsFunc(events, func(e Event) bool { return e.Kind == Setup && e.QuorumDevice })
	poweredOff := "" // the node that was powered off last; cleared when the nodes rejoin
	for i, e := range events {
		switch {
		case e.Kind == PowerOff:
			if poweredOff = e.Node; peerFollowsAtOnce(events[i:]) {
				poweredOff = ""
			}
		case e.Kind == Converge, e.Outcome == Acked && e.Quorate == Quorate:
			poweredOff = ""
		case e.Quorate == Alone && poweredOff != "" && poweredOff != e.Node && !(device && changedAloneBeforeRejoin(events[i:], poweredOff)):
			events[i].Quorate = Quorate
		}
	}
	return events
}

// minConfirmTime is the time after a power loss in which the peer cannot be expected to have confirmed the fencing.
const minConfirmTime = time.Second

// peerFollowsAtOnce reports whether another node is powered off within minConfirmTime of the first event.
func peerFollowsAtOnce(events []Event) bool {
	return slices.ContainsFunc(events, func(e Event) bool {
		return e.Kind == PowerOff && e.Node != events[0].Node && e.Begun-events[0].Begun < minConfirmTime
	})
}

// changedAloneBeforeRejoin reports whether a node applies a change on its own before the two nodes are in one view.
func changedAloneBeforeRejoin(events []Event, node string) bool {
	for _, e := range events {
		switch {
		case e.Kind == Converge, e.Outcome == Acked && e.Quorate == Quorate:
			return false
		case e.Node == node && (e.Kind == LoneEdit || e.Outcome == Acked && e.Quorate == Alone && e.Kind != Read):
			return true
		}
	}
	return false
}

func span(begun, ended time.Duration) string {
	return fmt.Sprintf("%.3f s to %.3f s", begun.Seconds(), ended.Seconds())
}

// checkService requires that the cluster provided its resources during each fault that it must survive.
func checkService(events []Event) []string {
	var found []string
	for _, e := range events {
		if e.Kind == Service && e.Outcome != Acked {
			found = append(found, fmt.Sprintf("service unavailable during fault %s on %v, %s: %s", e.Name, e.Nodes, span(e.Begun, e.Ended), e.Text))
		}
	}
	return found
}

// checkConverged requires that all nodes hold the same CIB after each recovery.
func checkConverged(events []Event) []string {
	var found []string
	for _, e := range events {
		if e.Kind != Converge {
			continue
		}
		if e.Outcome != Acked {
			found = append(found, fmt.Sprintf("the cluster did not converge, %s: %s", span(e.Begun, e.Ended), e.Text))
			continue
		}
		digests := map[string]bool{}
		for _, d := range e.Holds {
			digests[d] = true
		}
		if len(digests) != 1 {
			found = append(found, fmt.Sprintf("the nodes hold different CIBs at %.3f s: %v", e.Ended.Seconds(), e.Holds))
		}
	}
	return found
}

// checkSet requires that, after each recovery, the CIB contains every acknowledged addition that has not been removed,
// and no refused addition. An addition that was acknowledged without quorum may have been saved as a lost change
// instead. discarded is the number of such additions.
func checkSet(events []Event) (found []string, discarded int) {
	reported, saved := map[string]bool{}, map[string]bool{}
	for _, c := range events {
		if c.Kind != Converge || c.Outcome != Acked {
			continue
		}
		for _, v := range c.Saved {
			saved[v] = true
		}
		has := map[string]bool{}
		for _, v := range c.Set {
			has[v] = true
		}
		gone := map[string]bool{}
		for _, e := range events {
			if e.Kind == Remove && e.Begun < c.Ended {
				for _, v := range e.Set {
					gone[v] = true
				}
			}
		}
		for _, e := range events {
			if e.Kind != Add || e.Ended > c.Begun || gone[e.Value] || reported[e.Value] {
				continue
			}
			switch {
			case e.Outcome == Acked && !has[e.Value] && (e.Quorate == Quorate || !saved[e.Value]):
				found = append(found, fmt.Sprintf("LOST: %s was acknowledged by %s (quorate: %s) as version %s at %.3f s and is missing from the CIB at %.3f s, "+
					"saved as a lost change: %v", e.Value, e.Node, e.Quorate, e.Version, e.Ended.Seconds(), c.Ended.Seconds(), saved[e.Value]))
			case e.Outcome == Acked && !has[e.Value]:
				discarded++
			case e.Outcome == Refused && has[e.Value]:
				found = append(found, fmt.Sprintf("%s was refused by %s at %.3f s but was applied", e.Value, e.Node, e.Ended.Seconds()))
			default:
				continue
			}
			reported[e.Value] = true
		}
	}
	return found, discarded
}

// checkVersions requires that changes acknowledged with quorum have distinct versions that increase over time.
// Otherwise, an acknowledged change has been rolled back.
func checkVersions(events []Event) []string {
	var acked []Event
	for _, e := range events {
		if (e.Kind == Write || e.Kind == Add) && e.Outcome == Acked && e.Version != "" && e.Quorate == Quorate { // the CLI client does not learn the version
			acked = append(acked, e)
		}
	}
	var found []string
	owner := map[string]Event{}
	for _, e := range acked {
		if previous, twice := owner[e.Version]; twice {
			found = append(found, fmt.Sprintf("%s and %s were both acknowledged as version %s", previous.Value, e.Value, e.Version))
		}
		owner[e.Version] = e
	}
	ended := slices.SortedFunc(slices.Values(acked), func(a, b Event) int { return cmp.Compare(a.Ended, b.Ended) })
	var highest Event
	next := 0
	for _, e := range acked { // sorted by Begun
		for ; next < len(ended) && ended[next].Ended < e.Begun; next++ {
			if older(highest.Version, ended[next].Version) {
				highest = ended[next]
			}
		}
		if highest.Version != "" && !older(highest.Version, e.Version) {
			found = append(found, fmt.Sprintf("%s was acknowledged as version %s after %s was acknowledged as %s", e.Value, e.Version, highest.Value, highest.Version))
		}
	}
	return found
}

// older reports whether version a precedes b. The empty version precedes all others.
func older(a, b string) bool {
	if a == "" || b == "" {
		return a == "" && b != ""
	}
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(x), len(y)) {
		m, _ := strconv.Atoi(x[i])
		n, _ := strconv.Atoi(y[i])
		if m != n {
			return m < n
		}
	}
	return false
}

// linearizabilityTimeout limits the linearizability check of one key.
const linearizabilityTimeout = 30 * time.Second

// checkRegisters requires that the reads and writes of each key are linearizable. The state of the CIB after a recovery
// is treated as a read.
func checkRegisters(events []Event) []string {
	var accesses []simulator.Access
	for i, e := range events {
		switch {
		case e.Kind == Write && e.Outcome != Refused:
			a := simulator.Access{Client: i, Register: e.Key, Write: true, Value: e.Value, Begun: int64(e.Begun), Ended: int64(e.Ended)}
			if e.Outcome == Unknown || e.Quorate != Quorate { // the write may or may not have survived
				a.Ended = 0
			}
			accesses = append(accesses, a)
		case (e.Kind == Read && e.Quorate == Quorate || e.Kind == Converge) && e.Outcome == Acked:
			for _, key := range slices.Sorted(maps.Keys(e.Values)) {
				accesses = append(accesses, simulator.Access{Client: i, Register: key, Value: e.Values[key], Begun: int64(e.Begun), Ended: int64(e.Ended)})
			}
		}
	}
	bad, undecided := simulator.Linearizable(accesses, linearizabilityTimeout)
	var found []string
	for _, key := range bad {
		found = append(found, fmt.Sprintf("writes and reads of %s are not linearizable", key))
	}
	for _, key := range undecided {
		found = append(found, fmt.Sprintf("timed out after %v while checking whether writes and reads of %s are linearizable", linearizabilityTimeout, key))
	}
	return found
}
