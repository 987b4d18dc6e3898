package history

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file implements the check for needless actions. Each stop, demotion, address withdrawal, reset and fencing needs
// an earlier cause that concerns the same node. A cause justifies each kind of action once, and expires when the
// cluster has recovered from the round of faults.

// permit is a set of actions that a cause can still justify.
type permit uint8

const (
	permitStop permit = 1 << iota
	permitDemotion
	permitWithdrawal
	permitFencing
	permitReset

	permitStops    = permitStop | permitDemotion | permitWithdrawal
	permitShutdown = permitFencing | permitReset // using one of these two uses both
)

var permitOf = map[string]permit{
	Stop: permitStop, Demotion: permitDemotion, Withdrawal: permitWithdrawal,
	Fencing: permitFencing, Reset: permitReset,
}

// cause is an event or a condition that justifies actions against one node.
type cause struct {
	// granted is what the cause justified at first, and left is the part that has not been used.
	granted, left permit
	// peers is set if the cause is a silence. It holds the other ends of the silent links.
	peers []string
}

// crashLoopLength is the number of crashes in a row after which a node counts as failed; see docs/daemon-restarts.md.
const crashLoopLength = 5

// replayStep is the time between two evaluations of the conditions.
const replayStep = 10 * time.Millisecond

// round replays the events between two recoveries, and tracks the causes of each node.
type round struct {
	setup    Event
	silences *silences
	causes   map[string][]*cause
	// blamedAt holds the time at which the current silence of a link last became a cause for link.node.
	blamedAt map[link]time.Duration
	// lost holds the links that have been in a long silence or whose peer has left. A loss is never forgotten, because
	// the time at which a node rejoins is not recorded.
	lost map[link]bool
	// hasNewLoss is true if a link has been lost since quorum was last evaluated.
	hasNewLoss bool
	crashes    map[string]int
	// mayBeUnclean holds the nodes that were fenced or left cleanly. The cluster can forget that.
	mayBeUnclean map[string]bool
}

// checkNeeded reports the actions that have no cause.
func checkNeeded(events []Event) []string {
	i := slices.IndexFunc(events, func(e Event) bool { return e.Kind == Setup && e.Cluster != nil })
	if i < 0 {
		return nil
	}
	var found []string
	for _, part := range splitRounds(attributePowerOffs(slices.Concat(events, overlapCauses(events[i], events)))) {
		for _, action := range newRound(events[i], part).replay(part) {
			found = append(found, describeNeedless(action, part))
		}
	}
	return found
}

// multipleActive is the Kind of an event that overlapCauses derives.
const multipleActive = "multiple-active"

// overlapCauses returns an event for each node that had a resource together with another node. A cluster without
// fencing cannot prevent that, and recovers by stopping the resource on both nodes. Name is the kind of the activity.
func overlapCauses(setup Event, events []Event) (causes []Event) {
	for _, kind := range []string{Hold, Tenure} {
		for _, o := range findOverlaps(events, kind) {
			if !setup.Fencing {
				causes = append(causes, Event{Kind: multipleActive, Name: kind, Node: o.first, Begun: o.from},
					Event{Kind: multipleActive, Name: kind, Node: o.second, Begun: o.from})
			}
		}
	}
	return causes
}

// splitRounds splits events, which must be sorted by Begun, at the end of each recovery.
func splitRounds(events []Event) (rounds [][]Event) {
	start, recoveredAt := 0, time.Duration(-1)
	for i, e := range events {
		if recoveredAt >= 0 && e.Begun > recoveredAt {
			rounds, start, recoveredAt = append(rounds, events[start:i]), i, -1
		}
		if e.Kind == Converge && e.Outcome == Acked {
			recoveredAt = e.Ended
		}
	}
	return append(rounds, events[start:])
}

func newRound(setup Event, events []Event) *round {
	tolerance := setup.Cluster.Tolerance
	for _, e := range events {
		if e.Kind == NewToken { // the shortest tolerance among the members applies
			tolerance = min(tolerance, e.Tolerance)
		}
	}
	return &round{
		setup: setup, silences: newSilences(setup.Cluster.Members, tolerance, events), causes: map[string][]*cause{},
		blamedAt: map[link]time.Duration{}, lost: map[link]bool{}, crashes: map[string]int{},
		mayBeUnclean: map[string]bool{},
	}
}

// replay returns the Action events that have no cause. The events must be sorted by Begun.
func (r *round) replay(events []Event) (needless []Event) {
	for i, e := range events {
		for i > 0 && r.silences.now+replayStep < e.Begun {
			r.advance(r.silences.now + replayStep)
		}
		r.advance(e.Begun)
		if e.Kind == Action && !r.useCause(e.Node, permitOf[e.Name]) {
			needless = append(needless, e)
		}
		r.apply(e)
	}
	return needless
}

// apply records the causes that an event creates or ends.
func (r *round) apply(e Event) {
	switch e.Kind {
	case Fault:
		r.applyFault(e)
	case Action:
		if e.Name == Fencing { // the node may still run for a moment
			r.addCause(e.Node, permitStops)
			r.mayBeUnclean[e.Node] = true
		}
	case PowerOff:
		r.applyPowerOff(e)
	case PowerOn:
		delete(r.silences.offSince, e.Node)
		r.crashes[e.Node] = 0
		for _, c := range r.causes[e.Node] { // only a fencing can still be pending
			c.left &= permitFencing
		}
	case Restart:
		r.applyRestart(e)
	case Failure:
		r.addCause(e.Node, permitStop|permitDemotion)
	case multipleActive:
		r.addCause(e.Node, map[string]permit{Hold: permitWithdrawal, Tenure: permitStop | permitDemotion}[e.Name])
	}
}

func (r *round) applyFault(e Event) {
	for _, node := range e.Nodes {
		switch e.Effect {
		case CutsPower: // the node loses its carrier just before its power
			r.addCause(node, permitWithdrawal)
		case Evacuates:
			r.addCause(node, permitStops)
		case Removes:
			r.addCause(node, permitStops)
			r.loseNode(node)
			r.mayBeUnclean[node] = true
		}
	}
}

func (r *round) applyPowerOff(e Event) {
	r.silences.powerOff(e.Node)
	r.loseNode(e.Node)
	if e.Name != Fencing {
		r.addCause(e.Node, permitFencing)
	}
	r.forgetCleanNodes(e.Node)
}

func (r *round) applyRestart(e Event) {
	r.forgetCleanNodes(e.Node)
	if e.Name != Crash {
		return
	}
	if r.crashes[e.Node]++; r.crashes[e.Node] == crashLoopLength {
		r.addCause(e.Node, permitStops|permitShutdown)
		r.loseNode(e.Node)
	}
}

// forgetCleanNodes permits another fencing of the nodes that are known to be clean, because the witness may have been
// the only node with that knowledge.
func (r *round) forgetCleanNodes(witness string) {
	for node := range r.mayBeUnclean {
		if node != witness {
			r.addCause(node, permitFencing)
			delete(r.mayBeUnclean, node)
		}
	}
}

// addCause returns a new cause for a node. If the node has an equal cause that is still unused, addCause returns that
// one, because the cluster reacts to both at once.
func (r *round) addCause(node string, p permit) *cause {
	for _, c := range r.causes[node] {
		if c.granted == p && c.left == p {
			return c
		}
	}
	c := &cause{granted: p, left: p}
	r.causes[node] = append(r.causes[node], c)
	return c
}

// useCause uses one of a node's causes for an action, and reports whether there was one that permits it.
func (r *round) useCause(node string, action permit) bool {
	i := slices.IndexFunc(r.causes[node], func(c *cause) bool { return c.left&action != 0 })
	if i < 0 {
		return false
	}
	if action&permitShutdown != 0 {
		action = permitShutdown
		r.resolveSilences(node)
	}
	r.causes[node][i].left &^= action
	return true
}

// resolveSilences records that a node is being shut down. A silence with that node then no longer justifies the
// shutdown of the node at its other end.
func (r *round) resolveSilences(loser string) {
	for node, causes := range r.causes {
		for _, c := range causes {
			if node == loser || !slices.Contains(c.peers, loser) {
				continue
			}
			c.peers = slices.DeleteFunc(c.peers, func(peer string) bool { return peer == loser })
			if len(c.peers) == 0 {
				c.left &^= permitShutdown
			}
		}
	}
}

// describeNeedless describes an action, and the faults of its round that preceded it.
func describeNeedless(action Event, round []Event) string {
	var faults []string
	var stall time.Duration
	for _, e := range round {
		switch {
		case e.Begun > action.Begun:
		case e.Kind == Fault:
			faults = append(faults, fmt.Sprintf("%s of %v from %s", e.Name, e.Nodes, span(e.Begun, e.Ended)))
		case e.Kind == Stall:
			stall = max(stall, e.Ended-e.Begun)
		}
	}
	text := fmt.Sprintf("needless %s on %s at %.3f s", action.Name, action.Node, action.Begun.Seconds())
	if len(faults) > 0 {
		text += ", after " + strings.Join(faults, " and ")
	}
	if stall > 0 {
		text += fmt.Sprintf("; the machine had stalled for %.1f s", stall.Seconds())
	}
	return text
}
