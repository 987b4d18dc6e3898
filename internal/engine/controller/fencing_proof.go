package controller

import (
	"fmt"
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
// an earlier DC's order. It cancels any operation in progress on the target and takes over its waiters.
func (c *fenceCoordinator) applyExternalProof(now time.Time, f *fencing, p fence.Proven) {
	if running := c.fencingOf(f.request.Target); running != nil {
		if f.step = running.step; running.request.Action != fence.On {
			f.waiters = append(f.waiters, running.waiters...)
		} else {
			for _, req := range running.waiters {
				c.out = append(c.out, refuse(req, "node %s was fenced during its unfencing", req.Target)...)
			}
		}
		delete(c.fencings, running.seq)
		c.out = append(c.out, StopFencing{Seq: running.seq})
	}
	for current, a := range c.postponed {
		if a.Node == f.request.Target {
			f.step = current
			delete(c.postponed, current)
		}
	}
	c.seq++
	f.seq, f.recordedID, f.membershipID = c.seq, c.storedMembershipID(f.targetID), c.lastMembershipID(f.targetID)
	c.fencings[f.seq] = f
	c.recordProof(now, f, p)
	delete(c.fencings, f.seq) // takeOverFencing completes the reboot, if necessary
}

// planProven records that a fencing plan has succeeded.
func (c *fenceCoordinator) planProven(now time.Time, seq int, p fence.Proven) {
	if f := c.fencings[seq]; f != nil && !f.proven {
		c.recordProof(now, f, p)
	}
}

// recordProof submits the successful result and its ledger record as one CIB change. No resource is recovered before
// that change is stored.
func (c *fenceCoordinator) recordProof(now time.Time, f *fencing, p fence.Proven) {
	f.proven = true
	delete(c.failures, f.request.Target)
	if c.reliesOnDisarmed(now, f, p) {
		c.endWithoutProof(now, f)
		return
	}
	if p.Unchanged {
		c.recordAccess(now, f, p)
		return
	}
	c.log(c.transitionNum, fmt.Sprintf("%s of %s succeeded: %s (%s by %s)", f.request.Action, f.request.Target, p.Proof, strings.Join(p.Devices, ","), p.Delegate))
	r := c.withInheritedRequester(c.newRecord(now, f))
	r.State, r.Delegate, r.Device, r.Proof = fence.Success, p.Delegate, strings.Join(p.Devices, ","), p.Proof
	if r.Fabric = fence.UsedFabric(c.doc, r); r.Fabric && r.Action == fence.On && f.request.Device == "" {
		r.Position, r.Digest = c.view.position(r.Target), f.digests[1]
		r.Keys = fence.UnfencedKeys(c.doc, r.Target, r.Position)
	}
	ops := append(c.addRecords(r), fence.ClearPending(c.doc, r)...)
	if r.Action == fence.On && f.request.Device == "" && !f.external {
		ops = append(ops, deleteTransient(f.targetID, ophistory.UnfencingDueAttribute))
	}
	switch {
	case f.recordOnly:
	case f.request.Action == fence.On:
		ops = append(ops, markUnfenced(f.targetID, now, f.digests))
	case c.view.node(f.targetID).ID == 0 && f.targetID == f.request.Target: // a remote node's ID is its name
		ops = slices.Concat([]cib.Op{unlessRejoined(c.doc, f.targetID, "")}, remotenode.Fenced(f.targetID, now.Unix()),
			promotionclaim.Record(c.doc, f.request.Target, now.Unix()), ops)
		if len(p.SwitchOn) > 0 {
			f.switchingOn = true
			ops = append(ops, setSwitchOn(f.targetID, p.SwitchOn))
		}
		if r, _ := fence.FindRemote(c.doc, f.targetID, now.Unix()); r.Up {
			ops = append(ops, c.endFencedConnection(now, r)...)
		}
		if !c.decider.isCurrent(f.step.tr) {
			c.decider.abortWithCause("remote node " + f.request.Target + " was fenced")
		}
	case c.outlivedProof(f) || c.outlivedDiskProof(now, f, p):
		c.log(c.transitionNum, fmt.Sprintf("%s rejoined after its fencing began, so the result does not show that it is down", f.request.Target))
		f.step.confirm(false)
		f.step = step{}
		c.decider.decideAgain()
	default:
		f.switchingOn = len(p.SwitchOn) > 0
		ops = slices.Concat(markFenced(c.doc, f.targetID, f.request.Target, c.lastMembershipID(f.targetID), f.membershipID, p.SwitchOn),
			promotionclaim.Record(c.doc, f.request.Target, now.Unix()), ops)
	}
	f.submitSeq = c.submit(f.step, ops...)
	c.submitWaiters[f.submitSeq] = f.waiters
	if f.request.Action != fence.On && !f.recordOnly {
		c.proofSubmits[f.targetID] = f.submitSeq
	}
}

// outlivedProof reports whether a join of the target has been recorded since its fencing began, so that resources may
// have started there. This DC never does that, but the DC of another partition can.
func (c *fenceCoordinator) outlivedProof(f *fencing) bool {
	recorded := c.storedMembershipID(f.targetID)
	return recorded != f.recordedID && (recorded == "" || recorded != f.membershipID)
}

// outlivedDiskProof reports whether the target of SBD disk fencing has rejoined since the fencing began. SBD infers the
// reset from the time that has passed. A node that has been a member meanwhile may have renewed its lease, and fed its
// watchdog, without reading the message.
func (c *fenceCoordinator) outlivedDiskProof(now time.Time, f *fencing, p fence.Proven) bool {
	last := c.lastMembershipID(f.targetID)
	if last == f.lastMembershipID && !c.rejoinedAndLostAgain(f) || last != f.lastMembershipID && isOfIncarnation(last, p.TargetIncarnation) {
		return false
	}
	return c.isByDisk(now, p)
}

// isByDisk reports whether a proof depends on a message on the SBD disks.
func (c *fenceCoordinator) isByDisk(now time.Time, p fence.Proven) bool {
	return slices.ContainsFunc(fence.DevicesOf(c.doc, now.Unix()).On(""), func(d fence.Device) bool {
		return slices.Contains(p.Devices, d.ID) && fence.ByDisk(d.Agent)
	})
}
