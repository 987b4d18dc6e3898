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

func refuse(req FenceRequest, why string, args ...any) []Effect {
	return []Effect{FenceAnswer{ID: req.ID, Error: fmt.Sprintf(why, args...)}}
}

// handleRequest handles an administrator's fencing request. It returns nil if the request is accepted, and the error
// response otherwise.
func (c *fenceCoordinator) handleRequest(now time.Time, req FenceRequest) []Effect {
	if !c.view.DC || c.doc == nil {
		return refuse(req, NotDC)
	}
	f := &fencing{recordOnly: req.Action == fence.On}
	if n := c.nodeNamed(req.Target); n.ID != 0 {
		if req.Target, f.targetID = n.Name, idText(n.ID); req.Confirm && n.Online {
			return refuse(req, "node %s is currently a cluster member, so it is not off", req.Target)
		}
	} else if r, known := fence.FindRemote(c.doc, req.Target, now.Unix()); known {
		switch req.Target, f.targetID = r.Name, r.Name; {
		case r.Guest:
			return c.handleGuestRequest(now, req, r)
		case req.Confirm && r.Up && c.fencingOf(r.Name) == nil:
			return refuse(req, "node %s is currently connected to the cluster, so it is not off", req.Target)
		}
	} else if id := removedNodeID(c.doc, req.Target); id != "" {
		f.targetID = id
	} else {
		switch f.external, f.recordOnly = true, true; {
		case req.Confirm:
			return refuse(req, "there is no node '%s'", req.Target)
		case !fence.MayFenceExternal(c.doc, req.Target, c.selfName(), now.Unix()):
			reason := fmt.Sprintf("there is no node '%s', and no fence device lists that name", req.Target)
			return []Effect{FenceAnswer{ID: req.ID, Error: reason, Cause: fence.NoDevice}}
		}
	}
	if req.Action == fence.On { // the scheduler unfences the node again if its devices differ from these digests
		f.digests[1] = transientValue(cib.NodeState(c.doc, f.targetID), model.SecureDigestsAttribute)
	}
	if f.request = req; req.ID != "" {
		f.waiters = []FenceRequest{req}
	}
	if reason := c.unsafeRequest(now, f); reason != "" {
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
	if n := c.view.named(name); n.ID != 0 {
		return n
	}
	if i := slices.IndexFunc(c.view.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, name) }); i >= 0 {
		return c.view.Nodes[i]
	}
	return Node{}
}

// removedNodeID returns the ID of a cluster node that is in the CIB but no longer in corosync.conf, or "". Such a node can
// be unclean.
func removedNodeID(doc *cib.Document, name string) string {
	for _, e := range cib.Nodes(doc) {
		if cib.NodeName(e) == name && slices.Contains(cib.ClusterNodeNames(doc), name) {
			return cib.ID(e)
		}
	}
	return ""
}

// unsafeRequest returns the reason to refuse a request that could restore the access of a fenced node, or "" if the
// request is safe.
func (c *fenceCoordinator) unsafeRequest(now time.Time, f *fencing) string {
	target := f.request.Target
	if c.view.node(f.targetID).RunsCorosync && f.request.Confirm {
		return "node " + target + " is sending the packets of Corosync, so it is not off"
	}
	if c.view.Frozen != "" && !f.request.Confirm {
		return "fencing is suspended, because " + c.view.Frozen + ". See 'pcs status'"
	}
	if f.request.Action != fence.On {
		if f.request.Confirm && c.inProgress(target, isRequestedUnfencing) {
			return "node " + target + " is being unfenced. Try again after the unfencing has finished"
		}
		return ""
	}
	if c.isBeingFenced(target) {
		return "node " + target + " is being fenced. Try again after the fencing has finished"
	}
	if !c.view.node(f.targetID).Online {
		return ""
	}
	if state := cib.NodeState(c.doc, f.targetID); fence.CutOffBy(c.doc, target) != "" &&
		(state == nil || !cib.RecordedUp(state) || c.isJoining(c.view.node(f.targetID)) || ophistory.RecordAwaited(state)) {
		return "node " + target + " may still be running the resources that it had when it was fenced. The cluster unfences it when it has stopped them"
	}
	// Another partition may have fenced this member, and the member may not know that.
	if !c.view.Quorate {
		return "this partition has no quorum, so another partition may have fenced " + target
	}
	if i := slices.IndexFunc(c.view.Nodes, c.isUnclean); i >= 0 && c.options(now).fencing {
		return fmt.Sprintf("node %s is lost and may have fenced %s. Try again when %[1]s has been fenced", c.view.Nodes[i].Name, target)
	}
	return ""
}

// isUnclean reports whether a cluster node was lost, and has not been fenced since.
func (c *fenceCoordinator) isUnclean(n Node) bool {
	if n.ID == 0 || n.Online || n.Left {
		return false
	}
	state := cib.NodeState(c.doc, idText(n.ID))
	return state != nil && !cib.ExpectedDown(state)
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

func isAny(*fencing) bool                  { return true }
func isRequestedUnfencing(f *fencing) bool { return f.recordOnly && f.request.Action == fence.On }
func isRequestedOff(f *fencing) bool       { return len(f.waiters) > 0 && f.request.Action == fence.Off }

// mustQueue reports whether a request has to wait for a fencing or unfencing in progress, because the two would leave
// the target in different states.
func (c *fenceCoordinator) mustQueue(req FenceRequest) bool {
	return c.inProgress(req.Target, func(f *fencing) bool {
		return req.Action == fence.On || isRequestedUnfencing(f) ||
			req.Action == fence.Off && f.request.Action == fence.Reboot && !f.proven
	})
}

// resumeRequests handles the queued requests whose targets are no longer being fenced or unfenced.
func (c *fenceCoordinator) resumeRequests(now time.Time) {
	queued := c.queued
	c.queued = nil
	for _, req := range queued {
		if c.inProgress(req.Target, isAny) {
			c.queued = append(c.queued, req)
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
	tolerance := time.Duration(req.ToleranceMS) * time.Millisecond
	switch running := c.fencingOf(req.Target); {
	case c.mustQueue(req):
		c.queued = append(c.queued, req)
	case req.Action != fence.On && running != nil && running.request.Action != fence.On:
		running.waiters = append(running.waiters, f.waiters...)
	case !c.isUnclean(c.view.node(f.targetID)) && fence.DoneWithin(c.doc, req.Target, req.Action, tolerance, now):
		c.log(c.transitionNum, fmt.Sprintf("%s of %s skipped: the same fencing action succeeded within the last %v", req.Action, req.Target, tolerance))
		c.out = append(c.out, FenceAnswer{ID: req.ID})
	case req.Repeated && req.Action != fence.On && c.answerRepeated(f):
	default:
		c.begin(now, f, 0)
	}
}

// answerRepeated responds to a request that an earlier DC may have executed. It reports false if the request has to be
// executed now.
func (c *fenceCoordinator) answerRepeated(f *fencing) bool {
	if seq, known := c.proofSubmits[f.targetID]; known && f.request.Action != fence.Off {
		c.submitWaiters[seq] = append(c.submitWaiters[seq], f.waiters...)
		return true
	}
	state := cib.NodeState(c.doc, f.targetID)
	isFenced := !f.external && state != nil && cib.RecordedDown(state) &&
		(fence.LastIncarnationFenced(state) || cib.IsRemoteState(state) && remotenode.Incarnation(c.doc, f.targetID) == 0)
	last, _ := fence.LastSuccess(c.doc, f.request.Target)
	switch {
	case isFenced && (f.request.Action != fence.Off || last.Action != fence.Reboot):
		c.out = append(c.out, FenceAnswer{ID: f.request.ID})
	case f.request.Action == fence.Off && !c.view.node(f.targetID).Online: // powering off an offline node again is harmless
		return false
	case f.external || c.view.node(f.targetID).Online:
		c.awaitResult(f.request)
	default:
		return false
	}
	return true
}
