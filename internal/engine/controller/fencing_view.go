package controller

import (
	"slices"
	"time"
)

// This file adjusts the operations in progress to a new view.

// spareReturned cancels the fencing of nodes that have rejoined since it began. The fencing was meant for a lost node
// or an earlier daemon, and probes will find out what the node runs now. Fencing that an administrator requested
// continues.
//
// If quorum has returned, it also cancels any fencing that began without quorum and targets a member. With
// no-quorum-policy=fence, the loss of that member could cost the quorum again. The scheduler requests a new fencing if
// the member needs one for another reason, such as a failed stop.
func (c *fenceCoordinator) spareReturned() {
	for _, f := range c.sortedFencings() {
		// Only a new administrator request prevents the cancellation. A resent request may already have been executed
		// by an earlier DC.
		isRequested := slices.ContainsFunc(f.waiters, func(req FenceRequest) bool { return !req.Repeated })
		if !f.mayTakeTargetDown() || isRequested {
			continue
		}
		hasRegainedQuorum := f.planRequest.Member && c.view.Quorate
		if c.hasRejoined(f) || c.rejoinedAndLostAgain(f) || hasRegainedQuorum {
			c.out = append(c.out, Spare{Seq: f.seq})
		}
	}
}

// hasRejoined reports whether the target is a member, and has joined since its operation began.
func (c *fenceCoordinator) hasRejoined(f *fencing) bool {
	target := c.view.node(f.targetID)
	return target.Online && target.membershipID() != f.atStart.viewMembership
}

// rejoinedAndLostAgain reports whether a target that was lost when its fencing began has been a member since, and is
// lost again. The controller may never have seen that view. The target may nevertheless have gained a lease or a quorum
// in it.
func (c *fenceCoordinator) rejoinedAndLostAgain(f *fencing) bool {
	target := c.view.node(f.targetID)
	return !f.atStart.wasMember() && !target.Online && target.LastView != f.atStart.lastView
}

// reportLostMembers informs the fencing plans in progress about the members that have left or rejoined since the
// previous view. If quorum is lost, it skips the plans that were created with quorum, because no member would execute
// their orders. A plan then passes the job of such a member on, instead of waiting for its timeout.
func (c *fenceCoordinator) reportLostMembers(before View) {
	var lost []uint32
	for _, was := range before.Nodes {
		if was.Online && !c.view.node(was.cibID()).hasStayedSince(was) {
			lost = append(lost, was.ID)
		}
	}
	if lost == nil {
		return
	}
	for _, f := range c.sortedFencings() {
		hasLostQuorum := f.planRequest.Quorate && !c.view.Quorate
		if !hasLostQuorum {
			c.out = append(c.out, Lost{Seq: f.seq, Nodes: lost})
		}
	}
}

// cancelWithoutQuorum cancels unproven fencing if the new view has no quorum, because the other partition may now fence
// this one. Unfencing and administrator requests continue.
func (c *fenceCoordinator) cancelWithoutQuorum(now time.Time) {
	if !c.mayFenceOnlyMembers(now) {
		return
	}
	for _, f := range c.sortedFencings() {
		if !f.mayTakeTargetDown() || len(f.waiters) > 0 {
			continue
		}
		why := "quorum was lost"
		if f.planRequest.Member { // the scheduler requests it again if the target is still a member
			why = "the membership changed and there is no quorum"
		}
		c.logf("fencing of %s cancelled: %s", f.request.Target, why)
		c.cancelPlan(f)
		f.step.confirm(stepFailed)
	}
}

// mayFenceOnlyMembers reports whether a freeze or the lack of quorum forbids fencing nodes outside this partition.
// Without quorum, members can still be fenced: as in Pacemaker, the scheduler fences a member that fails to stop a
// resource.
func (c *fenceCoordinator) mayFenceOnlyMembers(now time.Time) bool {
	if c.view.Frozen != "" {
		return true
	}
	return !c.view.Quorate && c.doc != nil && !c.options(now).ignoresQuorum()
}
