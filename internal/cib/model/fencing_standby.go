package model

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// This file decides what a failure on a braked node leads to. See package cib/fencingstandby.
//
// The preferred response is to power the node off, because that proves that its resources have stopped. A node is
// spared if that cannot end the loop, or would take down the cluster. A failure that would fence a spared node has one of
// three results:
//
//   - If the cluster has started nothing on the node since it was fenced, and no probe has found the resource running,
//     the fencing remains the proof that it is stopped. The resource runs elsewhere.
//   - Otherwise the resource is blocked, if that keeps it from running twice.
//   - Otherwise the node is fenced after all.
//
// A watchdog cannot power a node off. It is used once more only if the last reset is unproven, because a braked node
// waits for the proof before it rejoins; see fence.BrakedStartDelay.

// readBrakes sets Node.Brake and decides which nodes are spared. It needs the node states, but not the histories.
func (u *unpacker) readBrakes() {
	if u.Config.Score(option.FencingStandbyThreshold) <= 0 {
		return
	}
	for _, n := range u.Nodes {
		if n.Kind == Member {
			n.Brake = fencingstandby.Current(n.XML, n.State)
		}
	}
	for _, n := range u.Nodes {
		n.spared = n.Brake.Engaged() && n.Online && !n.Unclean && !slices.Contains(u.mustFence, n.ID) &&
			(n.Brake.Stage == fencingstandby.Held || !u.hasPowerSwitch() && !n.Brake.Unproven || !u.unbrakedNodesSuffice())
	}
}

// hasPowerSwitch reports whether the cluster has a fence device other than the watchdog, which can only reset a node.
func (u *unpacker) hasPowerSwitch() bool {
	return slices.ContainsFunc(u.All, func(r *Resource) bool {
		return r.IsFenceDevice && r.Type != "fence_watchdog" && r.TargetRole != RoleStopped
	})
}

// unbrakedNodesSuffice reports whether the cluster can run resources without its braked nodes. The CIB has no votes, so
// that takes a majority of the nodes, or one of two.
func (u *unpacker) unbrakedNodesSuffice() bool {
	total, online, available := 0, 0, false
	for _, n := range u.Nodes {
		if n.Kind != Member {
			continue
		}
		total++
		if !n.Brake.Engaged() && n.Online && !n.Unclean && !n.ShuttingDown {
			online++
			available = available || n.Available()
		}
	}
	return available && (total == 2 || 2*online > total)
}

// neverSeenRunning reports whether ops, the history of a resource on a braked node, has nothing but probes that did
// not find it running and the attempts to stop it after such a probe.
func neverSeenRunning(n *Node, ops []*cib.HistoryEntry) bool {
	return n.Brake.Engaged() && !slices.ContainsFunc(ops, func(h *cib.HistoryEntry) bool {
		if h.Task != ophistory.Monitor {
			return h.Task != ophistory.Notify && !ophistory.FollowsFailedProbe(h)
		}
		// On a released node, a refresh may have erased a start.
		rc := effectiveRC(h)
		return !n.Brake.InStandby() || h.Expected != ophistory.RCNotRunning || rc == ophistory.RCOK || rc == ophistory.RCPromoted
	})
}

// trustsFencing reports whether the last fencing of n still proves that a resource with the history ops is stopped.
// Unfencing ends that proof, and only a held node is not unfenced.
func (u *unpacker) trustsFencing(n *Node, ops []*cib.HistoryEntry) bool {
	return n.spared && !n.Brake.Unproven && (n.Brake.Stage == fencingstandby.Held || !u.Unfencing) && neverSeenRunning(n, ops)
}

// applyBrake adjusts the result of replaying the history ops on a braked node.
func (s *stateReader) applyBrake(ops []*cib.HistoryEntry) {
	r, n := s.rsc, s.node
	if r.Role > RoleStopped && neverSeenRunning(n, ops) {
		r.FailedProbeOn = append(r.FailedProbeOn, n)
		if r.MultipleActive == StopStart {
			r.MultipleActive = StopUnexpected // the failure is not a reason to restart the resource on a healthy node
		}
	}
	switch {
	case s.onFail != onFailFence || !n.spared:
	case s.trusted && s.lastFailure.Task == ophistory.Stop:
		r.Role, r.NextRole, s.onFail = RoleStopped, RoleUnknown, onFailBan
		n.PresumedStopped = append(n.PresumedStopped, r)
	case s.trusted:
		s.onFail = onFailRestart // try to stop it first
	default:
		s.onFail = onFailBlock
		n.BlockedByBrake = append(n.BlockedByBrake, r)
	}
}

// unsafelySpared returns the IDs of the nodes on which blocking a resource does not keep it from running twice. The
// role of a failed promotable instance is unknown, and the resources of a guest or remote node would be recovered.
func (c *Cluster) unsafelySpared() (ids []string) {
	for _, n := range c.Nodes {
		if slices.ContainsFunc(n.BlockedByBrake, func(r *Resource) bool {
			return len(r.RunningOn) > 1 || r.Top().Promotable || r.Removed && r.Number >= 0 || len(r.Fillers) > 0 || r.IsRemoteConnection
		}) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// applyFencingStandby puts the braked nodes in standby. It moves the nodes in FailedProbeOn to the end of RunningOn, so
// that they do not count as the current node of a resource that runs elsewhere.
func (u *unpacker) applyFencingStandby() {
	for _, n := range u.Nodes {
		if n.Brake.InStandby() && !n.Standby {
			n.Standby, n.StandbyByBrake = true, true
		}
		for _, r := range n.Active {
			if at := slices.Index(r.RunningOn, n); at >= 0 && slices.Contains(r.FailedProbeOn, n) {
				r.RunningOn = append(slices.Delete(r.RunningOn, at, at+1), n)
			}
		}
	}
}
