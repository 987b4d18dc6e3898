package fence

import (
	"slices"
	"time"
)

// nextRun returns the next attempt to run device d. It returns false if all eligible members have failed with d. The
// attempt uses up the device's delay; see takeDelay.
func (p *Plan) nextRun(d Device) (Run, bool) {
	a := p.attempts()
	m, ok := p.executor(d)
	if !ok && len(a.slow) > 0 {
		a.retrySlowMembers()
		m, ok = p.executor(d)
	}
	if !ok {
		return Run{}, false
	}
	r := Run{Seq: p.current.Seq + 1, Node: m, Job: p.newJob(m, d)}
	p.chooseAction(&r)
	if d.isWatchdog() {
		r.TimeoutMS = p.req.WatchdogMS
		r.LeaseMS = p.req.LeaseMS
		r.AwaitsLease = p.req.LeaseEnd.IsZero()
	}
	if p.seenOff { // a node that is off cannot start a fence race
		r.Device = r.Device.withoutDelay()
	} else {
		r.DelayMS = p.takeDelay(r.Device)
	}
	r.OnlyIfNotCutOff = p.mayHaveLostRace(r)
	// A claim is for the success of an agent, and a watchdog job runs none.
	isLastOfLevel := p.device == len(p.levels[p.level])-1
	if p.isTakingDown() && isLastOfLevel && !d.isWatchdog() {
		r.Claim = p.claim(append(slices.Clone(p.done), d.ID), r)
	}
	return r, true
}

// retrySlowMembers lets the members try again that have exceeded hostCheckTimeout, with the job's full timeout.
func (a *attempts) retrySlowMembers() {
	for name := range a.slow {
		delete(a.failed, name)
	}
	clear(a.slow)
	a.fullTimeout = true
}

// newJob returns a job for the current device d on the member m, with the checks that m must make before it acts.
func (p *Plan) newJob(m Member, d Device) Job {
	j := Job{
		Device:          p.deviceOn(m, d),
		Action:          p.req.Action,
		Target:          p.req.Target,
		OnlyIfAutomatic: d.metadataUnknown,
		CheckOnly:       p.req.CheckOnly,
	}
	// A device that has switched the target off need not be asked whether it controls the target.
	j.NeedsHostCheck = j.Device.CanFence(p.req.Target) == Ask && !p.poweringOn
	if j.NeedsHostCheck && !p.attempts().fullTimeout && j.Device.hasDefaultHostCheckTimeout() {
		j.HostCheckTimeoutMS = hostCheckTimeout.Milliseconds()
	}
	// With an outdated key, the agent would report the status of the wrong key.
	j.OnlyIfOn = j.CheckOnly && j.Device.Unfences && !slices.Contains(p.req.OutdatedKeys, d.ID)
	return j
}

// chooseAction sets the action of r, with its timeout and retries.
//
// As in Pacemaker, the devices of a level with several devices are all switched off before any is switched on, with the
// settings for off and on. A single device is entitled to the settings for reboot, even if the reboot is split.
func (p *Plan) chooseAction(r *Run) {
	d := r.Device
	isSingle := len(p.levels[p.level]) == 1
	switch {
	case p.poweringOn:
		r.Action = On
		isSingle = len(p.done) <= 1 && len(p.req.SwitchOn) <= 1 // the level has lost the devices that stay off
	case r.Action != Reboot:
	case !isSingle: // a node with two power feeds would survive their reboots
		r.Action = Off
	case d.usesNativeReboot():
	case d.Unfences: // the agent's reboot would give the running node its access back
		r.Action = Off
	case r.Node.Name == p.req.Target: // a node that powers itself off cannot power itself on
	default: // the reboot is split, so that the recovery can begin as soon as the target is off
		r.Action = Off
		r.MayReboot = !d.staysOff() && !d.isWatchdog()
	}
	r.TimeoutMS = d.TimeoutMS(p.req.TimeoutMS, r.Action)
	r.Retries = d.Retries(r.Action)
	if isSingle && p.req.Action == Reboot {
		// Without settings for reboot, those for the step can only raise the defaults.
		r.TimeoutMS = d.TimeoutMS(max(r.TimeoutMS, p.req.TimeoutMS), Reboot)
		r.Retries = d.retriesOr(max(r.Retries, defaultRetries), Reboot)
	}
}

// hostCheckTimeout is how long a member may take to find out whether a device can fence the target before another
// member is tried. The check can hang on a member whose route to the device is blocked. If all members exceed this
// timeout, they are tried again with the job's full timeout.
const hostCheckTimeout = 5 * time.Second

// takeDelay returns the delay in ms for the next attempt with d, and marks that delay as used. Request.DelayMS applies
// once per plan. The device's own delay applies once per device, so that two partitions whose first devices fail do not
// fence each other simultaneously with their second devices.
func (p *Plan) takeDelay(d Device) (ms int64) {
	if !p.isTakingDown() {
		return 0
	}
	if !p.requestDelayUsed {
		ms = p.req.DelayMS
		p.requestDelayUsed = true
	}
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

// executorRank orders the members by how likely they are to reach a device. A greater rank is better.
type executorRank int

const (
	rankIneligible executorRank = iota
	rankTestFailed              // the member's last test of the device has failed
	rankUntested
	rankTestPassed
	rankWorking // the CIB shows the device as working on the member
)

// executor returns the member that should run d: the first of those with the best rank. It skips members that are
// banned or that have already failed with d in this plan.
func (p *Plan) executor(d Device) (Member, bool) {
	failed := p.attempts().failed
	if p.isUnfencing() && d.Unfences { // the target registers its own access
		return p.target, p.isTargetMember() && !failed[p.target.Name]
	}
	if d.isWatchdog() && len(p.req.Members) > 0 {
		// Only the DC knows when the target's lease ends, and it is the first member. If it is the target, another
		// member requests its reset, and the plan ends with the DC.
		return p.req.Members[0], !failed[p.req.Members[0].Name]
	}
	working := Working(p.doc, d.ID)
	var best Member
	bestRank := rankIneligible
	for _, m := range p.req.Members {
		if failed[m.Name] || d.Banned[m.Name] {
			continue
		}
		if rank := p.rankOf(m, d, working); rank > bestRank {
			best, bestRank = m, rank
		}
	}
	return best, bestRank != rankIneligible
}

// rankOf returns the rank of a member for d. working is the result of Working. A failed test takes precedence over it.
func (p *Plan) rankOf(m Member, d Device, working []string) executorRank {
	d = p.deviceOn(m, d)
	if d.CanFence(p.req.Target) == No {
		return rankIneligible
	}
	rank := rankUntested
	if slices.Contains(working, m.Name) {
		rank = rankWorking
	}
	config := ConfigOf(d)
	for _, t := range p.req.Tests {
		if t.Device != d.ID || t.Node != m.Name || t.Config != config {
			continue
		}
		if t.Error != "" {
			rank = rankTestFailed
		} else {
			rank = max(rank, rankTestPassed)
		}
	}
	return rank
}

// deviceOn returns a device of the plan with the parameters that it has on a member.
// The watchdog has no parameters, and must not be confused with a configured device of the same ID.
func (p *Plan) deviceOn(m Member, d Device) Device {
	if d.isWatchdog() {
		return d
	}
	return p.devices.From(m.Name, d)
}
