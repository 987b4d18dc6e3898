package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// If an administrator reboots the DC, the DC can rejoin before the device reports its success, for example during SBD's
// msgwait. The new DC then waits for that report, stores it in the history, and responds with success.

// resultWait is how long a request waits for a result while no agent is known to run for its target. A member sends its
// results and its running agents when it learns of the new DC.
const resultWait = 5 * time.Second

// awaitedRequest is a resent request whose target has rejoined.
type awaitedRequest struct {
	FenceRequest
	// deadline is the end of resultWait. expireAwaited sets it, and clears it while an agent runs for the target.
	deadline time.Time
}

// awaitResult handles a resent request whose target is a member. Unless the target has restarted since the request was
// made, it responds at once that the outcome is unknown.
func (c *fenceCoordinator) awaitResult(req FenceRequest) {
	target := c.view.named(req.Target)
	isRebootOfMember := req.Action == fence.Reboot && req.TargetIncarnation != 0
	hasSameDaemon := target.Online && target.Incarnation == req.TargetIncarnation
	if !isRebootOfMember || hasSameDaemon {
		c.out = append(c.out, FenceAnswer{ID: req.ID, Error: outcomeUnknown})
		return
	}
	c.awaitingResult = append(c.awaitingResult, awaitedRequest{FenceRequest: req})
}

// removeAwaited removes and returns the requests that wait for the result r.
func (c *fenceCoordinator) removeAwaited(r FencingResult) (requests []FenceRequest) {
	if r.Action != fence.Reboot {
		return nil
	}
	c.awaitingResult = slices.DeleteFunc(c.awaitingResult, func(a awaitedRequest) bool {
		isSameDaemon := a.Target == r.Target && a.TargetIncarnation == r.Proven.TargetIncarnation
		if isSameDaemon {
			requests = append(requests, a.FenceRequest)
		}
		return isSameDaemon
	})
	return requests
}

// expireAwaited fails the requests for which no result can arrive any more. Members report only successes, and the wait
// for a watchdog has no agent.
func (c *fenceCoordinator) expireAwaited(now time.Time) {
	for i, a := range c.awaitingResult {
		if c.hasAgent(a.Target) {
			c.awaitingResult[i].deadline = time.Time{}
		} else if a.deadline.IsZero() {
			c.awaitingResult[i].deadline = now.Add(resultWait)
		}
	}
	c.awaitingResult = slices.DeleteFunc(c.awaitingResult, func(a awaitedRequest) bool {
		expired := !a.deadline.IsZero() && !now.Before(a.deadline)
		if expired {
			c.out = append(c.out, FenceAnswer{ID: a.ID, Error: outcomeUnknown})
		}
		return expired
	})
}

// spareFulfilled cancels an administrator's reboot that the DC of another partition has completed. This DC has missed
// the result, and its next attempt would reboot the node again. If an agent has already acted again, the plan still
// powers the node on.
func (c *fenceCoordinator) spareFulfilled() {
	for _, f := range c.sortedFencings() {
		isRequestedReboot := f.request.ID != "" && f.request.Action == fence.Reboot
		isOpen := !f.isProven && !f.isFulfilled
		if isRequestedReboot && isOpen && c.wasRebootedByAnotherDC(f) {
			c.logf("another DC has completed the reboot of %s", f.request.Target)
			f.isFulfilled = true
			c.out = append(c.out, Spare{Seq: f.seq})
		}
	}
}

// wasRebootedByAnotherDC reports whether the CIB has gained a reboot of the very membership that the unproven f is
// meant for.
func (c *fenceCoordinator) wasRebootedByAnotherDC(f *fencing) bool {
	if !f.atStart.wasMember() {
		return false
	}
	last, _ := fence.LastSuccess(c.doc, f.request.Target)
	hasNewReboot := last.ID != f.atStart.lastSuccessID && last.Action == fence.Reboot
	state := cib.NodeState(c.doc, f.targetID)
	return hasNewReboot && state != nil && cib.FencedIncarnation(state) == f.atStart.viewMembership
}
