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

// This file has the DC's part in the records of package leftrunning.

// leftRunningChanges returns the operations that remove the records which have ended. Without fencing, they also maintain a
// record for each node that has gone offline with unmanaged resources, and has not written one.
func (c *Controller) leftRunningChanges(now time.Time) []cib.Op {
	var ended, added []leftrunning.Record
	for _, r := range leftrunning.Stored(c.doc) {
		n := c.view.named(r.Node)
		if isRemoved := n.ID == 0 && !r.IsConfigured(c.doc); isRemoved || r.IsFenced(c.doc) || r.IsLost && n.Online {
			ended = append(ended, r)
		} else if r.IsLost {
			if ids := c.unmanagedOn(n, r.IDs()); len(ids) < len(r.IDs()) {
				ended, added = append(ended, r), append(added, c.lostRecord(now, n, ids)...)
			}
		}
	}
	for _, n := range c.view.Nodes {
		if n.Online || !c.view.Quorate || c.options(now).fencing || len(leftrunning.Of(c.doc, n.Name)) > 0 {
			continue
		}
		// The history of a node that has been offline for longer shows resources that may have been recovered since.
		if state := cib.NodeState(c.doc, idText(n.ID)); state != nil && cib.RecordedUp(state) || option.IsAwayInMaintenance(c.doc, state) {
			added = append(added, c.lostRecord(now, n, c.unmanagedOn(n, leftrunning.InHistory(state)))...)
		}
	}
	return leftrunning.Replace(ended, added...)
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
	return []leftrunning.Record{{NodeID: idText(n.ID), Node: n.Name, Stamp: fmt.Sprintf("%d-%d", n.ID, c.view.Number),
		IsLost: true, Resources: cluster.KeptOn(n.Name, ids)}}
}

// refusesSelfFencing reports whether an operation must not use the target's watchdog or SBD disks.
//
// A disarmed node is unclean if it has not been seen since a cold start, or was lost just after it had rejoined. It may then
// have had quorum, which arms it again, and may have started other resources. The scheduler's fencing therefore still waits
// for a reset; see endWithoutProof.
func (c *fenceCoordinator) refusesSelfFencing(f *fencing) bool {
	return leftrunning.IsDisarmed(c.doc, f.request.Target) && (len(f.waiters) > 0 || !c.isLostOrUnseen(f.targetID))
}

// isLostOrUnseen reports whether a cluster node is absent, and is not recorded as stopped.
func (c *fenceCoordinator) isLostOrUnseen(id string) bool {
	state := cib.NodeState(c.doc, id)
	return !c.view.node(id).Online && (state == nil || !cib.ExpectedDown(state))
}

// reliesOnDisarmed reports whether a proof assumes that a disarmed node has reset itself.
func (c *fenceCoordinator) reliesOnDisarmed(now time.Time, f *fencing, p fence.Proven) bool {
	return f.request.Action != fence.On && leftrunning.IsDisarmed(c.doc, f.request.Target) &&
		(p.IsByWatchdog() || c.isByDisk(now, p))
}

// endWithoutProof ends an operation for which reliesOnDisarmed is true. The target has either reset itself, or has not had
// quorum since it wrote its record. Only the resources in that record can be active, as after a clean departure.
func (c *fenceCoordinator) endWithoutProof(now time.Time, f *fencing) {
	target := f.request.Target
	c.log(c.transitionNum, fmt.Sprintf("%s does not count as reset: %s", target, fence.DisarmedReason))
	for _, req := range f.waiters {
		c.out = append(c.out, refuse(req, "node %s may not have been reset: %s", target, fence.DisarmedReason)...)
	}
	ops := fence.ClearPending(c.doc, c.newRecord(now, f))
	if c.isLostOrUnseen(f.targetID) && !c.outlivedProof(f) && !c.rejoinedAndLostAgain(f) {
		state := cib.NewElement("node_state", "id", f.targetID, "uname", target, "in_ccm", "false", "crmd", "offline",
			"join", "down", "expected", "down", "incarnation", c.storedMembershipID(f.targetID))
		state.AddChild(cib.NewHistories(f.targetID))
		ops = slices.Concat([]cib.Op{unlessRejoined(c.doc, f.targetID, ""), deleteNodeSection(f.targetID, "lrm"),
			cib.ModifyStatus(state)}, ops)
	}
	f.step.confirm(false)
	f.step, f.waiters = step{}, nil
	c.decider.decideAgain()
	if len(ops) > 0 {
		f.submitSeq = c.submit(step{}, ops...)
	}
}
