package fence

import (
	"slices"
	"time"
)

// nextRun returns the next attempt to run device d. It returns false if all eligible members have failed with d.
func (p *Plan) nextRun(d Device) (Run, bool) {
	a := p.attempts()
	m, ok := p.executor(d)
	if !ok && len(a.slow) > 0 { // no member answered within hostCheckTimeout: retry the slow ones with the full timeout
		for name := range a.slow {
			delete(a.failed, name)
		}
		clear(a.slow)
		a.fullTimeout = true
		m, ok = p.executor(d)
	}
	if !ok {
		return Run{}, false
	}
	onlyIfAutomatic := d.metadataUnknown
	d = p.deviceOn(m, d)
	p.seq++
	r := Run{Seq: p.seq, Node: m, Job: Job{Device: d, Action: p.req.Action, Target: p.req.Target,
		NeedsHostCheck: d.CanFence(p.req.Target) == Ask && !p.poweringOn}}
	r.OnlyIfAutomatic, r.CheckOnly = onlyIfAutomatic, p.req.CheckOnly
	// With an outdated key, the agent would report the status of the wrong key.
	r.OnlyIfOn = r.CheckOnly && d.Unfences && !slices.Contains(p.req.OutdatedKeys, d.ID)
	p.chooseAction(&r)
	if r.NeedsHostCheck && !a.fullTimeout && d.hasDefaultHostCheckTimeout() {
		r.HostCheckTimeoutMS = hostCheckTimeout.Milliseconds()
	}
	if d.Agent == WatchdogAgent {
		r.TimeoutMS, r.LeaseMS = p.req.WatchdogMS, p.req.LeaseMS
		r.AwaitsLease = p.req.LeaseEnd.IsZero()
	}
	if p.seenOff { // skip the delay: a node that is off cannot start a fence race
		r.Device = d.withoutDelay()
	} else {
		r.DelayMS = p.delay(d)
	}
	if !p.poweringOn && r.Action != On && d.Agent != WatchdogAgent && p.device == len(p.levels[p.level])-1 {
		r.Claim = p.claim(append(slices.Clone(p.done), d.ID), r)
	}
	return r, true
}

// chooseAction sets the action of r, with its timeout and retries.
//
// As in Pacemaker, the devices of a level with several devices are all switched off before any is switched on, with the
// settings for off and on. A single device is entitled to the settings for reboot, even if the reboot is split.
func (p *Plan) chooseAction(r *Run) {
	d, single := r.Device, len(p.levels[p.level]) == 1
	switch {
	case p.poweringOn:
		r.Action, single = On, len(p.done) <= 1 && len(p.req.SwitchOn) <= 1
	case r.Action != Reboot:
	case !single, d.Unfences && !d.usesNativeReboot(): // the agent's reboot would give the running node its access back
		r.Action = Off
	case !d.usesNativeReboot() && r.Node.Name != p.req.Target: // a node that powers itself off cannot power itself on
		r.Action, r.MayReboot = Off, !d.staysOff() && d.Agent != WatchdogAgent
	}
	r.TimeoutMS, r.Retries = d.TimeoutMS(p.req.TimeoutMS, r.Action), d.Retries(r.Action)
	if single && p.req.Action == Reboot { // without settings for reboot, those for the step can only raise the defaults
		r.TimeoutMS = d.TimeoutMS(max(r.TimeoutMS, p.req.TimeoutMS), Reboot)
		r.Retries = d.retriesOr(max(r.Retries, defaultRetries), Reboot)
	}
}

// hostCheckTimeout is how long a member may take to find out whether a device can fence the target before another
// member is tried. The check can hang on a member whose route to the device is blocked. If all members exceed this
// timeout, they are tried again with the job's full timeout.
const hostCheckTimeout = 5 * time.Second

// delay returns the delay in ms for the next attempt with d, and marks that delay as used. Request.DelayMS applies once
// per plan. The device's own delay applies once per device, so that two partitions whose first devices fail do not
// fence each other simultaneously with their second devices.
func (p *Plan) delay(d Device) int64 {
	if p.req.Action == On || p.poweringOn {
		return 0
	}
	ms := int64(0)
	if !p.requestDelayUsed {
		ms = p.req.DelayMS
	}
	p.requestDelayUsed = true
	if !slices.Contains(p.delayedDevices, d.ID) && !p.req.NoDelay {
		ms += d.DelayMS(p.req.Target, p.req.Random)
		p.delayedDevices = append(p.delayedDevices, d.ID)
	}
	return ms
}

// canFence reports whether d might be able to fence the target from at least one member. The parameters of d can differ
// between members.
func (p *Plan) canFence(d Device) bool {
	return slices.ContainsFunc(append([]Member{p.target}, p.req.Members...), func(m Member) bool {
		return p.devices.From(m.Name, d).CanFence(p.req.Target) != No
	})
}

// executor returns the member that should run d. The first choice is a member on which the CIB shows the device
// working. Next come members whose last device test succeeded, then untested members, then those whose test failed. It
// skips members that are banned or that have already failed with d in this plan.
func (p *Plan) executor(d Device) (Member, bool) {
	failed := p.attempts().failed
	if p.req.Action == On && d.Unfences {
		return p.target, p.target != Member{} && !failed[p.target.Name]
	}
	working := Working(p.doc, d.ID)
	best, bestScore := Member{}, 0
	for _, m := range p.req.Members {
		if failed[m.Name] || d.Banned[m.Name] {
			continue
		}
		onMember := p.deviceOn(m, d)
		if onMember.CanFence(p.req.Target) == No {
			continue
		}
		score, config := 2, ConfigOf(onMember)
		if slices.Contains(working, m.Name) {
			score = 4
		}
		for _, t := range p.req.Tests {
			switch {
			case t.Device != d.ID || t.Node != m.Name || t.Config != config:
			case t.Error != "":
				score = 1
			default:
				score = max(score, 3)
			}
		}
		if score > bestScore {
			best, bestScore = m, score
		}
	}
	return best, bestScore > 0
}

// deviceOn returns a device of the plan with the parameters that it has on a member.
// The watchdog has no parameters, and must not be confused with a configured device of the same ID.
func (p *Plan) deviceOn(m Member, d Device) Device {
	if d.Agent == WatchdogAgent {
		return d
	}
	return p.devices.From(m.Name, d)
}
