package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/fence"
)

// applyExternalProof records a proof that does not come from a plan of this DC: a manual confirmation, or the result of
// an earlier DC's order. It cancels any operation in progress on the target and takes over its waiters. The target is
// down, so another device would only reset it a second time.
func (c *fenceCoordinator) applyExternalProof(now time.Time, f *fencing, p fence.Proven) {
	if running := c.fencingOf(f.request.Target); running != nil {
		f.step = running.step
		if running.isUnfencing() {
			for _, req := range running.waiters {
				c.out = append(c.out, refuse(req, "node %s was fenced during its unfencing", req.Target)...)
			}
		} else {
			f.waiters = append(f.waiters, running.waiters...)
		}
		c.cancelPlan(running)
	}
	for current, a := range c.postponed {
		if a.Node == f.request.Target {
			f.step = current
			delete(c.postponed, current)
		}
	}
	c.seq++
	f.seq = c.seq
	// The proof is about the target's current state in the CIB, so that state counts as the one at the start.
	// lastMembership stays empty, so outlivedDiskProof accepts an SBD message only if it was written for the target's
	// latest daemon.
	f.atStart.storedMembership = c.storedMembershipID(f.targetID)
	f.atStart.viewMembership = c.lastMembershipID(f.targetID)
	c.fencings[f.seq] = f
	c.recordProof(now, f, p)
	delete(c.fencings, f.seq) // takeOverFencing completes the reboot, if necessary
}

// planProven records that a fencing plan has succeeded.
func (c *fenceCoordinator) planProven(now time.Time, seq int, p fence.Proven) {
	if f := c.fencings[seq]; f != nil && !f.isProven {
		c.recordProof(now, f, p)
	}
}

// recordProof submits the successful result and its ledger record as one CIB change. No resource is recovered before
// that change is stored, because only its outcome confirms the transition's action.
func (c *fenceCoordinator) recordProof(now time.Time, f *fencing, p fence.Proven) {
	if !c.mayRecordProof(f) {
		return
	}
	target := f.request.Target
	f.isProven = true
	delete(c.failures, target)
	if c.reliesOnDisarmed(now, f, p) {
		c.endWithoutProof(now, f)
		return
	}
	if p.Unchanged { // the unfencing has only read the devices' status
		c.recordAccess(now, f, p)
		return
	}
	c.logf("%s of %s succeeded: %s (%s by %s)",
		f.request.Action, target, p.Proof, strings.Join(p.Devices, ","), p.Delegate)

	ops := c.successChanges(now, f, p)
	isRemote := !c.view.node(f.targetID).isClusterNode() && f.targetID == target // a remote node's ID is its name
	switch {
	case f.isRecordOnly:
	case f.isUnfencing():
		ops = append(ops, markUnfenced(f.targetID, now, f.digests))
	case isRemote:
		f.isSwitchingOn = len(p.SwitchOn) > 0
		ops = c.withRemoteFenced(now, target, p, ops)
		// handleNodeChange does not abort a transition for a remote node that is disconnected.
		if !c.decider.isCurrent(f.step.tr) {
			c.decider.abortWithCause("remote node " + target + " was fenced")
		}
	case c.outlivedProof(f), c.outlivedDiskProof(now, f, p):
		c.logf("%s rejoined after its fencing began, so the result does not show that it is down", target)
		f.failStep()
		c.decider.scheduleAgain()
	default:
		f.isSwitchingOn = len(p.SwitchOn) > 0
		// The proof also covers a daemon that has joined the view meanwhile, because the device may have acted after
		// that boot.
		membership := c.lastMembershipID(f.targetID)
		fenced := markFenced(c.doc, f.targetID, target, membership, f.atStart.viewMembership, p.SwitchOn)
		ops = slices.Concat(fenced, promotionclaim.Record(c.doc, target, now.Unix()), ops)
	}

	seq := c.submit(f.step, ops...)
	c.submitWaiters[seq] = f.waiters
	if !f.isUnfencing() && !f.isRecordOnly {
		c.proofSubmits[f.targetID] = seq
	}
}

// successChanges returns the operations that move a successful operation from the pending list to the ledger. They do
// not mark any node as down.
func (c *fenceCoordinator) successChanges(now time.Time, f *fencing, p fence.Proven) []cib.Op {
	r := c.takeInheritedRequester(c.newRecord(now, f))
	r.State = fence.Success
	r.Delegate = p.Delegate
	r.Device = strings.Join(p.Devices, ",")
	r.Proof = p.Proof
	r.Fabric = fence.UsedFabric(c.doc, r)
	isFullUnfencing := f.isUnfencing() && f.request.Device == ""
	if isFullUnfencing && r.Fabric { // these fields show later whether the node's keys or devices have changed
		r.Position = c.view.position(r.Target)
		r.Digest = f.digests.secure
		r.Keys = fence.UnfencedKeys(c.doc, r.Target, r.Position)
	}
	ops := append(c.addRecords(r), fence.ClearPending(c.doc, r)...)
	if isFullUnfencing && !f.isExternal {
		ops = append(ops, deleteTransient(f.targetID, ophistory.UnfencingDueAttribute))
	}
	return ops
}

// withRemoteFenced returns ledgerOps together with the operations that mark a remote node as fenced.
func (c *fenceCoordinator) withRemoteFenced(now time.Time, name string, p fence.Proven, ledgerOps []cib.Op) []cib.Op {
	ops := slices.Concat(
		[]cib.Op{unlessRejoined(c.doc, name, "")},
		remotenode.Fenced(name, now.Unix()),
		promotionclaim.Record(c.doc, name, now.Unix()),
		ledgerOps,
	)
	if len(p.SwitchOn) > 0 {
		ops = append(ops, setSwitchOn(name, p.SwitchOn))
	}
	if r, _ := fence.FindRemote(c.doc, name, now.Unix()); r.Up {
		ops = append(ops, c.endFencedConnection(now, r)...)
	}
	return ops
}

// outlivedProof reports whether a join of the target has been recorded since its fencing began, so that resources may
// have started there. This DC never does that, but the DC of another partition can.
func (c *fenceCoordinator) outlivedProof(f *fencing) bool {
	stored := c.storedMembershipID(f.targetID)
	isUnchanged := stored == f.atStart.storedMembership
	// This DC may have submitted the join of a member before it began to fence that member.
	isEarlierJoin := f.atStart.wasMember() && stored == f.atStart.viewMembership
	return !isUnchanged && !isEarlierJoin
}

// outlivedDiskProof reports whether the target of SBD disk fencing has rejoined since the fencing began. SBD infers the
// reset from the time that has passed. A node that has been a member meanwhile may have renewed its lease, and fed its
// watchdog, without reading the message.
func (c *fenceCoordinator) outlivedDiskProof(now time.Time, f *fencing, p fence.Proven) bool {
	hasRejoined := c.rejoinedAndLostAgain(f)
	if last := c.lastMembershipID(f.targetID); last != f.atStart.lastMembership {
		// A message that was written for the new daemon does cover it.
		hasRejoined = !isOfIncarnation(last, p.TargetIncarnation)
	}
	return hasRejoined && c.isByDisk(now, p)
}

// isByDisk reports whether a proof depends on a message on the SBD disks.
func (c *fenceCoordinator) isByDisk(now time.Time, p fence.Proven) bool {
	return slices.ContainsFunc(fence.DevicesOf(c.doc, now.Unix()).On(fence.AnyNode), func(d fence.Device) bool {
		return slices.Contains(p.Devices, d.ID) && fence.ByDisk(d.Agent)
	})
}

// hasProof reports whether a node has been fenced. The view that excludes the node can arrive while the proof is still
// being stored. The actions that depend on the fencing wait until it is stored.
func (c *fenceCoordinator) hasProof(n Node) bool {
	return c.isStoringProof(n.cibID()) || isFenced(c.stateOf(n), n.Incarnation)
}

// isStoringProof reports whether the request that stores the proof for a node is in flight.
func (c *fenceCoordinator) isStoringProof(nodeID string) bool {
	_, isStoring := c.proofSubmits[nodeID]
	return isStoring
}
