package selffence

import (
	"runtime/debug"
	"time"

	"gpcs/internal/base/invariant"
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

// feeder is the watchdog process. fence.SelfFence decides when to feed, and the feeder executes the decision. Once the
// device is open, it does not allocate, log or use a file system, so that a hung disk or a lack of memory cannot stall
// it.
type feeder struct {
	*state
	lease   *leasefile.File
	machine resetter
	device  *watchdog.Timer // nil until it is open
	// policy.Watchdog follows the timeout that the device reports. The other fields are constant.
	policy fence.SelfFenceConfig
	// lastAction is the decision of the previous tick.
	lastAction fence.SelfFenceAction
	// release times the daemon's release of its resources.
	release fence.ReleaseCheck
}

// newFeeder returns a feeder that continues from the state in s. If the node has disks, one of them must have been
// read, because the policy takes its timeouts from their headers.
func newFeeder(s *state, lease *leasefile.File, m resetter) *feeder {
	// A watchdog can only reset the machine, so this process must run any other timeout action before it fires.
	needsOtherAction := s.TimeoutAction.Off || s.TimeoutAction.Crashdump
	policy := fence.SelfFenceConfig{
		Timeouts:  s.effectiveTimeouts(),
		Disks:     len(s.Disks),
		DisksOnly: s.DisksOnly,
		Preempt:   s.Device == conf.NoWatchdog || needsOtherAction,
	}
	if timeout := s.deviceTimeout.load(); timeout > 0 { // an earlier process has armed the device
		policy.Watchdog = timeout
	}
	return &feeder{state: s, lease: lease, machine: m, policy: policy}
}

// runWatchdog is the main function of the watchdog process. It returns when the session has ended.
func runWatchdog(m machine.Machine, root paths.Root, s *state) error {
	lease, err := leasefile.Open(m, root)
	if err != nil {
		s.deviceError.store(err.Error())
		return err
	}
	f := newFeeder(s, lease, watchdog.OpenMachine(m, root))
	s.checksRelease.Store(true)
	if m.HasKernel() {
		debug.SetGCPercent(-1)
		takeRealTimePriority()
	}
	for {
		if f.device == nil {
			f.openDevice(m, root)
		}
		// Step even if the device cannot be opened, because this process then has to reset the machine itself.
		f.step(m.SinceBoot())
		if s.ended.Load() {
			return nil
		}
		m.Nanosleep(f.release.Sleep())
	}
}

// openDevice opens the watchdog, which restarts its timer. That does not postpone the timeout action,
// which depends only on lastFeed.
func (f *feeder) openDevice(m machine.Hardware, root paths.Root) {
	open := watchdog.Open
	if f.deviceTimeout.load() > 0 { // an earlier process has armed the device, so a failure must not stop it
		open = watchdog.Reopen
	}
	wanted := f.requestedTimeout()
	device, err := open(m, root, watchdog.Settings{Device: f.Device, Timeout: wanted})
	if err != nil {
		f.deviceError.store(err.Error())
		return
	}
	f.device = device
	f.policy.Watchdog = device.Timeout
	f.deviceError.store("")
	f.appliedTimeout.store(wanted)
	f.deviceTimeout.store(device.Timeout) // last, because the daemon waits for it
}

// step runs one tick. An order to fence the node takes precedence over a request to disarm, because the peer that sent
// the order will count the node as reset.
func (f *feeder) step(now time.Duration) {
	evidence := f.evidence(f.lease.Expiry())
	if m := f.fatalMessage(); m != sbd.Clear {
		f.obeyFenceMessage(m)
		return
	}
	if f.disarmRequested.Load() && !evidence.Ordered {
		f.disarmAndEnd()
		return
	}
	if f.release.IsOverdue(now, f.releaseEvidence(now, &evidence)) {
		f.runTimeoutAction()
		return
	}

	core := fence.SelfFence{MayRun: f.mayRun.Load(), LastFeed: f.lastFeed.load()}
	action := core.Step(now, &f.policy, &evidence)
	if core.MayRun { // never store false, because the daemon may have set mayRun since it was loaded
		f.mayRun.Store(true)
	}
	switch action {
	case fence.Feed:
		f.feed(core.LastFeed)
	case fence.Flush:
		f.flushOnce()
	case fence.ResetNow:
		f.runTimeoutAction()
	}
	// This only reports, and only after the action, so that a violation cannot interrupt the feeding.
	invariant.Check(action != fence.Feed || !evidence.Ordered, "a node that must fence itself does not feed")
	f.lastAction = action
	f.starving.Store(action != fence.Feed && action != fence.Fed)
}

// obeyFenceMessage brings the machine down as a message on an SBD disk demands.
func (f *feeder) obeyFenceMessage(m sbd.Message) {
	action := watchdog.ResetAction{Flush: true, Off: m == sbd.Off, Crashdump: m == sbd.Crashdump}
	_ = f.machine.Reset(action, f.device) // if this fails, the watchdog still resets the machine
}

// disarmAndEnd stops the watchdog, and makes all processes of the session exit.
func (f *feeder) disarmAndEnd() {
	if f.device != nil {
		f.recordWriteResult(f.device.Disarm())
	}
	f.ended.Store(true)
}

// feed restarts the watchdog's countdown. While the device is not open, lastFeed stays as it is, so the timeout action
// runs when the watchdog would have fired.
func (f *feeder) feed(now time.Duration) {
	if f.device == nil {
		return
	}
	f.lastFeed.store(now)
	f.applyTimeout()
	f.recordWriteResult(f.device.Feed())
}

// flushOnce starts to write dirty pages, on the first of the ticks that precede a reset.
func (f *feeder) flushOnce() {
	if f.TimeoutAction.Flush && f.lastAction != fence.Flush {
		f.machine.StartFlush()
	}
}

// runTimeoutAction brings the machine down as SBD_TIMEOUT_ACTION specifies. If that fails, the next tick tries again.
func (f *feeder) runTimeoutAction() {
	action := f.TimeoutAction
	action.Flush = false // there is no time left to write dirty pages
	_ = f.machine.Reset(action, f.device)
}

// recordWriteResult tells the daemon whether the device accepts writes. The text is constant, because formatting err
// would allocate.
func (f *feeder) recordWriteResult(err error) {
	if err != nil {
		f.deviceError.store("the watchdog device rejected a write")
	} else {
		f.deviceError.store("")
	}
}
