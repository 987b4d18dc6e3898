package selffence

import (
	"runtime/debug"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/watchdog"
)

// resetter is the part of watchdog.Machine that a feeder uses.
type resetter interface {
	StartFlush()
	Reset(watchdog.ResetAction, *watchdog.Timer) error
}

// feeder is the watchdog process. Once the device is open, it does not allocate, log or
// use a file system.
type feeder struct {
	*state
	lease   *leasefile.File
	machine resetter
	device  *watchdog.Timer // nil until it is open
	policy  fence.SelfFenceConfig
	last    fence.SelfFenceAction
}

func newFeeder(s *state, lease *leasefile.File, m resetter) *feeder {
	f := &feeder{state: s, lease: lease, machine: m, policy: fence.SelfFenceConfig{
		Timeouts: s.wantedTimeouts(), Disks: len(s.Disks), DisksOnly: s.DisksOnly,
		Preempt: s.Device == conf.NoWatchdog || s.TimeoutEnd.Off || s.TimeoutEnd.Crashdump}}
	if timeout := s.timeout.load(); timeout > 0 {
		f.policy.Watchdog = timeout
	}
	return f
}

func runWatchdog(m machine.Machine, root paths.Root, s *state) error {
	lease, err := leasefile.Open(m, root)
	if err != nil {
		s.deviceError.store(err.Error())
		return err
	}
	f := newFeeder(s, lease, watchdog.OpenMachine(m, root))
	if m.HasKernel() {
		debug.SetGCPercent(-1)
		takeRealTimePriority()
	}
	for {
		if f.device == nil {
			f.openDevice(m, root)
		}
		if f.step(m.SinceBoot()); s.ended.Load() {
			return nil
		}
		m.Nanosleep(fence.SelfFenceTick)
	}
}

// openDevice opens the watchdog, which restarts its timer. That does not postpone the timeout action,
// which depends only on lastFeed.
func (f *feeder) openDevice(m machine.Hardware, root paths.Root) {
	open := watchdog.Open
	if f.timeout.load() > 0 { // an earlier process has armed the device
		open = watchdog.Reopen
	}
	wanted := f.requestedTimeout()
	device, err := open(m, root, watchdog.Settings{Device: f.Device, Timeout: wanted})
	if err != nil {
		f.deviceError.store(err.Error())
		return
	}
	f.device, f.policy.Watchdog = device, device.Timeout
	f.deviceError.store("")
	f.appliedTimeout.store(wanted)
	f.timeout.store(device.Timeout)
}

func (f *feeder) step(now time.Duration) {
	evidence := f.evidence(f.lease.Expiry())
	if m := f.fatalMessage(); m != sbd.Clear {
		// If Reset fails, the watchdog still resets the machine.
		_ = f.machine.Reset(watchdog.ResetAction{Flush: true, Off: m == sbd.Off, Crashdump: m == sbd.Crashdump}, f.device)
		return
	}
	if f.disarm.Load() && !evidence.Ordered {
		if f.device != nil {
			f.report(f.device.Disarm())
		}
		f.ended.Store(true)
		return
	}
	core := fence.SelfFence{MayRun: f.mayRun.Load(), LastFeed: f.lastFeed.load()}
	action := core.Step(now, &f.policy, &evidence)
	if core.MayRun {
		f.mayRun.Store(true)
	}
	switch {
	case action == fence.Feed && f.device != nil:
		f.lastFeed.store(core.LastFeed)
		f.applyTimeout()
		f.report(f.device.Feed())
	case action == fence.Flush && f.last != fence.Flush && f.TimeoutEnd.Flush:
		f.machine.StartFlush()
	case action == fence.ResetNow:
		end := f.TimeoutEnd
		end.Flush = false // there is no time left to write dirty pages
		_ = f.machine.Reset(end, f.device)
	}
	f.last = action
	f.starving.Store(action != fence.Feed && action != fence.Fed)
}

func (f *feeder) report(err error) {
	if err != nil {
		f.deviceError.store("the watchdog device rejected a write")
	} else {
		f.deviceError.store("")
	}
}
