package controller

import (
	"maps"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// decider is the subset of Controller methods that the fenceCoordinator may call.
type decider interface {
	// abortWithCause aborts the current transition and schedules again for the given reason.
	abortWithCause(reason string)
	// scheduleAgain schedules again once the current transition has ended.
	scheduleAgain()
	// isCurrent reports whether tr is the transition that is being executed.
	isCurrent(tr *transition.Transition) bool
}

func (c *Controller) scheduleAgain()                           { c.mustSchedule = true }
func (c *Controller) isCurrent(tr *transition.Transition) bool { return tr != nil && tr == c.tr }

// fenceCoordinator decides on the DC when fencing begins and ends, and writes the results to the CIB.
// Package fencer runs the plans.
type fenceCoordinator struct {
	*shared
	decider decider

	// The following fields survive a change of the DC.

	// failures counts the consecutive failures, by target. A proof or a change of the configuration resets the count.
	failures map[string]int
	// retryAt holds the earliest time at which the scheduler's next operation may begin, by target. scheduleRetry and
	// planSpared set it.
	retryAt map[string]time.Time
	// takeOverAt is the earliest time at which takeOverFencing checks again for fencing that another DC left
	// unfinished. A new view clears it.
	takeOverAt time.Time
	// results holds the results of other DCs' plans that applyResults has not applied yet.
	results []FencingResult
	// agents holds the running fence agents of all members, whichever DC has ordered them. AgentsChanged replaces it.
	agents []RunningAgent
	// unchecked lists the targets of agents that have ended. recordEndedAgent adds entries, and takeAccessChecks
	// removes them.
	unchecked []uncheckedAccess

	// The reset method clears the following fields.

	// fencings holds the operations in progress, by seq. An operation stays until its plan ends or is cancelled.
	fencings map[int]*fencing
	// postponed holds the actions that must not begin yet. They belong to the current transition, which counts them as
	// in flight. fence adds entries. resumePostponed removes them, as do an abort and an external proof.
	postponed map[step]*graph.Action
	// proofSubmits holds the seq of the Submit that stores a node's proof, by node ID. recordProof adds an entry, and
	// submitted removes it. In between, the operation may have ended although the CIB does not show the node as fenced
	// yet.
	proofSubmits map[string]int
	// heldNodes lists the names of the nodes on which a join or an action waits for the end of a fencing. hold adds a
	// name, and releaseHeld removes it.
	heldNodes []string
	// retractedAttempts holds the ID of the latest fencing that has ended before any device could act, by target.
	// retractAttempt sets it, because the CIB shows the attempt until its removal is stored.
	retractedAttempts map[string]string

	// submitWaiters holds the requests that get a response when the Submit with that seq is done.
	submitWaiters map[int][]FenceRequest
	// queuedRequests holds the requests that wait until their target is no longer being fenced or unfenced.
	queuedRequests []FenceRequest
	// awaitingResult holds the resent requests that wait for the result of an earlier DC's order.
	awaitingResult []awaitedRequest
	// guestRequests holds the requests to fence a guest node, by its name, until the guest is recorded as down.
	guestRequests map[string][]FenceRequest
	// inheritedRequests holds the administrators' requests to an earlier DC, by membershipKey.
	inheritedRequests map[string]fence.Record
}

func newFenceCoordinator(s *shared, d decider) *fenceCoordinator {
	return &fenceCoordinator{shared: s, decider: d, failures: map[string]int{}, retryAt: map[string]time.Time{}}
}

// reset stops all fencing and forgets the state that only a DC has. The next DC decides again, and its view may have
// the target as a healthy member.
func (c *fenceCoordinator) reset() {
	if len(c.fencings) > 0 {
		c.out = append(c.out, StopFencing{Seq: AllPlans})
	}
	c.fencings = map[int]*fencing{}
	c.postponed = map[step]*graph.Action{}
	c.proofSubmits = map[string]int{}
	c.heldNodes = nil
	c.retractedAttempts = map[string]string{}
	c.submitWaiters = map[int][]FenceRequest{}
	c.queuedRequests = nil
	c.awaitingResult = nil
	c.guestRequests = map[string][]FenceRequest{}
	c.inheritedRequests = map[string]fence.Record{}
}

// viewChanged updates the fencing operations in progress after a view change in which this node is the DC.
func (c *fenceCoordinator) viewChanged(now time.Time, before View) {
	// A power-on that was refused during the change must continue before its target has booted.
	c.takeOverAt = time.Time{}
	// Spare must precede Lost. A plan would otherwise pass its job to another member, and fence a node that has
	// returned.
	c.spareReturned()
	c.cancelWithoutQuorum(now)
	c.reportLostMembers(before)
}

// submitted responds to the fencing requests that were waiting for the Submit with the given seq. An administrator
// therefore hears of a success only when the cluster has stored it.
func (c *fenceCoordinator) submitted(seq int, err error) {
	for _, req := range c.submitWaiters[seq] {
		answer := FenceAnswer{ID: req.ID}
		if err != nil {
			answer.Error = "the node was fenced, but the result could not be stored: " + err.Error()
		}
		c.out = append(c.out, answer)
	}
	delete(c.submitWaiters, seq)
	maps.DeleteFunc(c.proofSubmits, func(_ string, s int) bool { return s == seq })
}

// forgetFailures resets the count of failed fencing attempts for all targets.
func (c *fenceCoordinator) forgetFailures() { clear(c.failures) }

// deadlines calls add with each time at which the coordinator needs a tick.
func (c *fenceCoordinator) deadlines(add func(time.Time)) {
	add(c.takeOverAt)
	for _, a := range c.awaitingResult {
		add(a.deadline)
	}
	for _, a := range c.postponed {
		add(c.retryAt[a.Node])
	}
}

// RequestFencing handles an administrator's request. A manual confirmation is accepted as proof immediately, even while
// fence agents are running.
func (c *Controller) RequestFencing(now time.Time, req FenceRequest) []Effect {
	if refusal := c.fencing.handleRequest(now, req); refusal != nil {
		return refusal
	}
	return c.advance(now)
}

// Proven handles the success of the Fence effect with the given sequence number.
func (c *Controller) Proven(now time.Time, seq int, p fence.Proven) []Effect {
	c.fencing.planProven(now, seq, p)
	return c.advance(now)
}

// Ended handles the end of a Fence effect, after all of its steps have finished.
func (c *Controller) Ended(now time.Time, seq int, e fence.Ended) []Effect {
	c.fencing.planEnded(now, seq, e)
	return c.advance(now)
}

// Fenced handles the result of fencing that another DC ordered. It ignores a result that is
// already known, or that concerns a daemon which has since been replaced.
func (c *Controller) Fenced(now time.Time, r FencingResult) []Effect {
	c.fencing.queueResult(r)
	return c.advance(now)
}
