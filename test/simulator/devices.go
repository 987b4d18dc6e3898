package simulator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/fence"
)

// fenceState holds the simulated fence devices and the bookkeeping for the fencing invariants.
type fenceState struct {
	w             *world
	hosts         []string // names of the machines that the devices can control
	devices       []*device
	dropReplies   bool      // if true, responses to fencing jobs are dropped
	runningAgents int       // number of running fence agents
	sbd           *sbdSetup // if not nil, SBD replaces the power devices
	scenario

	unattended bool // if true, only the cluster powers machines on

	// networkFaultUntil is when the current network faults end. Until then, a node may be fenced repeatedly.
	networkFaultUntil time.Duration
	// degradedUntil is when the devices will have recovered from their faults. Until then, a two-node cluster is not
	// guaranteed a survivor.
	degradedUntil time.Duration
	// lastFault is when the most recent fault occurred.
	lastFault         time.Duration
	owners            map[string]ownership
	requestedAt       map[string]time.Duration // when the administrator last requested fencing, by target
	verifiedOff       map[string]verifiedOff   // the last verified power-off, by target
	targetIncarnation map[*host]uint64         // incarnation of each target when a device was last ordered to fence it
	executedBy        map[*host]*host          // the node that ran the device for that order
	targetWasMember   map[*host]bool           // true if the target was in that node's view, or was connected
	orderedInMinority map[*host]bool           // true if that node was inquorate while another partition had quorum
	dcAtOrder         map[*host]*daemon        // the quorate DC at the time of that order, or nil
	departed          map[*host]departedFile
}

// device is a fence device. It controls either the BMCs of machines or one of their two power feeds.
type device struct {
	id              string
	feed            int // index of the power feed, or bmcFeed
	refuses         bool
	lies            bool // reports success without powering off
	slow            time.Duration
	unreachableFrom map[*host]bool
}

func (f *fenceState) device(id string) *device {
	for _, d := range f.devices {
		if d.id == id {
			return d
		}
	}
	panic("no device " + id)
}

// reachable reports whether an agent on the node from can use the device for target. A BMC is reachable only while its
// machine has supply power.
func (d *device) reachable(from, target *host) bool {
	return !d.unreachableFrom[from] && !d.refuses && (d.feed >= 0 || target.hasSupply())
}

func (d *device) isOn(target *host) bool {
	if d.feed >= 0 {
		return target.feeds[d.feed]
	}
	return target.chassis && target.hasSupply()
}

// bmcFeed is the value of device.feed for a BMC.
const bmcFeed = -1

func (f *fenceState) setPower(d *device, target *host, on bool) {
	was := target.power
	if d.feed >= 0 {
		target.feeds[d.feed] = on
	} else {
		target.chassis = on
	}
	f.w.logf("%s: %s on=%v", d.id, target.name, on)
	switch {
	case was && !target.shouldRun():
		f.checkSwitchOff(target)
		target.applyPower()
	case !was && target.shouldRun():
		f.w.after(f.w.between(token/2, 3*token), target.applyPower)
	}
	if !on {
		f.w.after(f.w.between(12*token, maxPowerOnDelay), func() { f.restorePower(d, target) })
	}
}

// maxPowerOnDelay is the maximum time after which the administrator looks at a machine that was powered off.
const maxPowerOnDelay = 20 * token

// restorePower simulates an administrator who powers a machine on if the cluster has not done so. It waits while the
// machine is being fenced.
func (f *fenceState) restorePower(d *device, target *host) {
	if f.unattended {
		return
	}
	if f.inProgress(target) {
		f.w.after(f.w.between(token, 4*token), func() { f.restorePower(d, target) })
		return
	}
	if !d.isOn(target) {
		f.setPower(d, target, true)
	}
}

// inProgress reports whether any node is fencing target. The simulator must not change its power state meanwhile.
func (f *fenceState) inProgress(target *host) bool {
	return f != nil && slices.ContainsFunc(f.w.hosts, func(h *host) bool { return h.d != nil && h.d.engine.fencing.core.Fencing(target.name) })
}

// runAgent calls the function do after a delay, on behalf of a fence agent on h. The agent dies and stalls with the
// machine but outlives the daemon.
func (f *fenceState) runAgent(h *host, after time.Duration, do func()) {
	boots := h.boots
	f.runningAgents++
	var next func()
	next = func() {
		switch {
		case h.stalled:
			h.paused = append(h.paused, next)
		default:
			f.runningAgents--
			if h.boots == boots {
				do()
			}
		}
	}
	f.w.after(after, next)
}

// resumeAgents continues the fence agents and disk requests that a stall has paused. If the machine has lost power,
// they end without effect.
func (h *host) resumeAgents() {
	paused := h.paused
	h.paused = nil
	for _, next := range paused {
		h.w.fences.recordFault() // a delayed agent may fence a node that has rejoined
		next()
	}
}

// deviceRun is the execution of one fencing job on a device. It models package fence/device.
type deviceRun struct {
	f          *fenceState
	by         *daemon
	device     *device
	job        fence.Job
	target     *host
	deadline   time.Duration
	stillValid func() bool
	done       func(fence.Reply)
	tries      int
}

// retryPause is the delay between attempts and between status polls.
const retryPause = 250 * time.Millisecond

func (f *fenceState) runJob(by *daemon, r fence.Job, stillValid func() bool, done func(fence.Reply)) {
	if f.w.hostNamed(r.Target) == nil {
		done(fence.Reply{Reason: "unknown target"})
		return
	}
	if target := f.w.hostNamed(r.Target); r.Action == fence.Off || r.Action == fence.Reboot {
		f.targetIncarnation[target], f.executedBy[target] = target.incarnation, by.h
		f.targetWasMember[target] = by.h.hasMember(target) || target.router() != nil
		f.orderedInMinority[target] = !by.core.View().Quorum.Quorate && f.w.quorateDC() != nil
		f.dcAtOrder[target] = f.w.quorateDC()
	}
	if f.sbd != nil {
		f.sbd.deliver(by, r, stillValid, done)
		return
	}
	u := &deviceRun{f: f, by: by, device: f.device(r.Device.ID), job: r, target: f.w.hostNamed(r.Target),
		deadline: f.w.now + time.Duration(r.TimeoutMS)*time.Millisecond, stillValid: stillValid, done: done}
	u.try()
}

// invokeAgent simulates one invocation of the fence agent. act performs the action on the device. The callback then is
// told whether the agent reached the device before the deadline.
func (u *deviceRun) invokeAgent(act func(), then func(ok bool)) {
	f, w := u.f, u.f.w
	took := w.between(20*time.Millisecond, 300*time.Millisecond) + w.between(0, u.device.slow)
	late := w.now+took > u.deadline
	f.runAgent(u.by.h, took, func() {
		if u.by.h.incarnation != u.by.self.Incarnation {
			return // the restarted daemon has killed the agent
		}
		reached := u.device.reachable(u.by.h, u.target)
		if reached && (!late || w.chance(2)) {
			if late {
				f.recordFault() // the device executes the order after the caller has timed out
			}
			act()
		}
		if !late && u.by.h.d == u.by {
			u.by.runOrDefer(timer, func() { then(reached) })
		}
	})
	if late {
		u.by.after(u.deadline-w.now, timer, func() { then(false) })
	}
}

func (f *fenceState) test(by *daemon, d fence.Device, done func(error)) {
	by.after(f.w.between(20*time.Millisecond, 300*time.Millisecond), timer, func() {
		var err error
		if dev := f.device(d.ID); dev.refuses || dev.unreachableFrom[by.h] || f.sbd != nil && !f.sbd.readable(by.h) {
			err = errors.New("the device cannot be reached")
		}
		done(err)
	})
}

func (u *deviceRun) try() {
	if !u.stillValid() {
		u.done(fence.Reply{Stale: true, Reason: fence.OutdatedReason})
		return
	}
	if u.job.Action == fence.Status {
		off := false
		u.invokeAgent(func() { off = !u.device.isOn(u.target) }, func(ok bool) { u.done(fence.Reply{OK: ok, PoweredOff: ok && off}) })
		return
	}
	u.tries++
	boots, off := u.target.boots, !u.target.power
	on := u.job.Action == fence.On
	act := func() {
		if u.device.lies && !on {
			u.f.w.stats.Lies++
			return
		}
		if u.target.boots != boots || off && u.target.power {
			u.f.recordFault() // the machine restarted while the fencing job was delayed
		}
		u.f.setPower(u.device, u.target, on)
		if u.job.Action == fence.Reboot {
			u.f.runningAgents++
			u.f.w.after(u.f.w.between(100*time.Millisecond, token), func() { u.f.runningAgents--; u.f.setPower(u.device, u.target, true) })
		}
	}
	if u.job.Action == fence.Off { // many BMCs acknowledge the command before the power is off
		now := act
		act = func() {
			if !u.device.isOn(u.target) {
				now() // the target is already off, so no delay is needed
				return
			}
			u.f.runningAgents++
			u.f.w.after(u.f.w.between(0, 500*time.Millisecond), func() { u.f.runningAgents--; now() })
		}
	}
	u.invokeAgent(act, func(ok bool) {
		switch {
		case ok && (u.job.Action != fence.Off || u.f.w.opt.Mutant == skipStatusCheck):
			u.done(fence.Reply{OK: true})
		case ok:
			u.verify()
		case u.tries < u.job.Retries && u.f.w.now+retryPause < u.deadline:
			u.by.after(retryPause, timer, u.try)
		default:
			u.done(fence.Reply{Reason: "the device cannot be reached"})
		}
	})
}

// verify polls the device's status until it reports that the target is off.
func (u *deviceRun) verify() {
	off := false
	u.invokeAgent(func() { off = !u.device.isOn(u.target) }, func(ok bool) {
		switch {
		case ok && off:
			u.done(fence.Reply{OK: true, Verified: true})
		case u.f.w.now+retryPause < u.deadline:
			u.by.after(retryPause, timer, u.verify)
		default:
			u.done(fence.Reply{Reason: "the device reports that the machine is still on"})
		}
	})
}

// hasSupply reports whether the mains and at least one of the two power feeds are on.

func (h *host) hasSupply() bool { return h.mains && (h.feeds[0] || h.feeds[1]) }

func (h *host) shouldRun() bool { return h.hasSupply() && h.chassis }

// applyPower powers the machine on or off according to its supply and its power switch.
func (h *host) applyPower() {
	switch {
	case h.shouldRun():
		h.powerOn()
	case h.power:
		h.powerOff()
	}
}

// setMains connects or disconnects the mains. Faults use the mains; fence devices use the feeds and the switch.
func (h *host) setMains(in bool) {
	h.mains = in
	h.applyPower()
}

func (h *host) resetPowerSwitches() {
	h.mains, h.chassis, h.feeds = true, true, [2]bool{true, true}
}

// offByDevice reports whether the machine is off because a fence device turned it off.
func (h *host) offByDevice() bool { return !h.power && (!h.chassis || !h.feeds[0] && !h.feeds[1]) }

func (h *host) idText() string { return fmt.Sprint(h.id) }
