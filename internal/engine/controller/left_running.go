package controller

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/fence"
)

// A node can stop cluster services and leave unmanaged resources running. A record in the configuration then keeps the
// cluster from starting them elsewhere; see package leftrunning. Such a node is disarmed: its watchdog is stopped, so
// no wait proves that it has reset itself. This file has the DC's part in those records.

// leftRunningChanges returns the operations that remove the records which have ended. Without fencing, they also
// maintain a lost record for each node that has gone offline with unmanaged resources, and has not written one. Nothing
// stops those resources there, and after a refresh or a cold start only the record shows that they may be running.
func (c *Controller) leftRunningChanges(now time.Time) []cib.Op {
	var ended, added []leftrunning.Record
	for _, r := range leftrunning.Stored(c.doc) {
		n := c.view.named(r.Node)
		isRemoved := !n.isClusterNode() && !r.IsConfigured(c.doc)
		switch {
		case isRemoved, r.IsFenced(c.doc): // the node is no longer the cluster's concern, or runs nothing
			ended = append(ended, r)
		case !r.IsLost: // the node has written the record, and removes it itself
		case n.Online: // its own history shows again what it runs
			ended = append(ended, r)
		default: // a lost node may be off, so a resource that is managed again is recovered
			if unmanaged := c.unmanagedOn(n, r.IDs()); len(unmanaged) < len(r.IDs()) {
				ended = append(ended, r)
				added = append(added, c.lostRecord(now, n, unmanaged)...)
			}
		}
	}
	for _, n := range c.view.Nodes {
		if c.lacksLostRecord(now, n) {
			unmanaged := c.unmanagedOn(n, leftrunning.InHistory(c.stateOf(n)))
			added = append(added, c.lostRecord(now, n, unmanaged)...)
		}
	}
	return leftrunning.Replace(ended, added...)
}

// lacksLostRecord reports whether the DC has to record the unmanaged resources of a node, if that node has any.
func (c *Controller) lacksLostRecord(now time.Time, n Node) bool {
	if n.Online || !c.view.Quorate {
		return false
	}
	if c.options(now).fencing || len(leftrunning.Of(c.doc, n.Name)) > 0 {
		return false
	}
	// The history of a node that has been offline for longer shows resources that may have been recovered since.
	state := c.stateOf(n)
	hasJustGoneOffline := isRecordedUp(state)
	return hasJustGoneOffline || option.IsAwayInMaintenance(c.doc, state)
}

// unmanagedOn removes the resources that the cluster manages on a node from ids.
func (c *Controller) unmanagedOn(n Node, ids []string) []string {
	if option.InMaintenance(c.doc, n.Name) {
		return ids
	}
	unmanaged := UnmanagedResources(c.doc)
	return slices.DeleteFunc(ids, func(id string) bool { return !unmanaged[primitiveOf(id)] })
}

// lostRecord returns the record for a lost node that has the resources in ids. It returns none if ids is empty.
func (c *Controller) lostRecord(now time.Time, n Node, ids []string) []leftrunning.Record {
	if len(ids) == 0 {
		return nil
	}
	cluster, err := model.UnpackForExecution(c.doc, now.Unix())
	if err != nil {
		return nil // the scheduler fails too, and reports the error
	}
	return []leftrunning.Record{{
		NodeID:    n.cibID(),
		Node:      n.Name,
		Stamp:     fmt.Sprintf("%d-%d", n.ID, c.view.Number),
		IsLost:    true,
		Resources: cluster.KeptOn(n.Name, ids),
	}}
}

// refusesSelfFencing reports whether an operation must not use the target's watchdog or SBD disks.
//
// A disarmed node is unclean if it has not been seen since a cold start, or was lost just after it had rejoined. It may
// then have had quorum, which arms it again, and may have started other resources. The scheduler's fencing therefore
// still waits for a reset; see endWithoutProof.
func (c *fenceCoordinator) refusesSelfFencing(f *fencing) bool {
	waitsForReset := len(f.waiters) == 0 && c.isLostOrUnseen(f.targetID)
	return leftrunning.IsDisarmed(c.doc, f.request.Target) && !waitsForReset
}

// isLostOrUnseen reports whether a cluster node is absent, and is not recorded as stopped.
func (c *fenceCoordinator) isLostOrUnseen(id string) bool {
	return !c.view.node(id).Online && !isExpectedDown(cib.NodeState(c.doc, id))
}

// reliesOnDisarmed reports whether a proof assumes that a disarmed node has reset itself.
func (c *fenceCoordinator) reliesOnDisarmed(now time.Time, f *fencing, p fence.Proven) bool {
	if f.isUnfencing() || !leftrunning.IsDisarmed(c.doc, f.request.Target) {
		return false
	}
	return p.IsByWatchdog() || c.isByDisk(now, p)
}

// endWithoutProof ends an operation for which reliesOnDisarmed is true. The target has either reset itself, or has not
// had quorum since it wrote its record. Only the resources in that record can be active, as after a clean departure.
func (c *fenceCoordinator) endWithoutProof(now time.Time, f *fencing) {
	target := f.request.Target
	c.logf("%s does not count as reset: %s", target, fence.DisarmedReason)
	for _, req := range f.waiters {
		c.out = append(c.out, refuse(req, "node %s may not have been reset: %s", target, fence.DisarmedReason)...)
	}
	ops := fence.ClearPending(c.doc, c.newRecord(now, f))
	hasStayedAway := !c.outlivedProof(f) && !c.rejoinedAndLostAgain(f)
	if c.isLostOrUnseen(f.targetID) && hasStayedAway {
		// Mark the node as stopped. The empty history says that it is not known to be inactive; see cib.KnownInactive.
		state := cib.NewElement("node_state", "id", f.targetID, "uname", target, "in_ccm", "false", "crmd", "offline",
			"join", "down", "expected", "down", "incarnation", c.storedMembershipID(f.targetID))
		state.AddChild(cib.NewHistories(f.targetID))
		ops = slices.Concat([]cib.Op{unlessRejoined(c.doc, f.targetID, ""), deleteNodeSection(f.targetID, "lrm"),
			cib.ModifyStatus(state)}, ops)
	}
	f.failStep()
	f.waiters = nil
	c.decider.scheduleAgain()
	if len(ops) > 0 {
		c.submit(noStep, ops...)
	}
}
