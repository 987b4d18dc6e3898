package fencer

import (
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// proofRetention is how long a node keeps the result of a job, in case the DC is lost before it has stored the
// result.
const proofRetention = time.Minute

// proof records a successful fencing operation that this node has executed.
type proof struct {
	controller.FencingResult
	// sentTo is the term of the last DC that was sent the result. It is cleared if sending fails.
	sentTo term
	// orderedIn is the term in which the job arrived.
	orderedIn term
	provenAt  time.Time
}

// result returns the fencing result that the message's reply proves. The boolean is false if it proves nothing.
func (m jobMessage) result() (controller.FencingResult, bool) {
	p, ok := m.Claim.ProvedBy(*m.Reply)
	return controller.FencingResult{Target: m.Job.Target, Action: m.Goal, Proven: p, LastUnfencing: m.Reply.LastUnfencing, Cause: m.Cause}, ok
}

// lostIncarnation returns the daemon that a job ends on an offline cluster node, or 0 if that is not certain. The daemon in the
// CIB has started before the attempt, so a power device ends it even if it rejoins. A target that rejoins can undo the effect of
// an SBD disk, a fabric device or a level of several devices. Only the DC that gave the job tracks that.
func (c *Core) lostIncarnation(j *job) uint64 {
	if !j.takesDown() || !j.Job.Device.MayControlPower() || len(j.Claim.Devices) != 1 {
		return 0
	}
	return controller.RecordedIncarnation(c.cluster.Doc, j.attemptTarget.ID)
}

// keepProof keeps a successful result until the CIB contains it or proofRetention has passed. Without the result, the
// next DC would fence the target a second time if the DC is lost, for example because the DC was the target.
func (c *Core) keepProof(now time.Time, m jobMessage, j *job) {
	r, ok := m.result()
	if !ok {
		return
	}
	if j.from != c.cfg.Self {
		c.out = append(c.out, Report{Event: r}) // this node may become the next DC
	}
	c.proofs = append(c.proofs, &proof{FencingResult: r, sentTo: j.dc, orderedIn: j.dc, provenAt: now})
	c.sendProofsToNewDC(now)
}

// sendProofsToNewDC sends each proof to the current DC, unless that DC already has it. It discards the proofs that have
// expired or are found in the CIB.
func (c *Core) sendProofsToNewDC(now time.Time) {
	c.proofs = slices.DeleteFunc(c.proofs, func(p *proof) bool {
		switch dc := c.currentTerm(); {
		case !now.Before(p.provenAt.Add(proofRetention)):
			return true
		case dc == term{} || dc == p.sentTo:
			return false
		case c.isRecorded(p.FencingResult):
			return true
		default:
			p.sentTo = dc
			c.send(Send{To: dc.node, Kind: kindResult}, p.FencingResult)
			return false
		}
	})
}

// isRecorded reports whether the CIB already contains a fencing result.
func (c *Core) isRecorded(r controller.FencingResult) bool {
	n := c.named(r.Target)
	if n.ID == 0 {
		return remotenode.Incarnation(c.cluster.Doc, r.Target) != r.Proven.TargetIncarnation
	}
	return controller.WasFenced(c.cluster.Doc, strconv.FormatUint(uint64(n.ID), 10), r.Proven.TargetIncarnation)
}

// markProofsUnsent records that sending proofs to a DC has failed. They are sent again at the next membership change.
func (c *Core) markProofsUnsent(dc uint32) {
	for _, p := range c.proofs {
		if p.sentTo.node == dc {
			p.sentTo = term{}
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
//
// Only a job that uses the same device is waited for, so a hanging device does not delay other devices. A job
// without a fencedIncarnation is not waited for, because its result is not sent to the next DC.
func (c *Core) awaitsFormerJob(now time.Time, j *job) bool {
	if !j.takesDown() {
		return false
	}
	running := slices.ContainsFunc(c.jobs, func(former *job) bool {
		return former.attempting && former.takesDown() && former.fencedIncarnation != 0 &&
			former.Job.Target == j.Job.Target && former.Job.Device.ID == j.Job.Device.ID
	})
	return running || slices.ContainsFunc(c.proofs, func(p *proof) bool {
		return p.orderedIn != j.dc && p.Target == j.Job.Target && p.Action != fence.On && now.Before(p.provenAt.Add(proofDeliveryTime))
	})
}

// outlastsViewChange reports whether a job keeps waiting for a former DC's job while a view forms. The view often forms
// because that job has rebooted the target. If the waiting job failed then, the DC would report a failure of a fencing
// that is about to succeed. The job is checked again when the view is open.
func (c *Core) outlastsViewChange(now time.Time, j *job) bool {
	return c.cluster.DC == 0 && !j.cancelled && c.awaitsFormerJob(now, j)
}
