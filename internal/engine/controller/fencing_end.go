package controller

import (
	"time"

	"gpcs/internal/fence"
)

// planEnded handles the end of a fencing plan. The plan was spared, has succeeded earlier, or has failed.
func (c *fenceCoordinator) planEnded(now time.Time, seq int, e fence.Ended) {
	f := c.fencings[seq]
	if f == nil { // the controller has cancelled the plan
		return
	}
	delete(c.fencings, seq)
	// shutDownNode has kept all nodes from leaving if this was a reboot.
	c.resumeShutdowns()
	for _, text := range e.Failures {
		c.log(c.transitionNum, text)
	}
	c.retractAttempt(now, f, e)
	if e.Aborted {
		c.reportAborted(now, f, lastFailure(e))
	}
	switch {
	case e.Spared || c.isInterruptedUnfencing(f, e):
		c.planSpared(now, f)
	case f.isProven:
		c.finishSwitchOn(now, f, e)
	default:
		c.planFailed(now, f, e)
	}
}

// lastFailure returns the reason why a plan has not succeeded.
func lastFailure(e fence.Ended) string {
	if len(e.Failures) == 0 {
		return "no fence device succeeded"
	}
	return e.Failures[len(e.Failures)-1]
}

// planFailed records and reports the failure of a plan. If the scheduler needs the operation, it is retried.
func (c *fenceCoordinator) planFailed(now time.Time, f *fencing, e fence.Ended) {
	reason := lastFailure(e)
	if !f.isRecordOnly {
		c.failures[f.request.Target]++
	}
	c.recordFailure(now, f, reason, e.CutOff)
	for _, req := range f.waiters {
		c.out = append(c.out, FenceAnswer{ID: req.ID, Error: reason, Cause: e.Cause})
	}
	if f.step.tr != nil || f.isOrphan {
		c.scheduleRetry(now, f)
	}
}

// isInterruptedUnfencing reports whether the target of the scheduler's unfencing has rejoined before the unfencing
// succeeded. Its agent was killed when its daemon exited, so the device has not failed. The scheduler requests the
// unfencing again.
func (c *fenceCoordinator) isInterruptedUnfencing(f *fencing, e fence.Ended) bool {
	isSchedulersUnfencing := f.isUnfencing() && !f.isRecordOnly
	hasOutcome := f.isProven || e.CutOff
	return isSchedulersUnfencing && !hasOutcome && c.hasRejoined(f)
}

// recordFailure adds a failed operation to the fencing history. If cutOff is true, the record makes the target stop its
// resources and join again.
func (c *fenceCoordinator) recordFailure(now time.Time, f *fencing, reason string, cutOff bool) {
	r := c.newRecord(now, f)
	r.State = fence.Failed
	r.Reason = reason
	r.Fabric = cutOff
	c.submit(noStep, append(c.addRecords(r), fence.ClearPending(c.doc, r)...)...)
}

// scheduleRetry makes the scheduler request a failed fencing again after a delay. After fencing-max-attempts failures
// it no longer triggers a scheduler run. The next attempt then follows the next change or cluster-recheck-interval.
func (c *fenceCoordinator) scheduleRetry(now time.Time, f *fencing) {
	target := f.request.Target
	failures := c.failures[target]
	maxAttempts := c.options(now).maxAttempts
	c.retryAt[target] = now.Add(min(fenceRetryMax, fenceRetry*time.Duration(failures)))
	if failures < maxAttempts {
		f.step.confirm(stepFailed)
		c.decider.scheduleAgain()
		return
	}
	if failures == maxAttempts {
		c.logf("node %s could not be fenced in %d attempts, so its resources are not recovered. Fix the fence device, "+
			"or make sure that the node is off and run 'pcs stonith confirm %s'", target, failures, target)
	}
	f.step.release() // a failure would abort the transition, and so cause a scheduler run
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
	target := c.view.node(f.targetID)
	isReturnKnown := target.Online || c.rejoinedAndLostAgain(f) ||
		c.lastMembershipID(f.targetID) != f.atStart.lastMembership
	if target.isClusterNode() && !isReturnKnown {
		c.retryAt[f.request.Target] = now.Add(fenceRetry)
	}
	c.decider.scheduleAgain()
	f.step.confirm(stepFailed)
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
	const cutOff = false // only an unfencing finds its target cut off
	c.recordFailure(now, f, reason, cutOff)
	for _, req := range f.waiters {
		c.out = append(c.out, FenceAnswer{ID: req.ID, Error: reason})
	}
	f.waiters = nil
}
