package fence

import (
	"fmt"
	"slices"
	"time"
)

// A plan tries the levels in their order, each on one member. Only then does it repeat them on the other members, again
// in their order. A level that cannot succeed therefore costs one timeout before the next level, and not one per member.

// slot identifies one device of one level, by their indices.
type slot struct{ level, device int }

// attempts records how the members have failed with the device of a slot.
type attempts struct {
	// failed holds the names of the members that have failed. slow is the subset whose host check exceeded
	// hostCheckTimeout. When no other member is left, nextRun makes the slow members eligible again and sets fullTimeout,
	// which lifts that limit.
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

// noteFailure records that a member has failed with the current device.
func (p *Plan) noteFailure(member string, r Reply) {
	a := p.attempts()
	a.failed[member], a.deviceFailed = true, a.deviceFailed || !r.NoMetadata
	if r.Slow && !a.fullTimeout {
		a.slow[member] = true
	}
	if r.Unfit || r.TargetReturned { // no other member may try
		for _, m := range p.req.Members {
			a.failed[m.Name] = true
		}
	}
	p.levelFailed = !r.NotRun && !r.Unavailable && !r.Stale && !r.Slow && !r.NoMetadata
	a.ran = a.ran || p.levelFailed
}

// next issues the job for the next device, moves on to the next level, or ends the plan.
func (p *Plan) next(now time.Time) []Effect {
	for p.level < len(p.levels) {
		if !p.seenOff && now.Before(p.req.NotBefore) {
			p.phase, p.deadline = awaitingSilence, p.req.NotBefore
			return nil
		}
		level := p.levels[p.level]
		if p.device == len(level) {
			return p.completeLevel(now)
		}
		if p.startsAfterLease(level[p.device]) && now.Before(p.req.LeaseEnd) {
			p.phase, p.deadline = awaitingSilence, p.req.LeaseEnd
			return nil
		}
		if p.levelFailed && p.req.Action != On && !p.poweringOn && (p.seenOff || p.nextLevel() != p.level) {
			p.leaveLevel(now)
			continue
		}
		if d := level[p.device]; p.req.Action != On && slices.Contains(p.req.OutdatedKeys, d.ID) { // it would cut off another node, or none
			p.failures = append(p.failures, fmt.Sprintf("device %s cannot cut off %s, because that node may have registered another key. "+
				"Its position in the node list, its entry in pcmk_host_map or the device's key parameters have changed", d.ID, p.req.Target))
		} else if run, ok := p.nextRun(d); ok {
			return p.hold(now, run)
		}
		switch a := p.attempts(); {
		case p.poweringOn || level[p.device].metadataUnknown && !a.deviceFailed:
			// After a reboot, the target stays off unless another device can power it on. An unfencing skips a device whose
			// metadata no member can read, as in Pacemaker. Otherwise an unrelated broken agent would block all resources.
			p.device++
		case p.stale && !a.ran && len(p.done) == 0: // a changing membership must not make the plan skip a level
			return p.end(false)
		default:
			p.exhausted = append(p.exhausted, p.level)
			p.leaveLevel(now)
		}
	}
	return p.end(false)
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
	if p.level = p.nextLevel(); p.seenOff && now.Before(p.req.NotBefore) {
		p.level, p.exhausted = 0, nil
		clear(p.tries)
	}
	p.device, p.done, p.verified, p.seenOff, p.levelFailed = 0, nil, true, false, false
}
