package fence

import (
	"slices"
	"time"
)

// Values of Record.Proof. They are stored in the ledger.
const (
	offVerified = "off verified by status"
	offReported = "off reported by the agent"
	onReported  = "on reported by the agent"
)

// completeLevel is called when all devices of the current level have succeeded. It emits the proof and, for a reboot,
// starts to power the target on.
func (p *Plan) completeLevel(now time.Time) []Effect {
	if p.poweringOn { // the proof was emitted before
		return p.succeed()
	}
	if p.repeatLevel { // the target is only proven off if all devices succeed after it rejoined
		p.repeatLevel = false
		p.rewindLevel()
		clear(p.tries)
		return p.next(now)
	}
	if !p.mayProve() {
		return p.failAfterViolation()
	}
	proven := p.claim(p.done, p.current)
	proven.TargetIncarnation = p.targetIncarnation
	proven.IsUnprepared = p.isUnprepared
	// A job that has failed may have acted.
	proven.Unchanged = !p.hasActed && len(p.done) > 0 && len(p.failures) == 0
	if len(proven.SwitchOn) == 0 {
		return append([]Effect{proven}, p.succeed()...)
	}
	p.beginPowerOn(proven.SwitchOn)
	return append([]Effect{proven}, p.next(now)...)
}

// beginPowerOn reduces the current level to the given devices, and starts it over with the action "on".
func (p *Plan) beginPowerOn(ids []string) {
	staysOff := func(d Device) bool { return !slices.Contains(ids, d.ID) }
	p.levels[p.level] = slices.DeleteFunc(slices.Clone(p.levels[p.level]), staysOff)
	p.poweringOn = true
	p.device = 0
	clear(p.tries)
}

// claim returns the Proven effect to report if all the given devices succeed. last is the job for the last device. A
// reboot lists the devices that have to switch the target on, so that another DC can complete it.
func (p *Plan) claim(done []string, last Run) Proven {
	c := Proven{Devices: done, Delegate: last.Node.Name, Rebooted: last.Action == Reboot}
	byWatchdog := slices.Contains(done, watchdogDevice)
	switch {
	case byWatchdog:
		c.Proof = WatchdogProof
	case p.isUnfencing():
		c.Proof = onReported
	case p.verified:
		c.Proof = offVerified
	default:
		c.Proof = offReported
	}
	bootsByItself := c.Rebooted || byWatchdog
	if p.req.Action == Reboot && !bootsByItself {
		c.SwitchOn = slices.DeleteFunc(slices.Clone(done), func(id string) bool {
			// p.staysOff lacks the last device until its job has succeeded.
			return p.staysOff[id] || (id == last.Device.ID && last.Device.staysOff())
		})
	}
	return c
}
