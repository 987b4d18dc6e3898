package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/fence"
)

// FenceRequest is an administrator's request to fence or unfence a host.
type FenceRequest struct {
	ID       string `json:"id"`
	Target   string `json:"target"`
	Action   string `json:"action"`
	Origin   string `json:"origin"` // name of the requesting node
	Client   string `json:"client"` // requesting program and user
	Confirm  bool   `json:"confirm"`
	Repeated bool   `json:"again"` // resent after a change of the DC; must not fence twice

	// TargetIncarnation is the target's incarnation when the request was made, or 0 if the target was not a member.
	TargetIncarnation uint64 `json:"target_incarnation,omitempty"`

	// TimeoutMS replaces stonith-timeout if it is not 0.
	TimeoutMS int64 `json:"timeout_ms,omitempty"`
	// ToleranceMS makes the request succeed without any action if the same action succeeded less than this long ago.
	ToleranceMS int64 `json:"tolerance_ms,omitempty"`
	// NoDelay, Device and Disks are described in fence.Request.
	NoDelay bool   `json:"no_delay,omitempty"`
	Device  string `json:"device,omitempty"`
	Disks   string `json:"disks,omitempty"`
}

// NotDC is the error in the response of a node that is not the DC, or does not know yet that it is. Nothing was done,
// and the request may be resent. Nodes compare this text, so it must not change.
const NotDC = "the DC changed meanwhile; try again"

// outcomeUnknown is the response to a resent request whose target has rejoined.
const outcomeUnknown = "the DC was lost during the request. Run 'pcs stonith history' to check the outcome"

// refuse returns the response that fails a request.
func refuse(req FenceRequest, why string, args ...any) []Effect {
	return []Effect{FenceAnswer{ID: req.ID, Error: fmt.Sprintf(why, args...)}}
}

// handleRequest handles an administrator's fencing request. It returns nil if the request is accepted, and the error
// response otherwise. A confirmation is refused for a node that is known to be running, because the cluster would start
// its resources a second time.
func (c *fenceCoordinator) handleRequest(now time.Time, req FenceRequest) []Effect {
	if !c.isActiveDC() {
		return refuse(req, NotDC)
	}
	if n := c.nodeNamed(req.Target); n.isClusterNode() {
		req.Target = n.Name
		if req.Confirm && n.Online {
			return refuse(req, "node %s is currently a cluster member, so it is not off", req.Target)
		}
		return c.admitRequest(now, &fencing{request: req, targetID: n.cibID()})
	}
	if r, isRemote := fence.FindRemote(c.doc, req.Target, now.Unix()); isRemote {
		req.Target = r.Name
		if r.Guest {
			return c.handleGuestRequest(now, req, r)
		}
		// A node that is being fenced can be off although the CIB still shows it as connected.
		if req.Confirm && r.Up && c.fencingOf(r.Name) == nil {
			return refuse(req, "node %s is currently connected to the cluster, so it is not off", req.Target)
		}
		return c.admitRequest(now, &fencing{request: req, targetID: r.Name})
	}
	if id := removedNodeID(c.doc, req.Target); id != "" {
		return c.admitRequest(now, &fencing{request: req, targetID: id})
	}
	if req.Confirm {
		return refuse(req, "there is no node '%s'", req.Target)
	}
	// A mistyped name must not trigger a device that accepts any name.
	if !fence.MayFenceExternal(c.doc, req.Target, c.selfName(), now.Unix()) {
		reason := fmt.Sprintf("there is no node '%s', and no fence device lists that name", req.Target)
		return []Effect{FenceAnswer{ID: req.ID, Error: reason, Cause: fence.NoDevice}}
	}
	return c.admitRequest(now, &fencing{request: req, isExternal: true})
}

// admitRequest continues handleRequest for an operation whose request and target are set.
func (c *fenceCoordinator) admitRequest(now time.Time, f *fencing) []Effect {
	req := f.request
	f.isRecordOnly = f.isExternal || f.isUnfencing()
	if f.isUnfencing() { // the scheduler unfences the node again if its devices differ from this digest
		f.digests.secure = transientValue(cib.NodeState(c.doc, f.targetID), model.SecureDigestsAttribute)
	}
	if req.ID != "" {
		f.waiters = []FenceRequest{req}
	}
	if reason := c.whyUnsafe(now, f); reason != "" {
		return refuse(req, "%s", reason)
	}
	if req.Confirm {
		c.applyExternalProof(now, f, fence.Proven{Proof: "confirmed by a human", Delegate: "a human"})
	} else {
		c.dispatchRequest(now, f)
	}
	return nil
}

// nodeNamed returns the cluster node with the given name, or the zero Node. The match is case-insensitive, as in fence
// devices.
func (c *fenceCoordinator) nodeNamed(name string) Node {
	if n := c.view.named(name); n.isClusterNode() {
		return n
	}
	if i := slices.IndexFunc(c.view.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, name) }); i >= 0 {
		return c.view.Nodes[i]
	}
	return Node{}
}

// removedNodeID returns the ID of a cluster node that is in the CIB but no longer in corosync.conf, or "". Such a node
// can be unclean.
func removedNodeID(doc *cib.Document, name string) string {
	for _, e := range cib.Nodes(doc) {
		if cib.NodeName(e) == name && slices.Contains(cib.ClusterNodeNames(doc), name) {
			return cib.ID(e)
		}
	}
	return ""
}

// whyUnsafe returns the reason to refuse a request that could harm a healthy node, or let a resource run twice. It
// returns "" if the request is safe.
func (c *fenceCoordinator) whyUnsafe(now time.Time, f *fencing) string {
	target := f.request.Target
	isConfirmation := f.request.Confirm
	switch {
	case isConfirmation && c.view.node(f.targetID).RunsCorosync:
		return "node " + target + " is sending the packets of Corosync, so it is not off"
	case !isConfirmation && c.view.Frozen != "":
		return "fencing is suspended, because " + c.view.Frozen + ". See 'pcs status'"
	case f.isUnfencing():
		return c.whyUnsafeToUnfence(now, f)
	case isConfirmation && c.inProgress(target, isRequestedUnfencing):
		return "node " + target + " is being unfenced. Try again after the unfencing has finished"
	}
	return ""
}

// whyUnsafeToUnfence returns the reason to refuse a request that could restore the access of resources that the cluster
// has recovered elsewhere, or "".
func (c *fenceCoordinator) whyUnsafeToUnfence(now time.Time, f *fencing) string {
	name := f.request.Target
	if c.isBeingFenced(name) {
		return "node " + name + " is being fenced. Try again after the fencing has finished"
	}
	target := c.view.node(f.targetID)
	if !target.Online {
		return ""
	}
	// A node that was cut off submits its operation record only after it has stopped its resources.
	state := c.stateOf(target)
	hasFullyJoined := isRecordedUp(state) && !c.isJoining(target) && !ophistory.RecordAwaited(state)
	if fence.CutOffBy(c.doc, name) != "" && !hasFullyJoined {
		return "node " + name + " may still be running the resources that it had when it was fenced. " +
			"The cluster unfences it when it has stopped them"
	}
	// Another partition may have fenced this member, and the member may not know that.
	if !c.view.Quorate {
		return "this partition has no quorum, so another partition may have fenced " + name
	}
	if i := slices.IndexFunc(c.view.Nodes, c.isUnclean); i >= 0 && c.options(now).fencing {
		return fmt.Sprintf("node %s is lost and may have fenced %s. Try again when %[1]s has been fenced",
			c.view.Nodes[i].Name, name)
	}
	return ""
}

// isUnclean reports whether a cluster node was lost, and has not been fenced since.
func (c *fenceCoordinator) isUnclean(n Node) bool {
	if !n.isClusterNode() || n.Online || n.Left {
		return false
	}
	state := c.stateOf(n)
	return state != nil && !cib.ExpectedDown(state)
}

func isAny(*fencing) bool { return true }

// isRequestedUnfencing reports whether f is an administrator's unfencing.
func isRequestedUnfencing(f *fencing) bool { return f.isRecordOnly && f.isUnfencing() }

// isRequestedOff reports whether f is a power-off for which an administrator waits.
func isRequestedOff(f *fencing) bool { return len(f.waiters) > 0 && f.request.Action == fence.Off }

// mustQueue reports whether a request has to wait for a fencing or unfencing in progress, because the two would leave
// the target in different states.
func (c *fenceCoordinator) mustQueue(req FenceRequest) bool {
	return c.inProgress(req.Target, func(running *fencing) bool {
		if req.Action == fence.On || isRequestedUnfencing(running) {
			return true
		}
		// A reboot would power the node on again. If it is proven, begin cancels that part instead.
		return req.Action == fence.Off && running.request.Action == fence.Reboot && !running.isProven
	})
}

// resumeRequests handles the queued requests whose targets are no longer being fenced or unfenced.
func (c *fenceCoordinator) resumeRequests(now time.Time) {
	queued := c.queuedRequests
	c.queuedRequests = nil
	for _, req := range queued {
		if c.inProgress(req.Target, isAny) {
			c.queuedRequests = append(c.queuedRequests, req)
			continue
		}
		refusal := c.handleRequest(now, req) // may append to c.out
		c.out = append(c.out, refusal...)
	}
}

// dispatchRequest begins an accepted request, unless it has to be queued, can join a fencing in progress, or has been
// fulfilled already.
func (c *fenceCoordinator) dispatchRequest(now time.Time, f *fencing) {
	req := f.request
	if c.mustQueue(req) {
		c.queuedRequests = append(c.queuedRequests, req)
		return
	}
	if running := c.fencingOf(req.Target); running != nil && !running.isUnfencing() && !f.isUnfencing() {
		running.waiters = append(running.waiters, f.waiters...)
		return
	}
	// An unclean node has been a member since its last fencing, so that fencing says nothing about it.
	tolerance := time.Duration(req.ToleranceMS) * time.Millisecond
	if !c.isUnclean(c.view.node(f.targetID)) && fence.DoneWithin(c.doc, req.Target, req.Action, tolerance, now) {
		c.logf("%s of %s skipped: the same fencing action succeeded within the last %v",
			req.Action, req.Target, tolerance)
		c.out = append(c.out, FenceAnswer{ID: req.ID})
		return
	}
	if req.Repeated && !f.isUnfencing() {
		if isHandled := c.answerRepeated(f); isHandled {
			return
		}
	}
	const delayMS = 0 // the tie delay and priority-fencing-delay apply only to the scheduler's fencing
	c.begin(now, f, delayMS)
}

// answerRepeated responds to a request that an earlier DC may have executed. It reports false if the request has to be
// executed now. Executing it blindly could reboot a node that the earlier DC has already rebooted.
func (c *fenceCoordinator) answerRepeated(f *fencing) (isHandled bool) {
	wantsOff := f.request.Action == fence.Off
	if seq, isStoring := c.proofSubmits[f.targetID]; isStoring && !wantsOff {
		c.submitWaiters[seq] = append(c.submitWaiters[seq], f.waiters...)
		return true
	}
	last, _ := fence.LastSuccess(c.doc, f.request.Target)
	wasOnlyRebooted := wantsOff && last.Action == fence.Reboot
	isMember := c.view.node(f.targetID).Online
	switch {
	case !f.isExternal && c.isRecordedAsFenced(f.targetID) && !wasOnlyRebooted:
		c.out = append(c.out, FenceAnswer{ID: f.request.ID})
		return true
	case wantsOff && !isMember: // powering off an offline node again is harmless
		return false
	case f.isExternal || isMember: // the target may be running because the earlier DC has rebooted it
		c.awaitResult(f.request)
		return true
	}
	return false
}

// isRecordedAsFenced reports whether the CIB shows that a cluster or remote node has been fenced, and has not rejoined
// since.
func (c *fenceCoordinator) isRecordedAsFenced(nodeID string) bool {
	state := cib.NodeState(c.doc, nodeID)
	if !isRecordedDown(state) {
		return false
	}
	isFencedRemote := cib.IsRemoteState(state) && remotenode.Incarnation(c.doc, nodeID) == 0
	return isFencedRemote || fence.LastIncarnationFenced(state)
}
