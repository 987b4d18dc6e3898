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
	// decideAgain schedules again once the current transition has ended.
	decideAgain()
	// isCurrent reports whether tr is the transition that is being executed.
	isCurrent(tr *transition.Transition) bool
}

func (c *Controller) decideAgain()                             { c.dirty = true }
func (c *Controller) isCurrent(tr *transition.Transition) bool { return tr != nil && tr == c.tr }

// fenceCoordinator decides on the DC when fencing begins and ends, and writes the results to the CIB.
// Package fencer runs the plans.
type fenceCoordinator struct {
	*shared
	decider decider

	// These fields survive a change of the DC.
	failures   map[string]int       // consecutive failures, by target
	retryAt    map[string]time.Time // earliest retry, by target
	takeOverAt time.Time            // earliest next check for fencing that another DC left unfinished
	results    []FencingResult      // results of other plans that applyResults has not applied yet
	agents     []RunningAgent       // as last reported by the fencer
	// unchecked lists the targets of agents that have ended; see accessChecks. It survives a change of the DC.
	unchecked []uncheckedAccess

	// The reset method clears the following fields.
	fencings      map[int]*fencing          // in progress, by seq
	postponed     map[step]*graph.Action    // actions that wait for a retry, or for a conflicting operation to end
	submitWaiters map[int][]FenceRequest    // requests that get a response when the Submit with this seq is done
	queued        []FenceRequest            // requests that wait until their target is no longer being fenced or unfenced
	awaited       []awaitedRequest          // resent requests that wait for the result of an earlier DC's order
	guests        map[string][]FenceRequest // requests to fence a guest node, by its name
	proofSubmits  map[string]int            // seq of the Submit that stores a node's proof, by node ID
	inherited     map[string]fence.Record   // administrators' requests to an earlier DC, by membershipKey
	retracted     map[string]string         // ID of the latest attempt that has run no device, by target
	held          []string                  // names of the nodes on which a join or an action waits for the end of a fencing
}

func newFenceCoordinator(s *shared, d decider) *fenceCoordinator {
	return &fenceCoordinator{shared: s, decider: d, failures: map[string]int{}, retryAt: map[string]time.Time{}}
}

// reset stops all fencing and forgets the state that only a DC has.
func (c *fenceCoordinator) reset() {
	if len(c.fencings) > 0 {
		c.out = append(c.out, StopFencing{})
	}
	c.fencings, c.postponed, c.submitWaiters = map[int]*fencing{}, map[step]*graph.Action{}, map[int][]FenceRequest{}
	c.guests, c.proofSubmits = map[string][]FenceRequest{}, map[string]int{}
	c.queued, c.awaited, c.held, c.inherited = nil, nil, nil, map[string]fence.Record{}
	c.retracted = map[string]string{}
}

// viewChanged updates the fencing operations in progress after a view change in which this node is the DC.
func (c *fenceCoordinator) viewChanged(now time.Time, before View) {
	c.takeOverAt = time.Time{} // a power-on that was refused during the change must continue before its target has booted
	c.spareReturned()
	c.cancelWithoutQuorum(now)
	c.reportLostMembers(before)
}

// submitted responds to the fencing requests that were waiting for the Submit with the given seq.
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
	for _, a := range c.awaited {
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
