package controller

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// watchdogWaitMS returns how long to wait after the loss of target until its watchdog has certainly reset it. It
// returns 0 if the cluster cannot rely on the target's watchdog.
func (c *fenceCoordinator) watchdogWaitMS(now time.Time, target string) int64 {
	option := c.options(now).Get("fencing-watchdog-timeout")
	wait := fence.WatchdogMS(c.doc, target, option)
	n := c.view.named(target)
	if !c.view.Quorate && !n.Online {
		return 0 // the target may be in the partition with quorum, and keep feeding its watchdog
	}
	if n.ID != 0 && !n.Online && cib.NodeState(c.doc, idText(n.ID)) == nil {
		var members []string
		for _, m := range c.view.Nodes {
			if m.Online {
				members = append(members, m.Name)
			}
		}
		wait = fence.UnseenWatchdogMS(c.doc, target, option, members, c.cfg.EarlierWatchdogs)
	}
	return wait
}

// postponeShutdown keeps a node in the cluster while a reboot is in progress, and reports whether it did.
// If all members left between the off and the on action, the target would stay off.
func (c *fenceCoordinator) postponeShutdown(tr *transition.Transition, a *graph.Action) bool {
	var targets []string
	for _, f := range c.fencings {
		if f.request.Action == fence.Reboot {
			targets = append(targets, f.request.Target)
		}
	}
	if len(targets) == 0 {
		return false
	}
	c.log(c.transitionNum, fmt.Sprintf("delaying the shutdown of %s until the reboot of %s has finished", a.Node, slices.Min(targets)))
	tr.Release(a.ID)
	return true
}

// resumeShutdowns schedules again if postponeShutdown may have kept a node from leaving.
func (c *fenceCoordinator) resumeShutdowns() {
	if slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return n.Online && WantsToLeave(c.doc, idText(n.ID)) }) {
		c.decider.abortWithCause("fencing ended")
	}
}

// unseenUntil returns the deadline by which unseen nodes must join to avoid being fenced (startup-fencing). It returns
// the zero time if there is no reason to wait.
func (c *Controller) unseenUntil(now time.Time) time.Time {
	if o := c.options(now); !o.fencing || !o.Flag("startup-fencing") || c.firstViewAt.IsZero() {
		return time.Time{}
	}
	for _, n := range c.view.Nodes {
		if !n.Online && !n.isUnknown() && cib.NodeState(c.doc, idText(n.ID)) == nil {
			return c.firstViewAt.Add(c.options(now).Duration("dc-deadtime"))
		}
	}
	return time.Time{}
}

// planSpared handles the end of a fencing plan that was cancelled because its target has rejoined.
//
// The fencer may notice the return before the controller gets the new view. Fencing again at that moment would reset
// the returning node, and a node that reboots faster than the watchdog wait would be reset forever. The retry is
// therefore delayed. Only an administrator's request that is not a resend is executed at once.
//
// There is no delay if the controller already knows of the return and the target is lost again. The delay would
// cancel out tieDelay, and both partitions would fence at the same time.
func (c *fenceCoordinator) planSpared(now time.Time, f *fencing) {
	returnSeen := c.rejoinedAndLostAgain(f) || c.lastMembershipID(f.targetID) != f.lastMembershipID
	if n := c.view.node(f.targetID); n.ID != 0 && !n.Online && !returnSeen {
		c.retryAt[f.request.Target] = now.Add(fenceRetry)
	}
	c.decider.decideAgain()
	f.step.confirm(false)
	for _, req := range f.waiters {
		switch {
		case f.isFulfilled && req.ID == f.request.ID: // a later request may be meant for the new boot
			c.out = append(c.out, FenceAnswer{ID: req.ID})
		case req.Repeated:
			c.awaitResult(req)
		default:
			c.dispatchRequest(now, &fencing{request: req, waiters: []FenceRequest{req}, targetID: f.targetID})
		}
	}
}

// reportAborted records an aborted operation, which may have reset its target, and fails the administrator requests
// that wait for it. Only the scheduler may decide whether to fence the target again. A repeated administrator request
// would run without quorum and without the tie delay.
func (c *fenceCoordinator) reportAborted(now time.Time, f *fencing, reason string) {
	c.recordFailure(now, f, reason, false)
	for _, req := range f.waiters {
		c.out = append(c.out, FenceAnswer{ID: req.ID, Error: reason})
	}
	f.waiters = nil
}
