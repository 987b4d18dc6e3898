package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// fencing is a fencing or unfencing operation in progress.
type fencing struct {
	// seq identifies the operation in effects. It is the key in fenceCoordinator.fencings.
	seq int
	// step is the transition action that waits for the operation. It is zero if no transition is waiting.
	step step
	// orphan is true if the transition that requested the operation was aborted and no later one has adopted it. A
	// failure is then still retried.
	orphan bool
	// request describes the operation. For an operation of a transition, the controller fills it in.
	request FenceRequest
	// cause is the scheduler's reason for the operation, or nil.
	cause *cause.Cause
	// waiters holds the administrator requests that get a response when the operation succeeds or fails.
	waiters []FenceRequest
	// targetID is the target's node ID in the CIB, or "" for an external target.
	targetID string
	// params is the request that was passed to the fencer.
	params fence.Request
	// membershipID is the target's membership ID when the operation began, or "" if the target was not a member.
	membershipID string
	// lastMembershipID equals membershipID if the target was a member. Otherwise it is the ID of the target's last
	// known membership.
	lastMembershipID string
	// recordedID is the membership ID that the CIB had for the target when the operation began.
	recordedID string
	// lastSuccessID is the ID of the target's latest successful fencing when the operation began, or "".
	lastSuccessID string
	// lostAfter is the target's Node.LastView when the operation began. It is meaningful only if the target was not a
	// member.
	lostAfter uint64
	// digests holds the "all" and "secure" parameter digests of the devices that unfence the target.
	digests [2]string
	// proven is true once the operation has succeeded. It is never cleared. A proven operation remains in progress
	// until its plan ends.
	proven bool
	// isFulfilled is true once another DC has done what the waiters have requested; see spareFulfilled.
	isFulfilled bool
	// switchingOn is true if the target of a reboot is off and is being powered on again. It implies proven.
	switchingOn bool
	// submitSeq is the sequence number of the Submit that stores the proof, or 0 if there is none yet.
	submitSeq int
	// external is true if the target is not a node of the cluster.
	external bool
	// recordOnly is true for an external target, and for an unfencing that an administrator requested. The result goes
	// into the history, but does not change the state of any node. No transition may therefore wait for it.
	recordOnly bool
	// isFirstAttempt is true if the operation is noted as an attempt, and no earlier one may have reset the target.
	isFirstAttempt bool
}

// controllerClient is the client of the fencing that the cluster requests itself.
const controllerClient = "pacemaker-controld"

// The retry delay after a fencing failure starts at fenceRetry and grows by that amount, up to fenceRetryMax.
const (
	fenceRetry    = 2 * time.Second
	fenceRetryMax = 10 * time.Second
)

// fence executes a transition's fencing action. It adopts a matching operation in progress. It postpones the action if
// a conflicting operation is in progress or the retry delay has not expired. If the DC is the last member, its own
// fencing also waits until the nodes that it has powered off are on again.
func (c *fenceCoordinator) fence(now time.Time, current step, a *graph.Action) {
	op := cmp.Or(a.Attr("CRM_meta_stonith_action"), fence.Reboot)
	conflict := false // an operation that the transition cannot adopt is in progress
	if f := c.fencingOf(a.Node); f != nil && f.step.tr == nil {
		if conflict = f.recordOnly || (f.request.Action == fence.On) != (op == fence.On); !conflict {
			f.step, f.orphan = current, false // adopt the operation that an administrator or an earlier transition began
			return
		}
	}
	// A node that has rejoined waits for an earlier DC's agent, and is then probed instead of being fenced again.
	conflict = conflict || c.isJoining(c.view.node(a.NodeID)) || op == fence.On && c.hasAgent(a.Node)
	if conflict || c.view.Frozen != "" || now.Before(c.retryAt[a.Node]) || op != fence.On && a.Node == c.selfName() && c.owesSwitchOn(now) {
		c.postponed[current] = a
		return
	}
	delay, _ := strconv.ParseInt(a.Attr("CRM_meta_priority_fencing_delay"), 10, 64)
	f := &fencing{step: current, targetID: a.NodeID, cause: c.causeOf(a),
		request: FenceRequest{Target: a.Node, Action: op, Origin: c.selfName(), Client: controllerClient}}
	f.digests = [2]string{a.Attr("CRM_meta_digests_all"), a.Attr("CRM_meta_digests_secure")}
	if !c.defersOutdated(now, f) {
		c.begin(now, f, delay*1000+c.tieDelayMS(now))
	}
}

// begin registers an operation, passes it to the fencer, and records it as pending in the CIB.
func (c *fenceCoordinator) begin(now time.Time, f *fencing, delayMS int64) {
	c.cancelSwitchOn(f.request.Target)
	c.seq++
	f.seq = c.seq
	f.params = fence.Request{Target: f.request.Target, Action: f.request.Action, DelayMS: delayMS, Now: now.Unix(), Quorate: c.view.Quorate,
		TimeoutMS:  cmp.Or(f.request.TimeoutMS, c.options(now).fenceTimeoutMS),
		WatchdogMS: c.watchdogWaitMS(now, f.request.Target), NoDelay: f.request.NoDelay, External: f.external,
		Device: f.request.Device, Disks: f.request.Disks, IsDisarmed: c.refusesSelfFencing(f)}
	f.params.OutdatedKeys = fence.OutdatedKeys(c.doc, f.request.Target, c.view.position(f.request.Target))
	if f.request.Action != fence.On {
		f.params.NotBefore, f.params.LeaseEnd = c.view.node(f.targetID).FenceAfter, c.view.node(f.targetID).LeaseEnd
	} else if !f.recordOnly {
		f.params.CheckOnly = hasUncheckedAccess(c.doc, f.targetID)
	}
	c.fencings[f.seq], f.recordedID = f, c.storedMembershipID(f.targetID)
	f.lastMembershipID, f.lostAfter = c.lastMembershipID(f.targetID), c.view.node(f.targetID).LastView
	last, _ := fence.LastSuccess(c.doc, f.request.Target)
	f.lastSuccessID = last.ID
	if n := c.view.node(f.targetID); n.Online {
		f.membershipID = n.membershipID()
		f.params.Member = len(f.waiters) == 0 && f.request.Action != fence.On && c.needsQuorum(now)
	}
	c.log(c.transitionNum, fmt.Sprintf("fencing of %s (%s) started", f.request.Target, f.request.Action))
	c.out = append(c.out, Fence{Seq: f.seq, Request: f.params, Doc: c.doc, Cause: f.cause})
	c.submit(step{}, append(c.attemptChanges(now, f), fence.MarkPending(c.newRecord(now, f)))...)
}

// fencingOf returns the unproven operation in progress on a target, or nil.
func (c *fenceCoordinator) fencingOf(target string) *fencing {
	for _, f := range c.fencings {
		if f.request.Target == target && !f.proven {
			return f
		}
	}
	return nil
}

// spareReturned cancels the fencing of nodes that have rejoined since it began. The fencing was meant for a lost node
// or an earlier daemon, and probes will find out what the node runs now. Fencing that an administrator requested
// continues.
//
// If quorum has returned, it also cancels any fencing that began without quorum and targets a member. With
// no-quorum-policy=fence, the loss of that member could cost the quorum again. The scheduler requests a new fencing if
// the member needs one for another reason, such as a failed stop.
func (c *fenceCoordinator) spareReturned() {
	for _, seq := range slices.Sorted(maps.Keys(c.fencings)) {
		f := c.fencings[seq]
		// Only a new administrator request prevents the cancellation. A resent request may already have been executed
		// by an earlier DC.
		requested := slices.ContainsFunc(f.waiters, func(a FenceRequest) bool { return !a.Repeated })
		if n := c.view.node(f.targetID); !f.proven && !requested && f.request.Action != fence.On &&
			(n.Online && n.membershipID() != f.membershipID || c.rejoinedAndLostAgain(f) || f.params.Member && c.view.Quorate) {
			c.out = append(c.out, Spare{Seq: seq})
		}
	}
}

// rejoinedAndLostAgain reports whether a target that was lost when its fencing began has been a member since, and is
// lost again. The controller may never have seen that view. The target may nevertheless have gained a lease or a quorum
// in it.
func (c *fenceCoordinator) rejoinedAndLostAgain(f *fencing) bool {
	n := c.view.node(f.targetID)
	return f.membershipID == "" && !n.Online && n.LastView != f.lostAfter
}

// reportLostMembers informs the fencing plans in progress about the members that have left or rejoined since the
// previous view. If quorum is lost, it skips the plans that were created with quorum, because no member would execute
// their orders.
func (c *fenceCoordinator) reportLostMembers(before View) {
	var lost []uint32
	for _, n := range before.Nodes {
		if now := c.view.node(idText(n.ID)); n.Online && (!now.Online || now.membershipID() != n.membershipID()) {
			lost = append(lost, n.ID)
		}
	}
	if lost == nil {
		return
	}
	for _, seq := range slices.Sorted(maps.Keys(c.fencings)) {
		if f := c.fencings[seq]; c.view.Quorate || !f.params.Quorate {
			c.out = append(c.out, Lost{Seq: seq, Nodes: lost})
		}
	}
}

// cancelWithoutQuorum cancels unproven fencing if the new view has no quorum, because the other partition may now fence
// this one. Unfencing and administrator requests continue.
func (c *fenceCoordinator) cancelWithoutQuorum(now time.Time) {
	if !c.needsQuorum(now) {
		return
	}
	for _, seq := range slices.Sorted(maps.Keys(c.fencings)) {
		f := c.fencings[seq]
		if f.proven || len(f.waiters) > 0 || f.request.Action == fence.On {
			continue
		}
		delete(c.fencings, seq)
		why := "quorum was lost"
		if f.params.Member {
			why = "the membership changed and there is no quorum"
		}
		c.log(c.transitionNum, fmt.Sprintf("fencing of %s cancelled: %s", f.request.Target, why))
		c.out = append(c.out, StopFencing{Seq: seq})
		f.step.confirm(false)
	}
}

// needsQuorum reports whether lack of quorum forbids fencing nodes outside this partition. Members can still be fenced:
// as in Pacemaker, the scheduler fences a member that fails to stop a resource.
func (c *fenceCoordinator) needsQuorum(now time.Time) bool {
	return c.view.Frozen != "" || !c.view.Quorate && c.doc != nil && c.options(now).policy != "ignore"
}

func (c *fenceCoordinator) selfName() string { return c.view.node(idText(c.view.Self)).Name }

// planEnded handles the end of a fencing plan, and arranges a retry if it failed.
func (c *fenceCoordinator) planEnded(now time.Time, seq int, e fence.Ended) {
	f := c.fencings[seq]
	if f == nil {
		return
	}
	delete(c.fencings, seq)
	c.resumeShutdowns()
	for _, text := range e.Failures {
		c.log(c.transitionNum, text)
	}
	c.retractAttempt(now, f, e)
	if e.Aborted {
		c.reportAborted(now, f, e.Failures[len(e.Failures)-1])
	}
	if e.Spared || c.isInterruptedUnfencing(f, e) {
		c.planSpared(now, f)
		return
	}
	if f.proven {
		c.finishSwitchOn(now, f, e)
		return
	}
	reason := "no fence device succeeded"
	if len(e.Failures) > 0 {
		reason = e.Failures[len(e.Failures)-1]
	}
	if !f.recordOnly {
		c.failures[f.request.Target]++
	}
	c.recordFailure(now, f, reason, e.CutOff)
	for _, req := range f.waiters {
		c.out = append(c.out, FenceAnswer{ID: req.ID, Error: reason, Cause: e.Cause})
	}
	if f.step.tr != nil || f.orphan {
		c.scheduleRetry(now, f)
	}
}

// isInterruptedUnfencing reports whether the target of the scheduler's unfencing has rejoined before the unfencing succeeded. Its
// agent was killed when its daemon exited, so the device has not failed. The scheduler requests the unfencing again.
func (c *fenceCoordinator) isInterruptedUnfencing(f *fencing, e fence.Ended) bool {
	n := c.view.node(f.targetID)
	return f.request.Action == fence.On && !f.recordOnly && !f.proven && !e.CutOff && n.Online && n.membershipID() != f.membershipID
}

// recordFailure adds a failed operation to the fencing history. If cutOff is true, the record makes the target stop its
// resources and join again.
func (c *fenceCoordinator) recordFailure(now time.Time, f *fencing, reason string, cutOff bool) {
	r := c.newRecord(now, f)
	r.State, r.Reason, r.Fabric = fence.Failed, reason, cutOff
	c.submit(step{}, append(c.addRecords(r), fence.ClearPending(c.doc, r)...)...)
}

// scheduleRetry makes the scheduler request a failed fencing again after a delay. After fencing-max-attempts failures
// it no longer triggers a scheduler run. The next attempt then follows the next change or cluster-recheck-interval.
func (c *fenceCoordinator) scheduleRetry(now time.Time, f *fencing) {
	target := f.request.Target
	n, maxAttempts := c.failures[target], c.options(now).maxAttempts
	c.retryAt[target] = now.Add(min(fenceRetryMax, fenceRetry*time.Duration(n)))
	if n < maxAttempts {
		f.step.confirm(false)
		c.decider.decideAgain()
		return
	}
	if n == maxAttempts {
		c.log(c.transitionNum, fmt.Sprintf("node %s could not be fenced in %d attempts, so its resources are not recovered. Fix the fence device, "+
			"or make sure that the node is off and run 'pcs stonith confirm %s'", target, n, target))
	}
	if f.step.tr != nil {
		f.step.tr.Release(f.step.id)
	}
}

// fencePostponed resumes the queued requests, and the actions that were waiting for a retry delay or for a conflicting
// operation.
func (c *fenceCoordinator) fencePostponed(now time.Time) {
	c.resumeRequests(now)
	c.expireAwaited(now)
	// All postponed steps belong to one transition, so their IDs are unique.
	steps := slices.SortedFunc(maps.Keys(c.postponed), func(a, b step) int { return a.id - b.id })
	for _, current := range steps {
		if a := c.postponed[current]; !now.Before(c.retryAt[a.Node]) && current.tr.Aborted() == "" {
			delete(c.postponed, current)
			c.fence(now, current, a)
		}
	}
}

// detachTransition detaches an aborted transition from its fencing operations. The operations continue, and the next
// transition may adopt them.
func (c *fenceCoordinator) detachTransition(tr *transition.Transition) {
	for _, f := range c.fencings {
		if f.step.tr == tr && !f.proven {
			tr.Release(f.step.id)
			f.step, f.orphan = step{}, true
		}
	}
	for current := range c.postponed {
		if current.tr == tr {
			tr.Release(current.id)
			delete(c.postponed, current)
		}
	}
}
