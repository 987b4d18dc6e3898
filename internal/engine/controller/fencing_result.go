package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/fence"
)

// FencingResult reports that a device has fenced a daemon. The member that ran the device sends it to the next DC if
// the DC that gave the order is lost, for example because that DC was the target.
type FencingResult struct {
	Target string       `json:"target"`
	Action string       `json:"action"` // the requested action
	Proven fence.Proven `json:"proven"`
	// LastUnfencing is fence.Reply.LastUnfencing. A later unfencing may have undone the fencing, although the same
	// daemon runs.
	LastUnfencing string `json:"last_unfencing,omitempty"`
	// Cause is the reason of the DC that gave the order, or nil. A DC that fences itself may be off before the CIB has
	// it.
	Cause *cause.Cause `json:"cause,omitempty"`
}

// mayBeUndone reports whether the fencing used a fabric device, and the target has been unfenced since.
func (r FencingResult) mayBeUndone(doc *cib.Document) bool {
	isUnfencedSince := r.LastUnfencing != fence.LastUnfencing(doc, r.Target)
	return isUnfencedSince && fence.UsedFabric(doc, fence.Record{Device: strings.Join(r.Proven.Devices, ",")})
}

// maxQueuedResults is the maximum number of results that a node keeps while it is not the DC. A sender may install the
// new view before the new DC does.
const maxQueuedResults = 16

// queueResult keeps a fencing result for applyResults. It discards the oldest one if the queue is full.
func (c *fenceCoordinator) queueResult(r FencingResult) {
	c.results = append(c.results, r)
	c.results = c.results[max(0, len(c.results)-maxQueuedResults):]
}

// applyResults applies the queued results on the DC, except those that have arrived too early.
func (c *fenceCoordinator) applyResults(now time.Time) {
	c.results = slices.DeleteFunc(c.results, func(r FencingResult) bool {
		if c.isAheadOfCIB(r) {
			return false
		}
		c.applyResult(now, r)
		return true
	})
}

// isAheadOfCIB reports whether a result concerns a daemon that the CIB lacks, and that the DC is about to record as
// lost. applyResult would take the result for one about an earlier daemon.
func (c *fenceCoordinator) isAheadOfCIB(r FencingResult) bool {
	target := c.view.named(r.Target)
	state := c.stateOf(target)
	if target.Online || !mayHaveBeenAdmitted(state, target) {
		return false
	}
	fenced := r.Proven.TargetIncarnation
	return fenced == target.Unrecorded.Incarnation && fenced != recordedMembership(state).Incarnation
}

// applyResult records the result of another DC's order. If the result is not a proof, it only responds to the requests
// that wait for it.
func (c *fenceCoordinator) applyResult(now time.Time, r FencingResult) {
	f := &fencing{
		targetID: r.Target, // a remote node's ID is its name
		request:  FenceRequest{Target: r.Target, Action: r.Action, Origin: c.selfName(), Client: controllerClient},
		cause:    r.Cause,
		waiters:  c.removeAwaited(r),
	}
	if n := c.view.named(r.Target); n.isClusterNode() {
		f.targetID = n.cibID()
	}
	if len(f.waiters) > 0 {
		f.request = f.waiters[0] // the ledger names the administrator
	}
	switch {
	case c.isNewProof(r, f.targetID):
		c.applyExternalProof(now, f, r.Proven)
	case len(f.waiters) > 0:
		c.seq++
		f.seq = c.seq
		f.isRecordOnly = true
		c.recordProof(now, f, r.Proven)
	}
}

// isNewProof reports whether the result of another DC's order shows that its target is down, and is not recorded yet. A
// wrong result would erase the history of a running node, and its resources would be started a second time.
func (c *fenceCoordinator) isNewProof(r FencingResult, targetID string) bool {
	switch {
	case !c.concernsRecordedDaemon(r), c.isStoringProof(targetID):
		return false
	case r.mayBeUndone(c.doc):
		return false
	case r.Action == fence.Reboot && c.inProgress(r.Target, isRequestedOff):
		return false // the proof would end that operation, and the node would be powered on again
	}
	return true
}

// concernsRecordedDaemon reports whether a result is about the daemon that the CIB records for its target, and the CIB
// does not show the target as fenced yet. A later daemon may have started resources.
func (c *fenceCoordinator) concernsRecordedDaemon(r FencingResult) bool {
	fenced := r.Proven.TargetIncarnation
	target := c.view.named(r.Target)
	if !target.isClusterNode() { // a remote node has no incarnation once it is fenced
		return fenced != 0 && remotenode.Incarnation(c.doc, r.Target) == fenced
	}
	state := c.stateOf(target)
	hasProof := isLastMembershipFenced(state) || isFenced(state, target.Incarnation)
	return isOfIncarnation(membershipIDOf(state), fenced) && !hasProof
}
