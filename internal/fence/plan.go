package fence

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
)

// Plan is the state machine that fences one node. It tries the levels in order until all devices of one level have
// succeeded, with at most one fencing job outstanding. A Plan is not safe for concurrent use.
//
// plan_levels.go selects the levels, and plan_order.go walks through them. choose.go creates the job for a device, and
// dispatch.go sends it. plan_proof.go completes a level, and plan_spare.go handles a target that rejoins.
type Plan struct {
	// req is the request, except that Members holds only the members that may still run a device.
	req Request
	// target is the Member entry of the node to be fenced. It is zero if that node was not a member when the plan was
	// created.
	target  Member
	doc     *cib.Document
	devices *Devices

	// levels are the alternative ways to fence the target. The current device is levels[level][device]. A level is
	// complete when device equals its length.
	levels [][]Device
	level  int
	device int
	// hasTopology is true if the levels are configured. Otherwise each device is a level.
	hasTopology bool
	// awaitedAgents are the agents whose metadata an unfencing waits for. HandleMetadata clears the field.
	awaitedAgents []string

	// tries records the failures with each device. exhausted lists the levels in which all members have failed with one
	// device.
	tries     map[slot]*attempts
	exhausted []int
	// levelFailed is true if the last job failed after its agent may have run. The next reply and leaveLevel clear it.
	levelFailed bool
	// wasLastJobStale is true if the last job was rejected as outdated; see Reply.Stale.
	wasLastJobStale bool
	// seenOff is true if all devices of the current level reported that the target is off. The level then runs without
	// waiting for Request.NotBefore and without delays. useSeenOff sets it, and leaveLevel clears it.
	seenOff bool

	// requestDelayUsed is true once Request.DelayMS has been added to a job.
	requestDelayUsed bool
	// delayedDevices lists the IDs of the devices whose delay was applied. Retries with them are not delayed.
	delayedDevices []string

	phase phase
	// current is the latest job, held or sent. Its Seq is the highest so far, and replies with another Seq are ignored.
	current Run
	// jobsSent is the number of jobs that have been sent.
	jobsSent int
	// dueAt is the time at which the delay of a held job ends.
	dueAt time.Time
	// actsAt is the time at which the executor's delay for the sent job ends and the device can act.
	actsAt time.Time
	// deadline is the time at which the plan needs the next Tick.
	deadline time.Time

	// done lists the IDs of the devices of the current level that have succeeded. It does not change once poweringOn is
	// set.
	done []string
	// verified is true as long as every successful reply in the current level was confirmed by a status action.
	verified bool
	// hasActed is true once a job has succeeded without Reply.Unchanged.
	hasActed bool
	// isUnprepared is true once a job has replied IsUnprepared.
	isUnprepared bool
	// targetIncarnation is Reply.TargetIncarnation of the last successful reply.
	targetIncarnation uint64
	// staysOff is true for the IDs of the devices that must not power the target on again.
	staysOff map[string]bool
	// poweringOn is true once the target of a reboot is proven to be off and only has to be powered on. It is never
	// cleared.
	poweringOn bool

	// hasTargetRejoined is set by Spare if the target rejoined too late to end the plan at once. If no device of the
	// level has succeeded, the plan ends when the current job fails.
	hasTargetRejoined bool
	// repeatLevel is set by Spare if the target rejoined after some devices of the level had succeeded. Someone may
	// have undone their effect, so completeLevel clears the flag and runs the whole level again.
	repeatLevel bool

	// failures and cause become the fields of Ended.
	failures []string
	cause    Cause
	// ended is true once the plan has returned Ended. It then ignores all events.
	ended bool
}

// NewPlan returns a plan for req, based on the given CIB. Call Begin to start it.
func NewPlan(doc *cib.Document, req Request) *Plan {
	p := &Plan{
		req:      req,
		doc:      doc,
		devices:  devicesFor(doc, req),
		tries:    map[slot]*attempts{},
		staysOff: map[string]bool{},
		verified: true,
		cause:    NoDevice,
	}
	p.chooseExecutors()
	p.chooseLevels()
	return p
}

// chooseExecutors sets p.target, and limits p.req.Members to the members that may run devices. The target is not one of
// them, because a node that has to be fenced cannot be relied on.
func (p *Plan) chooseExecutors() {
	isTarget := func(m Member) bool { return m.Name == p.req.Target }
	if at := slices.IndexFunc(p.req.Members, isTarget); at >= 0 {
		p.target = p.req.Members[at]
	}
	others := slices.DeleteFunc(slices.Clone(p.req.Members), isTarget)
	switch {
	case !p.isTargetMember():
		p.req.Members = others
	case len(others) == 0:
		// The last member fences itself if its resources must stop, for example after losing a ticket.
		p.req.Members = []Member{p.target}
	case p.isUnfencing() && len(p.req.SwitchOn) == 0:
		// Some agents can unfence only the node that runs them.
		p.req.Members = slices.Insert(others, 0, p.target)
	default:
		p.req.Members = others
	}
}

// isTargetMember reports whether the target was a member when the plan was created.
func (p *Plan) isTargetMember() bool { return p.target != Member{} }

// isUnfencing reports whether the request is to switch the target on. It is false for the "on" of a reboot.
func (p *Plan) isUnfencing() bool { return p.req.Action == On }

// isTakingDown reports whether the plan's next jobs power off, cut off or reboot the target.
func (p *Plan) isTakingDown() bool { return !p.isUnfencing() && !p.poweringOn }

// currentDevice returns the device whose turn it is. The current level must not be complete.
func (p *Plan) currentDevice() Device { return p.levels[p.level][p.device] }

// Begin starts the plan and returns its first effects.
func (p *Plan) Begin(now time.Time) []Effect {
	if len(p.levels) == 0 {
		p.failures = append(p.failures, p.explainNoLevel())
		return p.fail()
	}
	p.postponeRefutedLevels()
	p.useSeenOff()
	return p.next(now)
}

// HandleReply handles the reply to the Run with the given Seq. It ignores replies to earlier jobs.
func (p *Plan) HandleReply(now time.Time, seq int, r Reply) []Effect {
	isCurrent := p.phase != awaitingStart && seq == p.current.Seq
	if p.ended || !isCurrent {
		return nil
	}
	if r.RanReboot {
		p.current.Action = Reboot
	}
	p.wasLastJobStale = r.Stale
	p.levelFailed = false
	switch {
	case r.Unfit && p.currentDevice().addedToLevel:
		// The device was added in case it controls the target. It does not, so the level does not need it.
	case r.OK:
		p.recordSuccess(r)
	default:
		return p.handleFailure(now, r)
	}
	p.device++
	return p.next(now)
}

// recordSuccess collects what the proof needs from the successful reply to the current job.
func (p *Plan) recordSuccess(r Reply) {
	p.targetIncarnation = r.TargetIncarnation
	p.verified = p.verified && r.Verified
	p.hasActed = p.hasActed || !r.Unchanged
	p.isUnprepared = p.isUnprepared || r.IsUnprepared
	if !p.poweringOn {
		d := p.current.Device
		p.done = append(p.done, d.ID)
		p.staysOff[d.ID] = r.StaysOff || d.staysOff()
	}
}

// handleFailure continues the plan after the current job has failed, unless another attempt would be useless or
// harmful.
func (p *Plan) handleFailure(now time.Time, r Reply) []Effect {
	run := p.current
	p.failures = append(p.failures, fmt.Sprintf("%s of %s with device %s on %s: %s",
		run.Action, run.Target, run.Device.ID, run.Node.Name, r.Reason))
	switch {
	case r.Aborted: // the target was lost a second time, and that loss needs a plan of its own
		return p.end(Ended{Spared: true, Aborted: true, Failures: p.failures})
	case r.CutOff: // the target must stop its resources before any device unfences it
		return p.end(Ended{CutOff: true, Failures: p.failures})
	case r.LostRace: // another device would take down the only node that has its storage
		return p.end(Ended{Failures: p.failures})
	case r.Unfit, r.Unavailable: // the device did not run, so the cause stays as it is
	case r.TimedOut:
		p.cause = TimedOut
	default:
		p.cause = ""
	}
	p.recordFailure(run.Node.Name, r)
	if p.Abandoning() {
		return p.end(p.sparedResult())
	}
	return p.next(now)
}

// Lost notifies the plan that a member has left, or has restarted and forgotten its jobs. If that member had the
// current job, the plan tries another member. It does not wait for a reply that cannot come.
func (p *Plan) Lost(now time.Time, node uint32) []Effect {
	p.req.Members = slices.DeleteFunc(p.req.Members, func(m Member) bool { return m.ID == node })
	if p.ended || p.current.Node.ID != node {
		return nil
	}
	reply := Reply{NotRun: true, Reason: "the member that was to run the device left, rejoined or was fenced"}
	return p.HandleReply(now, p.current.Seq, reply)
}

// Deadline returns the time at which the plan needs a Tick.
func (p *Plan) Deadline() time.Time { return p.deadline }

// Tick advances the plan to now. It sends a job that has become due, or fails one that has timed out.
func (p *Plan) Tick(now time.Time) []Effect {
	switch {
	case p.ended:
		return nil
	case p.phase == holdingJob: // a conflict can end before the deadline
		return p.dispatch(now)
	case now.Before(p.deadline):
		return nil
	case p.awaitedAgents != nil: // the DC has not read the metadata in time, so the executors decide
		return p.HandleMetadata(now, nil)
	case p.phase == awaitingStart:
		return p.next(now)
	}
	return p.HandleReply(now, p.current.Seq, Reply{Reason: "timed out waiting for the member's reply", TimedOut: true})
}

// succeed ends the plan after its proof, or after the "on" of a reboot, even if that has failed.
func (p *Plan) succeed() []Effect {
	return p.end(Ended{OK: true, Failures: p.failures, Unfinished: p.isRebootUnfinished()})
}

// fail ends the plan because nothing is left to try.
func (p *Plan) fail() []Effect {
	if len(p.failures) == 0 {
		p.failures = []string{"no other member of the cluster may run a fence device for " + p.req.Target}
	}
	return p.end(Ended{Failures: p.failures, Unfinished: p.isRebootUnfinished(), Cause: p.cause})
}

// isRebootUnfinished reports whether the target stays off only because the membership was changing. The controller then
// repeats the "on".
func (p *Plan) isRebootUnfinished() bool { return p.poweringOn && p.wasLastJobStale }

func (p *Plan) end(result Ended) []Effect {
	p.ended = true
	return []Effect{result}
}
