package fence

import (
	"fmt"
	"slices"
	"time"
)

// A plan tries the levels in their order, each on one member. Only then does it repeat them on the other members, again
// in their order. A level that cannot succeed therefore costs one timeout before the next level, and not one per
// member.

// slot identifies one device of one level, by their indices.
type slot struct{ level, device int }

// attempts records how the members have failed with the device of a slot.
type attempts struct {
	// failed holds the names of the members that have failed. slow is the subset whose host check exceeded
	// hostCheckTimeout. When no other member is left, retrySlowMembers makes the slow members eligible again and sets
	// fullTimeout, which lifts that limit.
	failed, slow map[string]bool
	fullTimeout  bool
	// deviceFailed is true if a job has failed for another reason than unreadable metadata.
	deviceFailed bool
	// ran is true once a member has run the agent's action, or may have.
	ran bool
}

// attempts returns the record of the current device.
func (p *Plan) attempts() *attempts {
	at := slot{p.level, p.device}
	if p.tries[at] == nil {
		p.tries[at] = &attempts{failed: map[string]bool{}, slow: map[string]bool{}}
	}
	return p.tries[at]
}

// recordFailure records that a member has failed with the current device.
func (p *Plan) recordFailure(member string, r Reply) {
	a := p.attempts()
	a.failed[member] = true
	if !r.NoMetadata {
		a.deviceFailed = true
	}
	if r.Slow && !a.fullTimeout {
		a.slow[member] = true
	}
	// An unfit device is unfit on every member. A repeated watchdog job would reset a target that has returned.
	if r.Unfit || r.TargetReturned {
		for _, m := range p.req.Members {
			a.failed[m.Name] = true
		}
	}
	p.levelFailed = r.mayHaveRunAgent()
	a.ran = a.ran || p.levelFailed
}

// next issues the job for the next device, moves on to the next level, or ends the plan.
func (p *Plan) next(now time.Time) []Effect {
	for p.level < len(p.levels) {
		if !p.seenOff && now.Before(p.req.NotBefore) {
			p.waitUntil(p.req.NotBefore)
			return nil
		}
		if p.device == len(p.levels[p.level]) {
			return p.completeLevel(now)
		}
		d := p.currentDevice()
		if p.startsAfterLease(d) && now.Before(p.req.LeaseEnd) {
			p.waitUntil(p.req.LeaseEnd)
			return nil
		}
		if p.leavesLevelBeforeRetry() {
			p.leaveLevel(now)
			continue
		}
		if p.hasOutdatedKey(d) {
			p.failures = append(p.failures, fmt.Sprintf(outdatedKeyFailure, d.ID, p.req.Target))
		} else if run, ok := p.nextRun(d); ok {
			return p.hold(now, run)
		}
		// No member is left that could run d.
		switch {
		case p.maySkipDevice():
			p.device++
		case p.wasLevelOnlyRefused():
			return p.fail()
		default:
			p.exhausted = append(p.exhausted, p.level)
			p.leaveLevel(now)
		}
	}
	return p.fail()
}

// waitUntil makes the plan continue at the given time, without a current job.
func (p *Plan) waitUntil(at time.Time) {
	p.phase = awaitingStart
	p.deadline = at
}

// leavesLevelBeforeRetry reports whether the current level has just failed, and another member must not repeat it yet.
// A broken device would otherwise cost one timeout for each member before the next level is tried.
func (p *Plan) leavesLevelBeforeRetry() bool {
	if !p.levelFailed || !p.isTakingDown() { // to switch a node on, all members try each device
		return false
	}
	if p.seenOff { // the report may have been wrong, so only one attempt skips the tolerance and the delays
		return true
	}
	return p.nextLevel() != p.level
}

// hasOutdatedKey reports whether d would remove a SCSI key that the target has not registered. The agent would succeed,
// but would cut off another node, or none.
func (p *Plan) hasOutdatedKey(d Device) bool {
	return !p.isUnfencing() && slices.Contains(p.req.OutdatedKeys, d.ID)
}

const outdatedKeyFailure = "device %s cannot cut off %s, because that node may have registered another key. " +
	"Its position in the node list, its entry in pcmk_host_map or the device's key parameters have changed"

// maySkipDevice reports whether the level continues although no member has succeeded with the current device.
func (p *Plan) maySkipDevice() bool {
	if p.poweringOn { // the target stays off unless another device can power it on
		return true
	}
	// An unfencing skips a device whose metadata no member can read, as in Pacemaker. Otherwise an unrelated broken
	// agent would block all resources.
	return p.currentDevice().metadataUnknown && !p.attempts().deviceFailed
}

// wasLevelOnlyRefused reports whether no agent of the current level has run, and the last job was rejected because the
// membership is changing. The plan then fails. Skipping the level would use a device that the administrator meant only
// as a fallback.
func (p *Plan) wasLevelOnlyRefused() bool {
	return p.wasLastJobStale && !p.attempts().ran && len(p.done) == 0
}

// nextLevel returns the level that follows the current one and that some member has yet to try. That may be the current
// level. It returns the number of levels if there is none.
func (p *Plan) nextLevel() int {
	for i := range p.levels {
		if level := (p.level + 1 + i) % len(p.levels); !slices.Contains(p.exhausted, level) {
			return level
		}
	}
	return len(p.levels)
}

// leaveLevel moves on after the current level has failed. If the level ran before the end of the target's tolerance,
// the attempt does not count, and the plan starts over when the tolerance has ended.
func (p *Plan) leaveLevel(now time.Time) {
	if ranEarly := p.seenOff && now.Before(p.req.NotBefore); ranEarly {
		p.level = 0
		p.exhausted = nil
		clear(p.tries)
	} else {
		p.level = p.nextLevel()
	}
	p.seenOff = false
	p.levelFailed = false
	p.rewindLevel()
}

// rewindLevel forgets the successes of the level, so that it starts with its first device.
func (p *Plan) rewindLevel() {
	p.device = 0
	p.done = nil
	p.verified = true
}
