package fencer

import (
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// The DC can be lost while a member runs its job, for example because the DC is the target. The next DC knows nothing
// of that job. This file keeps it from fencing the target a second time: the member sends it the result, and holds a
// new job for the same target meanwhile.

// proofRetention is how long a node keeps the result of a job, in case the DC is lost before it has stored the
// result.
const proofRetention = time.Minute

// proof records a successful fencing operation that this node has executed.
type proof struct {
	controller.FencingResult
	// sentTo is the term of the last DC that was sent the result. It becomes noTerm if sending fails.
	sentTo term
	// orderedIn is the term in which the job arrived.
	orderedIn term
	provenAt  time.Time
}

// result returns the fencing result that the message's reply proves. The boolean is false if it proves nothing.
func (m jobMessage) result() (controller.FencingResult, bool) {
	proven, isProven := m.Claim.ProvedBy(*m.Reply)
	return controller.FencingResult{
		Target:        m.Job.Target,
		Action:        m.Goal,
		Proven:        proven,
		LastUnfencing: m.Reply.LastUnfencing,
		Cause:         m.Cause,
	}, isProven
}

// keepProof keeps a successful result until the CIB contains it or proofRetention has passed. Without the result, the
// next DC would fence the target a second time if the DC is lost, for example because the DC was the target.
func (c *Core) keepProof(now time.Time, m jobMessage, j *job) {
	r, isProven := m.result()
	if !isProven || !mayKeepProof(j) {
		return
	}
	if j.from != c.cfg.Self {
		c.out = append(c.out, Report{Event: r}) // this node may become the next DC
	}
	// The DC that gave the job gets the result in the reply.
	c.proofs = append(c.proofs, &proof{FencingResult: r, sentTo: j.orderedIn, orderedIn: j.orderedIn, provenAt: now})
	c.sendProofsToNewDC(now)
}

// sendProofsToNewDC sends each proof to the current DC, unless that DC already has it. It discards the proofs that have
// expired or are found in the CIB. A DC without the proof would fence the target again.
func (c *Core) sendProofsToNewDC(now time.Time) {
	current := c.currentTerm()
	var kept []*proof
	for _, p := range c.proofs {
		if now.Sub(p.provenAt) >= proofRetention {
			continue
		}
		if current != noTerm && current != p.sentTo {
			if c.isRecorded(p.FencingResult) {
				continue
			}
			p.sentTo = current
			c.send(Send{To: current.dc, Kind: kindResult}, p.FencingResult)
		}
		kept = append(kept, p)
	}
	c.proofs = kept
}

// isRecorded reports whether the CIB already contains a fencing result.
func (c *Core) isRecorded(r controller.FencingResult) bool {
	n := c.nodeByName(r.Target)
	if !isClusterNode(n) { // a remote node loses its incarnation when it is fenced
		return remotenode.Incarnation(c.cluster.Doc, r.Target) != r.Proven.TargetIncarnation
	}
	return controller.WasFenced(c.cluster.Doc, strconv.FormatUint(uint64(n.ID), 10), r.Proven.TargetIncarnation)
}

// markProofsUnsent records that sending proofs to a DC has failed. They are sent again at the next membership change.
func (c *Core) markProofsUnsent(dc uint32) {
	for _, p := range c.proofs {
		if p.sentTo.dc == dc {
			p.sentTo = noTerm
		}
	}
}

const (
	// formerJobPollInterval is how often a job that waits for a former DC's job is checked again.
	formerJobPollInterval = 100 * time.Millisecond
	// proofDeliveryTime is how long a new DC is given to record a proof and to cancel its own job for the target.
	proofDeliveryTime = time.Second
)

// awaitsFormerJob reports whether a job must not start because this node is fencing the same target for an earlier
// plan, or has just done so for a former DC. That result may make the job unnecessary, and the target may already be
// booting. A DC that has restarted or rejoined counts as another DC, because it has forgotten its jobs.
func (c *Core) awaitsFormerJob(now time.Time, j *job) bool {
	if !j.takesDown() {
		return false
	}
	return c.isRunningSameFencing(j) || c.hasFreshProofOfFormerDC(now, j)
}

// isRunningSameFencing reports whether another job is fencing the target of j with the same device. A job with another
// device is not waited for, so a hanging device does not delay the others. Neither is a job that cannot name the daemon
// that it ends, because its result is not sent to the next DC.
func (c *Core) isRunningSameFencing(j *job) bool {
	return slices.ContainsFunc(c.jobs, func(former *job) bool {
		isSame := former.Job.Target == j.Job.Target && former.Job.Device.ID == j.Job.Device.ID
		mayYieldProof := former.attempt.isAllowed && former.takesDown() && former.attempt.incarnation != 0
		return isSame && mayYieldProof
	})
}

// hasFreshProofOfFormerDC reports whether this node has fenced the target of j for another DC so recently that the
// current DC may not have reacted to the proof yet.
func (c *Core) hasFreshProofOfFormerDC(now time.Time, j *job) bool {
	return slices.ContainsFunc(c.proofs, func(p *proof) bool {
		isTargetFenced := p.Target == j.Job.Target && p.Action != fence.On
		isFresh := now.Sub(p.provenAt) < proofDeliveryTime
		return isTargetFenced && isFresh && p.orderedIn != j.orderedIn
	})
}

// outlastsViewChange reports whether a job keeps waiting for a former DC's job while a view forms. The view often forms
// because that job has rebooted the target. If the waiting job failed then, the DC would report a failure of a fencing
// that is about to succeed. The job is checked again when the view is open.
func (c *Core) outlastsViewChange(now time.Time, j *job) bool {
	return c.isViewForming() && !j.cancelled && c.awaitsFormerJob(now, j)
}
