package selffence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/report"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/watchdog"
)

const (
	// diskTimeout is how long Start waits for the disks. bootDiskTimeout applies shortly after boot, when disks may
	// appear late.
	diskTimeout     = 15 * time.Second
	bootDiskTimeout = 2 * time.Minute
	// processTimeout is how long the watchdog process may take to arm or disarm the device.
	processTimeout = 20 * time.Second
)

// begin creates the state file for a new session and arms the watchdog. After an error, it disarms the watchdog again.
func (s *Session) begin(ctx context.Context, settings watchdog.Settings) error {
	c := s.newConfig(ctx, settings)
	if !c.fitsRecord() {
		return errInvariant
	}
	st, err := createState(s.opts.Machine, s.opts.Root, c)
	if err != nil {
		return err
	}
	s.state = st
	s.warnAboutWatchdog()
	if err := s.arm(ctx, settings); err != nil {
		return errors.Join(err, s.disarm())
	}
	// Other nodes feed unconditionally until their first lease. A message on the disks fences this node whether or not
	// it has had quorum. A live node may lose its lease before it has renewed it once.
	if len(st.Disks) > 0 || s.opts.IsLive {
		st.mayRun.Store(true)
	}
	return nil
}

// newConfig returns the configuration of a new session.
func (s *Session) newConfig(ctx context.Context, settings watchdog.Settings) config {
	c := config{
		Configured:    settings.Device,
		Timeout:       settings.Timeout,
		Disks:         settings.Disks,
		Node:          settings.Node,
		Clean:         settings.Clean,
		DisksOnly:     settings.DisksOnly || s.opts.Remote,
		TimeoutAction: settings.TimeoutAction,
		PriorExpiry:   max(s.lease.Expiry(), s.opts.Machine.SinceBoot()),
	}
	c.Device = s.locateWatchdog(ctx, settings.Device)
	if c.Node == "" {
		c.Node = s.opts.Node
		c.AltNode = volume.Hostname() // sbd defaults to the host name, so peers may write to a slot with that name
	}
	return c
}

// arm waits for the disks, starts the watchdog process, and delays the start after a boot. The disks come first,
// because their headers give the watchdog's timeout.
func (s *Session) arm(ctx context.Context, settings watchdog.Settings) error {
	if err := s.startProcesses(); err != nil { // only the disk processes, because armed is false
		return err
	}
	const sinceBoot = 0 // the state file is new, so every read in it counts
	if err := s.awaitDisks(ctx, sinceBoot, s.initialDiskTimeout(settings)); err != nil {
		return err
	}
	deviceTimeout, err := s.startWatchdog(ctx)
	if err != nil {
		return err
	}
	fencingTime, err := s.state.fencingTime(deviceTimeout)
	if err != nil {
		return err
	}
	delay, setting := s.startDelay(settings, fencingTime)
	return s.delayStart(ctx, delay, setting)
}

// initialDiskTimeout returns how long a new session waits for its disks.
func (s *Session) initialDiskTimeout(settings watchdog.Settings) time.Duration {
	switch {
	case settings.Wait != nil:
		return *settings.Wait
	case uptime(s.opts.Machine) < 2*bootDiskTimeout:
		return bootDiskTimeout
	}
	return diskTimeout
}

// startWatchdog starts the watchdog process and waits until it has opened the device. It returns the timeout that the
// device reports.
func (s *Session) startWatchdog(ctx context.Context) (time.Duration, error) {
	st := s.state
	st.lastFeed.store(s.opts.Machine.SinceBoot()) // otherwise the watchdog would count as unfed since the boot
	if !st.isReadyToArm() {
		return 0, errInvariant
	}
	st.armed.Store(true)
	if err := s.startProcesses(); err != nil {
		return 0, err
	}
	hasOpenedOrFailed := func() bool { return st.deviceTimeout.load() > 0 || st.deviceError.load() != "" }
	if !statePolling.PollFor(ctx, processTimeout, hasOpenedOrFailed) {
		return 0, fmt.Errorf("%s did not open watchdog %s", watchdogRole.processName(), st.Device)
	}
	timeout := st.deviceTimeout.load()
	if timeout == 0 {
		return 0, errors.New(st.deviceError.load())
	}
	return timeout, nil
}

// fencingTime returns the minimum time for which peers wait before they count this node as reset. It returns an error
// if that is too short for the device, which may support only a longer timeout than the disks specify. The peers could
// then recover this node's resources before its reset.
func (s *state) fencingTime(deviceTimeout time.Duration) (time.Duration, error) {
	needed := 2 * deviceTimeout // as in fence.MinWatchdogWait and sbd.Timeouts.Validate
	if len(s.Disks) == 0 {
		return needed, nil
	}
	msgWait := s.effectiveTimeouts().MsgWait
	if msgWait < needed {
		return 0, fmt.Errorf("the timeout of watchdog %s (%v) is too long for the msgwait timeout of the disks (%v). "+
			"Initialize the disks with 'pcs stonith sbd device setup' and watchdog-timeout=%d",
			s.Device, deviceTimeout, msgWait, deviceTimeout/time.Second)
	}
	return msgWait, nil
}

// startDelay returns the uptime that the machine needs before the node joins, and the setting that demands it.
func (s *Session) startDelay(settings watchdog.Settings, fencingTime time.Duration) (time.Duration, string) {
	delay := settings.Delay
	if settings.DelayAuto {
		delay = fencingTime
	}
	if s.opts.BrakedDelay != nil {
		if braked := s.opts.BrakedDelay(fencingTime); braked > delay {
			return braked, "fencing-standby-threshold"
		}
	}
	return delay, "SBD_DELAY_START"
}

// delayStart waits until the machine has been up for delay, so that the node does not rejoin while it is still being
// fenced. Then it waits for fresh reads of the mailboxes. setting names the cause of the delay.
func (s *Session) delayStart(ctx context.Context, delay time.Duration, setting string) error {
	left := delay - uptime(s.opts.Machine)
	if left <= 0 || s.opts.IsLive { // a live node has already joined
		return nil
	}
	until := time.Now().Add(left).Format(time.DateTime)
	s.opts.Waiting(fmt.Sprintf("until %s, because the machine has just booted (%s)", until, setting))
	s.opts.Log.Info("delaying start after boot", "setting", setting, "wait", left)
	if !ctxtime.Sleep(ctx, left) {
		return ctx.Err()
	}
	return s.awaitDisks(ctx, s.opts.Machine.SinceBoot(), diskTimeout)
}

// awaitDisks waits until enough disks have been read after the time since, so that the node sees every fence message.
// It fails at once if a message on any disk forbids the start.
func (s *Session) awaitDisks(ctx context.Context, since, timeout time.Duration) error {
	st := s.state
	if len(st.Disks) == 0 {
		return nil
	}
	s.opts.Waiting(fmt.Sprintf("for the SBD disks %s (timeout %v)", report.Quote(st.Disks), timeout))
	var disksRead int
	var refusal error
	isDecided := statePolling.PollFor(ctx, timeout, func() bool {
		disksRead = st.disksReadSince(since)
		refusal = st.startRefusal()
		return refusal != nil || sbd.HasReadQuorum(disksRead, len(st.Disks))
	})
	if isDecided {
		return refusal
	}
	var reasons []error
	for n, path := range st.Disks {
		if reason := s.diskFailure(n); reason != "" {
			reasons = append(reasons, fmt.Errorf("disk %s: %s", path, reason))
		}
	}
	return fmt.Errorf("too few usable SBD disks (%d of %d disks): %w",
		disksRead, len(st.Disks), errors.Join(reasons...))
}

// disksReadSince returns the number of distinct disks that have been read after the given time.
func (s *state) disksReadSince(since time.Duration) (count int) {
	for n := range s.Disks {
		if s.countedRead(n) > since {
			count++
		}
	}
	return count
}

// startRefusal returns an error if SBD_STARTMODE=clean forbids the start, because a mailbox has an old message.
func (s *state) startRefusal() (refusal error) {
	for n := range s.Disks {
		if s.disks[n].startRefused.Load() {
			refusal = errors.New(s.disks[n].failure.load())
		}
	}
	return refusal
}

// statePolling is how often the daemon checks the state that it shares with the watchdog and disk processes.
var statePolling = ctxtime.Every(10 * time.Millisecond)

// uptime returns how long this machine or container has been running, or an hour if that is unknown. It measures the
// age of init, because a container shares the boot time of its host.
func uptime(m machine.Machine) time.Duration {
	if !m.HasKernel() {
		return m.SinceBoot()
	}
	const ( // see proc(5)
		clockTick      = 10 * time.Millisecond
		startTimeField = 19 // counted from the field after the name
	)
	stat, err := os.ReadFile("/proc/1/stat")
	_, afterName, _ := strings.Cut(string(stat), ") ") // init's name may contain spaces
	fields := strings.Fields(afterName)
	if err != nil || len(fields) <= startTimeField {
		return time.Hour
	}
	startTicks, err := strconv.ParseInt(fields[startTimeField], 10, 64)
	if err != nil {
		return time.Hour
	}
	return m.SinceBoot() - time.Duration(startTicks)*clockTick
}
