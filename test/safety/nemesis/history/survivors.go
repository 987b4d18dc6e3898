package history

import (
	"slices"
	"time"

	"gpcs/test/safety/oracle"
)

// markSurvivors returns the events in the order of their beginning. It treats the operations of a lone node like those of a
// majority if its peer has been powered off since the two were last in one view. Before that point, both nodes accept changes,
// and one node's changes end up in lost-changes. That also happens in two cases that docs/concepts/guarantees.md states: the quorum
// device's vote passes to the peer and the peer is changed, or the survivor loses power before it can have confirmed the fencing.
func markSurvivors(recorded []Event) []Event {
	events := sortedBy(recorded, beginning)
	hasDevice := recorded[0].HasQuorumDevice
	poweredOff := "" // the node that was powered off last; cleared when the nodes rejoin
	for i, e := range events {
		switch {
		case e.Kind == oracle.PowerOff:
			if poweredOff = e.Node; peerFollowsAtOnce(events[i:]) {
				poweredOff = ""
			}
		case showsRejoin(e):
			poweredOff = ""
		case e.Quorum != Alone || poweredOff == "" || poweredOff == e.Node || hasDevice && changedAloneBeforeRejoin(events[i:], poweredOff):
		case e.Kind == MinorityRead:
			events[i].Kind = oracle.Read
		case e.Outcome == oracle.Replaceable:
			events[i].Outcome = oracle.Kept
		}
	}
	return events
}

// showsRejoin reports whether an event proves that both nodes were in one view.
func showsRejoin(e Event) bool {
	return e.Kind == oracle.Rest || e.Quorum == Majority && (e.Kind == oracle.Read || e.Outcome == oracle.Kept)
}

// minConfirmTime is the time after a power loss in which the peer cannot be expected to have confirmed the fencing.
const minConfirmTime = time.Second

// peerFollowsAtOnce reports whether another node is powered off within minConfirmTime of the first event.
func peerFollowsAtOnce(events []Event) bool {
	return slices.ContainsFunc(events, func(e Event) bool {
		return e.Kind == oracle.PowerOff && e.Node != events[0].Node && e.At-events[0].At < minConfirmTime
	})
}

// changedAloneBeforeRejoin reports whether a node applies a change on its own before the two nodes are in one view.
func changedAloneBeforeRejoin(events []Event, node string) bool {
	for _, e := range events {
		switch {
		case showsRejoin(e):
			return false
		case e.Node == node && (e.Kind == LoneEdit || e.Outcome == oracle.Replaceable && e.Quorum == Alone):
			return true
		}
	}
	return false
}
