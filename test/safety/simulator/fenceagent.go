package simulator

import (
	"errors"
	"time"

	"gpcs/internal/fence"
	"gpcs/test/safety/oracle"
)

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
	target := f.w.hostNamed(r.Target)
	if target == nil {
		done(fence.Reply{Reason: "unknown target"})
		return
	}
	if takesDown(r) {
		f.jobs = append(f.jobs, r.Device.ID)
		f.noteJob(r)
	}
	if f.sbd != nil {
		f.sbd.deliver(by, r, stillValid, done)
		return
	}
	u := &deviceRun{f: f, by: by, device: f.device(r.Device.ID), job: r, target: target,
		deadline: f.w.now + time.Duration(r.TimeoutMS)*time.Millisecond, stillValid: stillValid, done: done}
	if r.MayReboot && !u.device.verifies() {
		u.job.Action = fence.Reboot
	}
	f.w.script.runDevice(u)
}

func takesDown(j fence.Job) bool { return j.Action == fence.Off || j.Action == fence.Reboot }

// maxAnswerDelay is the longest time for which an agent may run after it has acted. It exceeds the time that a machine
// needs to boot and rejoin.
const maxAnswerDelay = 7 * token

// invokeAgent simulates one invocation of the fence agent. act performs the action on the device, and reports whether it
// succeeded. The callback then is told whether the agent succeeded before the deadline.
func (u *deviceRun) invokeAgent(act func() bool, then func(ok bool)) {
	f, w := u.f, u.f.w
	untilAction := w.between(20*time.Millisecond, 300*time.Millisecond) + w.between(0, u.device.slow)
	untilAnswer := time.Duration(0)
	if takesDown(u.job) && !w.faultsEnded && !w.opt.Stress && w.chance(3) {
		untilAnswer = w.between(0, min(maxAnswerDelay, u.deadline-w.now-untilAction))
	}
	late := w.now+untilAction > u.deadline
	runAgent := func(after time.Duration, do func()) { f.runAgent(u.by.h, after, do) }
	if u.job.IsReading { // a settled cluster takes readings too
		runAgent = func(after time.Duration, do func()) { u.by.after(after, timer, do) }
	}
	runAgent(untilAction, func() {
		if u.by.h.incarnation != u.by.self.Incarnation {
			return // the restarted daemon has killed the agent
		}
		ok := u.device.reachable(u.by.h, u.target) && (!late || w.chance(2))
		if ok = ok && act(); late {
			return
		}
		runAgent(untilAnswer, func() { u.by.runOrDefer(timer, func() { then(ok) }) })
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
	if u.job.Action == fence.Status {
		u.readStatus(func(ok, off bool) { u.done(fence.Reply{OK: ok, PoweredOff: ok && off}) })
		return
	}
	if !u.stillValid() {
		u.done(fence.Reply{Stale: true, Reason: fence.OutdatedReason})
		return
	}
	if u.job.CheckOnly && u.device.feed == storageFeed && !u.target.cutOff {
		u.done(fence.Reply{OK: true, Unchanged: true})
		return
	}
	if u.job.OnlyIfOn && u.device.feed == storageFeed && u.target.cutOff {
		u.by.after(retryPause, timer, func() { u.done(fence.Reply{CutOff: true, Reason: "the node was cut off"}) })
		return
	}
	u.tries++
	u.invokeAgent(u.act, func(ok bool) {
		switch {
		case ok && (u.job.Action != fence.Off || !u.device.verifies() || u.f.w.opt.Mutant == skipStatusCheck):
			u.done(fence.Reply{OK: true, RanReboot: u.job.MayReboot && u.job.Action == fence.Reboot})
		case ok:
			u.verify()
		case u.tries < u.job.Retries && u.f.w.now+retryPause < u.deadline:
			u.by.after(retryPause, timer, u.try)
		default:
			u.done(fence.Reply{Reason: "the device cannot be reached"})
		}
	})
}

// act runs the job's off, on or reboot on the device, and reports whether the agent succeeds.
func (u *deviceRun) act() bool {
	f, w, d, target := u.f, u.f.w, u.device, u.target
	switch {
	case d.failsFor(target):
		return false
	case u.job.Action == fence.On:
		f.setPower(d, target, true)
		return true
	case d.lies:
		w.stats.Lies++
		return true
	case f.skipsPowerOff(d, target):
		w.logf("%s: skips the power-off of %s, which it regards as off", d.id, target.name)
		return true
	}
	f.actions[target] = append(f.actions[target], w.wall())
	switchOff := func() {
		if d.feed < 0 || !target.feeds[1-d.feed] { // two feeds make one fencing
			target.reportFencing(u.actionName())
		}
		f.setPower(d, target, false)
	}
	switch {
	case u.job.Action == fence.Reboot:
		switchOff()
		f.afterInDevice(w.between(100*time.Millisecond, token), func() { f.setPower(d, target, true) })
	case d.verifies() && d.isOn(target): // many BMCs acknowledge the command before the power is off
		f.afterInDevice(w.between(0, 500*time.Millisecond), switchOff)
	default:
		switchOff()
	}
	return true
}

// actionName returns the name of the fencing for the oracle. If a node runs a device against itself, no peer learns the result.
func (u *deviceRun) actionName() string {
	if u.by.h == u.target {
		return oracle.Reset
	}
	return fence.Off
}

// afterInDevice schedules a step that a device performs by itself.
func (f *fenceState) afterInDevice(delay time.Duration, do func()) {
	f.runningAgents++
	f.w.after(delay, func() { f.runningAgents--; do() })
}

// readStatus runs the agent's status action.
func (u *deviceRun) readStatus(then func(ok, off bool)) {
	off := false
	u.invokeAgent(func() (ok bool) { off, ok = u.device.status(u.target); return ok }, func(ok bool) { then(ok, off) })
}

// verify polls the device's status until it reports that the target is off.
func (u *deviceRun) verify() {
	u.readStatus(func(ok, off bool) {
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
