package fencer

import (
	"slices"
	"time"

	"gpcs/internal/cib/cause"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// plan is the fencing of one target, as requested by this node's controller.
type plan struct {
	*fence.Plan
	seq   int // Seq of the controller.Fence
	req   fence.Request
	cause *cause.Cause
	// open holds the jobs that have no reply yet. sendJob adds one, and handleReply removes it. A job that the plan has
	// given up on stays, so that it is cancelled when the plan ends.
	open []sentJob
}

// sentJob is a job that has been sent and has no reply yet.
type sentJob struct {
	id     string
	runSeq int // fence.Run.Seq
	node   uint32
}

// Controller handles an effect of this node's controller: Fence, Spare, Lost, StopFencing or FenceAnswer. For a Fence,
// the caller must have set Request.Random.
func (c *Core) Controller(now time.Time, e controller.Effect) []Effect {
	switch e := e.(type) {
	case controller.Fence:
		c.beginPlan(now, e)
	case controller.Spare:
		c.spareTarget(now, e.Seq)
	case controller.Lost:
		for _, node := range e.Nodes {
			if p := c.planBySeq(e.Seq); p != nil { // an earlier loss may have ended the plan
				c.applyPlanEffects(now, p, p.Lost(now, node))
			}
		}
	case controller.StopFencing:
		for _, p := range slices.Clone(c.plans) {
			if e.Seq == controller.AllPlans || e.Seq == p.seq {
				c.endPlan(p)
			}
		}
	case controller.FenceAnswer:
		c.handleAnswer(now, e)
	}
	return c.advance(now)
}

// beginPlan adds what only the fencer knows to the controller's request, and starts a plan for it.
func (c *Core) beginPlan(now time.Time, e controller.Fence) {
	req := e.Request
	req.Members = c.members()
	req.Tests = c.Tests(now)
	req.Concurrent = c.allPlans
	req.LeaseMS = c.cluster.Tolerance.Milliseconds()
	req.Readings = c.lastReadingsOf(req.Target)
	target := c.nodeByName(req.Target)
	if s := c.suspects[target.ID]; s != nil && !target.Online {
		s.addEvidence(now, &req)
	}

	p := &plan{Plan: fence.NewPlan(e.Doc, req), seq: e.Seq, req: req, cause: e.Cause}
	c.plans = append(c.plans, p)
	if agents := p.AwaitMetadata(now); agents != nil {
		c.out = append(c.out, ReadMetadata{Seq: e.Seq, Agents: agents})
	}
	c.applyPlanEffects(now, p, p.Begin(now))
}

// spareTarget tells a plan that its target has rejoined. If the plan has to wait for a job whose agent may have
// started, the job is cancelled, so that the agent makes no further attempt.
func (c *Core) spareTarget(now time.Time, seq int) {
	p := c.planBySeq(seq)
	if p == nil {
		return
	}
	c.applyPlanEffects(now, p, p.Spare(now))
	if p.Abandoning() {
		c.cancelJobs(p)
	}
}

// MetadataRead handles the outcome of a ReadMetadata effect. See fence.Plan.HandleMetadata for automatic.
func (c *Core) MetadataRead(now time.Time, seq int, automatic map[string]bool) []Effect {
	if p := c.planBySeq(seq); p != nil {
		c.applyPlanEffects(now, p, p.HandleMetadata(now, automatic))
	}
	return c.advance(now)
}

// allPlans yields the plans in progress.
func (c *Core) allPlans(yield func(*fence.Plan) bool) {
	for _, p := range c.plans {
		if !yield(p.Plan) {
			return
		}
	}
}

// dropExecutor keeps a node that has just been fenced from running fence devices for any other plan. The node can stay
// in the view for up to one tolerance, and must not get a job in that time.
func (c *Core) dropExecutor(now time.Time, proven *plan) {
	target := c.nodeByName(proven.req.Target)
	if !target.Online || proven.req.Action == fence.On {
		return
	}
	for _, p := range slices.Clone(c.plans) {
		if p != proven {
			c.applyPlanEffects(now, p, p.Lost(now, target.ID))
		}
	}
}

func (c *Core) planBySeq(seq int) *plan {
	if i := slices.IndexFunc(c.plans, func(p *plan) bool { return p.seq == seq }); i >= 0 {
		return c.plans[i]
	}
	return nil
}

// Fencing reports whether this node is executing a plan for target, or for any target if target is "".
func (c *Core) Fencing(target string) bool {
	return slices.ContainsFunc(c.plans, func(p *plan) bool { return target == "" || p.req.Target == target })
}

// applyPlanEffects turns the effects of a plan into jobs and reports.
func (c *Core) applyPlanEffects(now time.Time, p *plan, effects []fence.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case fence.Run:
			c.sendJob(p, e)
		case fence.Proven:
			c.out = append(c.out, Report{p.seq, e})
			c.dropExecutor(now, p)
		case fence.Ended:
			c.endPlan(p)
			c.out = append(c.out, Report{p.seq, e})
		}
	}
}

// sendJob sends a job of p to its executor, or fails it if this node is not the DC of an open view. A member that has
// not yet learned of the new view would execute the job, although the target may have rejoined. A level that has
// begun is exempt, because it continues even if the target rejoins.
func (c *Core) sendJob(p *plan, run fence.Run) {
	m := jobMessage{
		ID:      c.newID(),
		Job:     run.Job,
		Goal:    p.req.Action,
		Claim:   run.Claim,
		Cause:   p.cause,
		Quorate: p.req.Quorate,
		Member:  p.req.Member,
	}
	p.open = append(p.open, sentJob{id: m.ID, runSeq: run.Seq, node: run.Node.ID})
	isDC := c.cluster.DC == c.cfg.Self
	if !isDC && !p.LevelBegun() {
		m.Reply = &fence.Reply{Stale: true, Reason: "the membership was changing, so the device was not run. " +
			"Check whether the node has rebooted before you try again"}
		c.send(Send{To: c.cfg.Self, Kind: kindReply}, m)
		return
	}
	c.send(Send{To: run.Node.ID, Kind: kindJob, job: m.ID}, m)
}

// endPlan removes a plan and cancels its jobs. Devices that are already running continue, and handleReply still reports
// their results. A job that is still delayed must not hit a target that the controller has given up fencing.
func (c *Core) endPlan(p *plan) {
	c.plans = slices.DeleteFunc(c.plans, func(o *plan) bool { return o == p })
	c.cancelJobs(p)
}

func (c *Core) cancelJobs(p *plan) {
	for _, s := range p.open {
		c.send(Send{To: s.node, Kind: kindCancel}, jobMessage{ID: s.id})
	}
}

// handleReply passes the outcome of a job to its plan. If the plan has ended, a success is reported to the controller
// as a FencingResult, because the target is off nevertheless. Without that report, the DC would fence the target again.
func (c *Core) handleReply(now time.Time, m jobMessage) {
	for _, p := range c.plans {
		if i := slices.IndexFunc(p.open, func(s sentJob) bool { return s.id == m.ID }); i >= 0 {
			runSeq := p.open[i].runSeq
			p.open = slices.Delete(p.open, i, i+1)
			c.applyPlanEffects(now, p, p.HandleReply(now, runSeq, *m.Reply))
			return
		}
	}
	if r, ok := m.result(); ok {
		c.out = append(c.out, Report{Event: r})
	}
}
