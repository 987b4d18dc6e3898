package controller

import (
	"maps"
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
	n := c.view.named(req.Target)
	if req.Action != fence.Reboot || req.TargetIncarnation == 0 || n.Online && n.Incarnation == req.TargetIncarnation {
		c.out = append(c.out, FenceAnswer{ID: req.ID, Error: outcomeUnknown})
		return
	}
	c.awaited = append(c.awaited, awaitedRequest{FenceRequest: req})
}

// takeAwaited removes and returns the requests that wait for a result.
func (c *fenceCoordinator) takeAwaited(r FencingResult) (requests []FenceRequest) {
	c.awaited = slices.DeleteFunc(c.awaited, func(a awaitedRequest) bool {
		matches := r.Action == fence.Reboot && a.Target == r.Target && a.TargetIncarnation == r.Proven.TargetIncarnation
		if matches {
			requests = append(requests, a.FenceRequest)
		}
		return matches
	})
	return requests
}

// expireAwaited fails the requests for which no result can arrive any more. Members report only successes, and the wait
// for a watchdog has no agent.
func (c *fenceCoordinator) expireAwaited(now time.Time) {
	for i, a := range c.awaited {
		if c.hasAgent(a.Target) {
			c.awaited[i].deadline = time.Time{}
		} else if a.deadline.IsZero() {
			c.awaited[i].deadline = now.Add(resultWait)
		}
	}
	c.awaited = slices.DeleteFunc(c.awaited, func(a awaitedRequest) bool {
		expired := !a.deadline.IsZero() && !now.Before(a.deadline)
		if expired {
			c.out = append(c.out, FenceAnswer{ID: a.ID, Error: outcomeUnknown})
		}
		return expired
	})
}

// spareFulfilled cancels an administrator's reboot that the DC of another partition has completed. This DC has missed the
// result, and its next attempt would reboot the node again. If an agent has already acted again, the plan still powers the
// node on.
func (c *fenceCoordinator) spareFulfilled() {
	for _, seq := range slices.Sorted(maps.Keys(c.fencings)) {
		f := c.fencings[seq]
		if f.proven || f.isFulfilled || f.request.ID == "" || f.request.Action != fence.Reboot || f.membershipID == "" {
			continue
		}
		last, _ := fence.LastSuccess(c.doc, f.request.Target)
		state := cib.NodeState(c.doc, f.targetID)
		if last.ID != f.lastSuccessID && last.Action == fence.Reboot && state != nil && cib.FencedIncarnation(state) == f.membershipID {
			c.log(c.transitionNum, "another DC has completed the reboot of "+f.request.Target)
			f.isFulfilled = true
			c.out = append(c.out, Spare{Seq: seq})
		}
	}
}
