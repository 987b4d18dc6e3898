package controller

import (
	"slices"
	"time"

	"gpcs/internal/fence"
)

// watchdogWaitMS returns how long to wait after the loss of target until its watchdog has certainly reset it. It
// returns 0 if the cluster cannot rely on the target's watchdog.
func (c *fenceCoordinator) watchdogWaitMS(now time.Time, target string) int64 {
	n := c.view.named(target)
	if !c.view.Quorate && !n.Online {
		return 0 // the target may be in the partition with quorum, and keep feeding its watchdog
	}
	timeout := c.options(now).Get("fencing-watchdog-timeout")
	if !n.isClusterNode() || !c.isUnseen(n) {
		return fence.WatchdogMS(c.doc, target, timeout)
	}
	// The target has not announced a watchdog since the cluster started, so the members' watchdogs stand in for it.
	var members []string
	for _, m := range c.view.Nodes {
		if m.Online {
			members = append(members, m.Name)
		}
	}
	return fence.UnseenWatchdogMS(c.doc, target, timeout, members, c.cfg.EarlierWatchdogs)
}

// isUnseen reports whether a cluster node is absent, and the CIB knows nothing about its state.
func (c *shared) isUnseen(n Node) bool { return !n.Online && c.stateOf(n) == nil }

// rebootTargets returns the targets of the reboots in progress, in any order. No node may shut down while there are
// any.
func (c *fenceCoordinator) rebootTargets() (targets []string) {
	for _, f := range c.fencings {
		if f.request.Action == fence.Reboot {
			targets = append(targets, f.request.Target)
		}
	}
	return targets
}

// resumeShutdowns schedules again if a reboot may have kept a node from leaving.
func (c *fenceCoordinator) resumeShutdowns() {
	if slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return n.Online && WantsToLeave(c.doc, n.cibID()) }) {
		c.decider.abortWithCause("fencing ended")
	}
}

// unseenUntil returns the deadline by which unseen nodes must join to avoid being fenced (startup-fencing). It returns
// the zero time if there is no reason to wait.
//
// dc-deadtime gives the nodes of a starting cluster the time to boot. A node that was a member a moment ago gets only
// the time that it would have had without the restart of this daemon.
func (c *Controller) unseenUntil(now time.Time) (latest time.Time) {
	o := c.options(now)
	if !o.fencing || !o.Flag("startup-fencing") || c.firstViewAt.IsZero() {
		return time.Time{}
	}
	for _, n := range c.view.Nodes {
		if !c.isUnseen(n) || n.isUnknown() {
			continue
		}
		deadline := c.firstViewAt.Add(o.Duration("dc-deadtime"))
		if n.wasLostDuringRestart() && n.RejoinBy.Before(deadline) {
			deadline = n.RejoinBy
		}
		if deadline.After(latest) {
			latest = deadline
		}
	}
	return latest
}
