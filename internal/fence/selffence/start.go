package selffence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/conf"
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

// Options configure a Session.
type Options struct {
	Root    paths.Root
	Machine machine.Machine
	Node    string // the node's name
	// Remote is true on a remote node. Peers cannot order its reset over the network,
	// so a remote node that loses its SBD disks must reset itself even if it holds a lease.
	Remote bool
	// IsLive is true if the node may already run resources. Start then arms the watchdog even if SBD is not enabled yet, without
	// a delay, and the watchdog is fed only while the node holds its lease.
	IsLive bool
	Log    *slog.Logger
	// Warn receives problems that last as long as the session.
	Warn func(string)
	// Waiting receives a description of what Start is waiting for. The text follows the word "waiting".
	Waiting func(string)
	// BrakedDelay, if not nil, returns the result of fence.BrakedStartDelay for the given self-fencing time.
	BrakedDelay func(selfFencing time.Duration) time.Duration
}

// Start arms the watchdog, or attaches to the processes that an earlier daemon has left.
// It returns nil if SBD is not in use. The caller must call Run or Close on the result.
func Start(ctx context.Context, o Options) (*Session, error) {
	o.Machine = machine.Or(o.Machine)
	if err := watchdog.Adopt(o.Root); err != nil {
		o.Log.Warn("failed to enable sbd.service", "err", err)
	}
	settings, loadErr := watchdog.Load(o.Root)
	settings.Enabled = settings.Enabled || o.IsLive || o.Remote && watchdog.EnabledForRemote(o.Root)
	earlier, err := openState(o.Machine, o.Root)
	if err != nil {
		return nil, err
	}
	if earlier == nil && !settings.Enabled {
		if o.Remote && len(settings.Disks) > 0 {
			o.Warn("SBD_DEVICE is set, but SBD is not enabled: fence_sbd would report success without resetting this node. " +
				"Run 'systemctl enable sbd_remote' and restart pacemaker_remote")
		}
		return nil, nil
	}
	s := &Session{opts: o, state: earlier}
	if s.lease, err = leasefile.Open(o.Machine, o.Root); err != nil {
		return nil, err
	}
	if settings.Enabled {
		for _, text := range settings.Ignored {
			o.Warn(fmt.Sprintf("In %s on %s: %s", watchdog.File(o.Root), o.Node, text))
		}
	}
	switch {
	case earlier != nil && !earlier.ended.Load() && earlier.armed.Load() && s.mustStayArmed():
		s.inherited = true
		if loadErr != nil || !settings.Enabled || settings.Device != cmp.Or(earlier.Configured, earlier.Device) ||
			!slices.Equal(settings.Disks, earlier.Disks) {
			o.Warn(fmt.Sprintf("The SBD configuration of %s has changed. Stop and start the cluster on that node to apply it", o.Node))
		}
		s.warnAboutWatchdog()
		s.superviseProcesses()
		return s, nil
	case earlier != nil:
		err = s.disarm()
	}
	if err == nil && settings.Enabled {
		err = loadErr
	}
	if err == nil && settings.Enabled && settings.Device == conf.NoWatchdog && len(settings.Disks) == 0 {
		o.Warn(fmt.Sprintf("SBD has neither a watchdog nor disks on %s (SBD_WATCHDOG_DEV=%s): this node does not fence itself", o.Node, settings.Device))
		settings.Enabled = false
	}
	if err == nil && settings.Enabled {
		if err = s.begin(ctx, settings); err == nil {
			return s, nil
		}
	}
	return nil, errors.Join(err, s.lease.Close())
}

func (s *Session) warnAboutWatchdog() {
	if s.state.Device == conf.NoWatchdog {
		s.opts.Warn(fmt.Sprintf("%s has no watchdog (SBD_WATCHDOG_DEV=%s): if its kernel hangs, the node is considered off after "+
			"disk-based fencing, but may resume running", s.opts.Node, s.state.Device))
	}
	if problem := watchdog.ChipsetProblem(s.opts.Root, s.state.Device); problem != "" {
		s.opts.Warn(fmt.Sprintf("Watchdog %s of %s is unreliable: %s. %s", s.state.Device, s.opts.Node, problem, watchdog.ChipsetRemedy))
	}
}

// locateWatchdog returns the device to arm for a value of SBD_WATCHDOG_DEV.
func (s *Session) locateWatchdog(ctx context.Context, configured string) string {
	root, log := s.opts.Root, s.opts.Log
	if err := watchdog.LoadModule(ctx, root); err != nil {
		log.Warn("failed to load the watchdog's module", "err", err)
	}
	device, missing := watchdog.Locate(root, configured)
	if problem := watchdog.ChipsetProblem(root, device); problem != "" {
		log.Warn("replacing unreliable watchdog", "watchdog", device, "reason", problem)
		if other, err := watchdog.Replace(ctx, root, configured); err != nil {
			log.Error("failed to replace watchdog", "watchdog", device, "err", err)
		} else {
			device = other
		}
	}
	if missing != nil {
		s.opts.Warn(fmt.Sprintf("%s uses watchdog %s, because %v", s.opts.Node, device, missing))
	}
	return device
}

// begin creates the state file for a new session and arms the watchdog.
func (s *Session) begin(ctx context.Context, settings watchdog.Settings) (err error) {
	c := config{Configured: settings.Device, Timeout: settings.Timeout, Disks: settings.Disks, Node: settings.Node, Clean: settings.Clean,
		DisksOnly: settings.DisksOnly || s.opts.Remote, TimeoutEnd: settings.TimeoutAction,
		PriorExpiry: max(s.lease.Expiry(), s.opts.Machine.SinceBoot())}
	c.Device = s.locateWatchdog(ctx, settings.Device)
	if c.Node == "" { // sbd defaults to the host name
		c.Node, c.Older = s.opts.Node, volume.Host()
	}
	s.state, err = createState(s.opts.Machine, s.opts.Root, c)
	if err != nil {
		return err
	}
	s.warnAboutWatchdog()
	if err = s.arm(ctx, settings); err != nil {
		return errors.Join(err, s.disarm())
	}
	if len(c.Disks) > 0 || s.opts.IsLive {
		// A message on the disks fences this node whether or not it has had quorum. A live node may lose its lease before it has
		// renewed it once.
		s.state.mayRun.Store(true)
	}
	return nil
}

// arm waits for the disks, starts the watchdog process, and applies SBD_DELAY_START.
func (s *Session) arm(ctx context.Context, settings watchdog.Settings) error {
	st := s.state
	if err := s.startProcesses(); err != nil {
		return err
	}
	if !st.armed.Load() {
		timeout := diskTimeout
		if settings.Wait != nil {
			timeout = *settings.Wait
		} else if uptime(s.opts.Machine) < 2*bootDiskTimeout {
			timeout = bootDiskTimeout
		}
		if err := s.awaitDisks(ctx, 0, timeout); err != nil {
			return err
		}
		st.lastFeed.store(s.opts.Machine.SinceBoot())
		st.armed.Store(true)
		if err := s.startProcesses(); err != nil {
			return err
		}
	}
	if !await(ctx, processTimeout, func() bool { return st.timeout.load() > 0 || st.deviceError.load() != "" }) {
		return fmt.Errorf("%s did not open watchdog %s", watchdogRole.processName(), st.Device)
	}
	timeout, fencingTime := st.timeout.load(), st.wantedTimeouts().MsgWait
	switch {
	case timeout == 0:
		return errors.New(st.deviceError.load())
	case len(st.Disks) == 0:
		fencingTime = 2 * timeout
	case fencingTime < 2*timeout:
		return fmt.Errorf("the timeout of watchdog %s (%v) is too long for the msgwait timeout of the disks (%v). Initialize the disks "+
			"with 'pcs stonith sbd device setup' and watchdog-timeout=%d", st.Device, timeout, fencingTime, timeout/time.Second)
	}
	if settings.DelayAuto {
		settings.Delay = fencingTime
	}
	if s.opts.BrakedDelay != nil {
		if delay := s.opts.BrakedDelay(fencingTime); delay > settings.Delay {
			return s.delayStart(ctx, delay, "fencing-standby-threshold")
		}
	}
	return s.delayStart(ctx, settings.Delay, "SBD_DELAY_START")
}

// delayStart waits until the machine has been up for delay, so that the node does not
// rejoin while it is still being fenced. Then it reads the mailboxes again. setting names the cause of the delay.
func (s *Session) delayStart(ctx context.Context, delay time.Duration, setting string) error {
	left := delay - uptime(s.opts.Machine)
	if left <= 0 || s.inherited || s.opts.IsLive {
		return nil
	}
	s.opts.Waiting(fmt.Sprintf("until %s, because the machine has just booted (%s)", time.Now().Add(left).Format(time.DateTime), setting))
	s.opts.Log.Info("delaying start after boot", "setting", setting, "wait", left)
	select {
	case <-time.After(left):
	case <-ctx.Done():
		return ctx.Err()
	}
	return s.awaitDisks(ctx, s.opts.Machine.SinceBoot(), diskTimeout)
}

// awaitDisks waits until enough disks have been read successfully after the given time.
func (s *Session) awaitDisks(ctx context.Context, since, timeout time.Duration) error {
	st := s.state
	if len(st.Disks) == 0 {
		return nil
	}
	s.opts.Waiting(fmt.Sprintf("for the SBD disks %s (timeout %v)", report.Quote(st.Disks), timeout))
	var refused error
	good := 0
	ready := await(ctx, timeout, func() bool {
		good = 0
		evidence := st.evidence(0)
		for n := range st.Disks {
			if st.disks[n].refused.Load() {
				refused = errors.New(st.disks[n].failure.load())
			}
			if evidence.DiskRead[n] > since {
				good++
			}
		}
		return refused != nil || sbd.Alive(good, len(st.Disks))
	})
	if ready {
		return refused
	}
	var reasons []error
	for n, path := range st.Disks {
		if reason := s.diskFailure(n); reason != "" {
			reasons = append(reasons, fmt.Errorf("disk %s: %s", path, reason))
		}
	}
	return fmt.Errorf("too few usable SBD disks (%d of %d disks): %w", good, len(st.Disks), errors.Join(reasons...))
}

// await polls done, and reports whether it became true in time.
func await(ctx context.Context, timeout time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(timeout); !done(); time.Sleep(10 * time.Millisecond) {
		if ctx.Err() != nil || time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// uptime returns how long this machine or container has been running, or an hour if that is unknown.
func uptime(m machine.Machine) time.Duration {
	if !m.HasKernel() {
		return m.SinceBoot()
	}
	const tick = 10 * time.Millisecond // clock tick of /proc/PID/stat; see proc(5)
	stat, err := os.ReadFile("/proc/1/stat")
	_, after, _ := strings.Cut(string(stat), ") ") // init's name may contain spaces
	fields := strings.Fields(after)
	if err != nil || len(fields) < 20 {
		return time.Hour
	}
	began, err := strconv.ParseInt(fields[19], 10, 64)
	if err != nil {
		return time.Hour
	}
	return m.SinceBoot() - time.Duration(began)*tick
}
