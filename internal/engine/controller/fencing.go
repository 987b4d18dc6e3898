package controller

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// fencing is a fencing or unfencing operation in progress.
type fencing struct {
	// seq identifies the operation in effects. It is the key in fenceCoordinator.fencings.
	seq int
	// step is the transition action that waits for the operation. It is zero if no transition is waiting. fence sets
	// it, and detachTransition and failStep clear it.
	step step
	// isOrphan is true if the transition that requested the operation was aborted and no later one has adopted it. A
	// failure is then still retried.
	isOrphan bool
	// request describes the operation. For an operation of a transition, the controller fills it in.
	request FenceRequest
	// cause is the scheduler's reason for the operation, or nil.
	cause *cause.Cause
	// waiters holds the administrator requests that get a response when the operation succeeds or fails.
	waiters []FenceRequest
	// targetID is the target's node ID in the CIB, or "" for an external target.
	targetID string
	// planRequest is the request that begin has passed to the fencer.
	planRequest fence.Request
	// atStart is the state of the target when the operation began. A comparison with the current state shows whether
	// the target has rejoined since, which can make a fencing needless or its proof invalid.
	atStart targetState
	// digests identifies the parameters of the devices that unfence the target.
	digests deviceDigests
	// isProven is true once the operation has succeeded. recordProof sets it, and it is never cleared. A proven
	// operation remains in progress until its plan ends.
	isProven bool
	// isFulfilled is true once another DC has done what the waiters have requested; see spareFulfilled.
	isFulfilled bool
	// isSwitchingOn is true if the target of a reboot is off and is being powered on again. It implies isProven.
	isSwitchingOn bool
	// isExternal is true if the target is not a node of the cluster.
	isExternal bool
	// isRecordOnly is true for an external target, and for an unfencing that an administrator requested. The result
	// goes into the history, but does not change the state of any node. No transition may therefore wait for it.
	isRecordOnly bool
	// isFirstAttempt is true if noteAttempt has noted the operation, and no earlier one may have reset the target. Only
	// then may retractAttempt remove that note.
	isFirstAttempt bool
}

// targetState is what the DC knew about the target of an operation at one moment. See Node.membershipID for the IDs.
type targetState struct {
	// viewMembership is the target's membership ID in the view, or "" if the target was not a member.
	viewMembership string
	// storedMembership is the membership ID that the CIB had for the target, or "".
	storedMembership string
	// lastMembership equals viewMembership if the target was a member, and storedMembership otherwise.
	lastMembership string
	// lastView is the target's Node.LastView. It is meaningful only if the target was not a member.
	lastView uint64
	// lastSuccessID is the ID of the target's latest successful fencing, or "".
	lastSuccessID string
}

// wasMember reports whether the target was in the view.
func (s targetState) wasMember() bool { return s.viewMembership != "" }

// deviceDigests holds the digests of the devices that unfence a node. secure omits their private parameters.
type deviceDigests struct{ all, secure string }

// isUnfencing reports whether the operation gives its target access, instead of taking the target down.
func (f *fencing) isUnfencing() bool { return f.request.Action == fence.On }

// mayTakeTargetDown reports whether a device can still power the target off, reset it or cut it off.
func (f *fencing) mayTakeTargetDown() bool { return !f.isProven && !f.isUnfencing() }

// failStep aborts the transition that waits for the operation, if there is one, and detaches the operation from it.
func (f *fencing) failStep() {
	f.step.confirm(stepFailed)
	f.step = noStep
}

// controllerClient is the client of the fencing that the cluster requests itself.
const controllerClient = "pacemaker-controld"

// The retry delay after a fencing failure starts at fenceRetry and grows by that amount, up to fenceRetryMax.
const (
	fenceRetry    = 2 * time.Second
	fenceRetryMax = 10 * time.Second
)

// fence executes a transition's fencing or unfencing action. It adopts a matching operation in progress, postpones the
// action, or begins a new operation. resumePostponed calls it again for a postponed action. Adoption keeps a target
// from being fenced again by each new transition.
func (c *fenceCoordinator) fence(now time.Time, current step, a *graph.Action) {
	action := cmp.Or(a.Attr("CRM_meta_stonith_action"), fence.Reboot)
	if running := c.fencingOf(a.Node); running != nil && running.step.tr == nil {
		// An administrator or an earlier transition has begun that operation.
		hasSameEffect := running.isUnfencing() == isUnfencing(a) && !running.isRecordOnly
		if hasSameEffect {
			running.step = current
			running.isOrphan = false
		} else {
			c.postponed[current] = a
		}
		return
	}
	if c.mustPostpone(now, a) {
		c.postponed[current] = a
		return
	}
	f := &fencing{
		step:     current,
		targetID: a.NodeID,
		cause:    c.causeOf(a),
		request:  FenceRequest{Target: a.Node, Action: action, Origin: c.selfName(), Client: controllerClient},
		digests:  deviceDigests{all: a.Attr("CRM_meta_digests_all"), secure: a.Attr("CRM_meta_digests_secure")},
	}
	if c.isOutdatedUnderResources(f) {
		c.stopResourcesBeforeUnfencing(now, f)
		return
	}
	priorityDelayS, _ := strconv.ParseInt(a.Attr("CRM_meta_priority_fencing_delay"), 10, 64)
	c.begin(now, f, priorityDelayS*1000+c.tieDelayMS(now))
}

// mustPostpone reports whether a fencing or unfencing action of the scheduler must not begin yet.
func (c *fenceCoordinator) mustPostpone(now time.Time, a *graph.Action) bool {
	switch {
	case c.view.Frozen != "": // the target may be a healthy node that runs Corosync
		return true
	case now.Before(c.retryAt[a.Node]):
		return true
	case c.isJoining(c.view.node(a.NodeID)):
		// The node has rejoined. It waits for an earlier DC's agent, and is then probed instead of being fenced again.
		return true
	case isUnfencing(a):
		return c.hasAgent(a.Node) // the agent could cut the node off after its unfencing
	case a.Node == c.selfName():
		return c.owesSwitchOn(now) // no other member could power this node's targets on
	}
	return false
}

// begin registers an operation, passes it to the fencer, and records it as pending in the CIB. The devices wait for
// delayMS, in addition to their own delays.
func (c *fenceCoordinator) begin(now time.Time, f *fencing, delayMS int64) {
	if !c.mayBegin(f) {
		for _, req := range f.waiters {
			c.out = append(c.out, refuse(req, "the request was refused because of a bug in gpcs. See the DC's log")...)
		}
		f.step.release()
		return
	}
	c.cancelSwitchOn(f.request.Target)
	c.seq++
	f.seq = c.seq
	f.planRequest = c.newPlanRequest(now, f, delayMS)
	f.atStart = c.targetStateOf(f)
	c.fencings[f.seq] = f
	c.logf("fencing of %s (%s) started", f.request.Target, f.request.Action)
	c.out = append(c.out, Fence{Seq: f.seq, Request: f.planRequest, Doc: c.doc, Cause: f.cause})
	c.submit(noStep, append(c.noteAttempt(now, f), fence.MarkPending(c.newRecord(now, f)))...)
}

// newPlanRequest returns the fencer's input for an operation that begins.
func (c *fenceCoordinator) newPlanRequest(now time.Time, f *fencing, delayMS int64) fence.Request {
	name := f.request.Target
	r := fence.Request{
		Target:       name,
		Action:       f.request.Action,
		DelayMS:      delayMS,
		Now:          now.Unix(),
		Quorate:      c.view.Quorate,
		TimeoutMS:    cmp.Or(f.request.TimeoutMS, c.options(now).fenceTimeoutMS),
		WatchdogMS:   c.watchdogWaitMS(now, name),
		NoDelay:      f.request.NoDelay,
		External:     f.isExternal,
		Device:       f.request.Device,
		Disks:        f.request.Disks,
		IsDisarmed:   c.refusesSelfFencing(f),
		OutdatedKeys: fence.OutdatedKeys(c.doc, name, c.view.position(name)),
	}
	if f.isUnfencing() {
		// An unfencing under active resources could undo another partition's fencing, so it only reads the status.
		r.CheckOnly = !f.isRecordOnly && hasUncheckedAccess(c.doc, f.targetID)
		return r
	}
	target := c.view.node(f.targetID)
	r.NotBefore = target.FenceAfter
	r.LeaseEnd = target.LeaseEnd
	isByScheduler := len(f.waiters) == 0
	r.Member = target.Online && isByScheduler && c.mayFenceOnlyMembers(now)
	if isByScheduler && !target.Online {
		r.OwnFabrics = c.ownFabrics()
	}
	return r
}

// targetStateOf returns the current state of an operation's target.
func (c *fenceCoordinator) targetStateOf(f *fencing) targetState {
	target := c.view.node(f.targetID)
	lastSuccess, _ := fence.LastSuccess(c.doc, f.request.Target)
	state := targetState{
		storedMembership: c.storedMembershipID(f.targetID),
		lastMembership:   c.lastMembershipID(f.targetID),
		lastView:         target.LastView,
		lastSuccessID:    lastSuccess.ID,
	}
	if target.Online {
		state.viewMembership = target.membershipID()
	}
	return state
}

// fencingOf returns the unproven operation in progress on a target, or nil. An administrator can fence a node during
// the scheduler's unfencing. The result is then the fencing, which later requests must join instead of repeating it.
func (c *fenceCoordinator) fencingOf(target string) *fencing {
	var unfencing *fencing
	for _, f := range c.fencings {
		switch {
		case f.request.Target != target || f.isProven:
		case f.isUnfencing():
			unfencing = f
		default:
			return f
		}
	}
	return unfencing
}

// resumePostponed resumes the queued requests, and the actions that were waiting for a retry delay or for a conflicting
// operation.
func (c *fenceCoordinator) resumePostponed(now time.Time) {
	c.resumeRequests(now)
	c.expireAwaited(now)
	// All postponed steps belong to one transition, so their IDs are unique.
	steps := slices.SortedFunc(maps.Keys(c.postponed), func(a, b step) int { return a.id - b.id })
	for _, current := range steps {
		a := c.postponed[current]
		if now.Before(c.retryAt[a.Node]) || current.tr.Aborted() != "" {
			continue
		}
		delete(c.postponed, current)
		if invariant.Check(c.decider.isCurrent(current.tr), "a postponed fencing belongs to the current transition") {
			c.fence(now, current, a)
		}
	}
}

// detachTransition detaches an aborted transition from its fencing operations. The operations continue, and the next
// transition may adopt them. Cancelling them would let a series of unrelated changes delay a fencing for ever.
func (c *fenceCoordinator) detachTransition(tr *transition.Transition) {
	for _, f := range c.fencings {
		// A proven operation stays attached, because the notifications about its target wait until the proof is stored.
		if f.step.tr == tr && !f.isProven {
			f.step.release()
			f.step = noStep
			f.isOrphan = true
		}
	}
	for current := range c.postponed {
		if current.tr == tr {
			current.release()
			delete(c.postponed, current)
		}
	}
}

// sortedFencings returns the operations in progress in the order in which they began, so that effects have a fixed
// order.
func (c *fenceCoordinator) sortedFencings() []*fencing {
	if len(c.fencings) == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Values(c.fencings), func(a, b *fencing) int { return cmp.Compare(a.seq, b.seq) })
}

// cancelPlan forgets an operation, and tells the fencer to stop its plan.
func (c *fenceCoordinator) cancelPlan(f *fencing) {
	delete(c.fencings, f.seq)
	c.out = append(c.out, StopFencing{Seq: f.seq})
}

// inProgress reports whether a fencing or unfencing of target that satisfies match is in progress.
func (c *fenceCoordinator) inProgress(target string, match func(*fencing) bool) bool {
	for _, f := range c.fencings {
		if f.request.Target == target && match(f) {
			return true
		}
	}
	return false
}
