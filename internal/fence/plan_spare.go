package fence

import "time"

// cancelMargin is the time allowed for a cancellation to reach a member before the job's delay expires.
const cancelMargin = 250 * time.Millisecond

// Spare notifies the plan that its target has rejoined. If no device can be acting, the plan ends, and the caller
// decides again whether to fence the target. Otherwise the plan waits for the current job. If that job fails and no
// device has succeeded, the plan ends without a retry: if only the reply was lost, a retry would fence the target
// twice.
func (p *Plan) Spare(now time.Time) []Effect {
	if p.ended || p.current.Action == On { // switching a running node on does no harm
		return nil
	}
	isIdle := p.phase != awaitingReply && len(p.done) == 0
	isFirstJobStillDelayed := p.jobsSent == 1 && now.Before(p.actsAt.Add(-cancelMargin))
	if isIdle || isFirstJobStillDelayed {
		result := p.sparedResult()
		result.Untouched = p.jobsSent == 0 || isFirstJobStillDelayed
		return p.end(result)
	}
	p.hasTargetRejoined = true
	p.repeatLevel = len(p.done) > 0
	return nil
}

// Abandoning reports whether the target has rejoined and the plan is only waiting for the reply to its current job.
// The caller should cancel that job. If the device has not acted yet, for example during the delay parameter of a
// built-in agent, it then does not act at all.
func (p *Plan) Abandoning() bool {
	hasSucceededInPart := p.poweringOn || len(p.done) > 0
	return p.hasTargetRejoined && !p.ended && !hasSucceededInPart
}

// LevelBegun reports whether a device of the current level has succeeded, and the level is not complete yet.
func (p *Plan) LevelBegun() bool { return len(p.done) > 0 && !p.poweringOn }

// sparedResult returns the result of a plan that ends without a proof because its target has rejoined.
func (p *Plan) sparedResult() Ended {
	return Ended{Spared: true, Failures: []string{p.req.Target + " came back before it was fenced, and is spared"}}
}
