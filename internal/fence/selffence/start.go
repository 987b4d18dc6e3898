package selffence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
)

// Options configure a Session.
type Options struct {
	Root    paths.Root
	Machine machine.Machine
	Node    string // the node's name
	// Remote is true on a remote node. Peers cannot order its reset over the network,
	// so a remote node that loses its SBD disks must reset itself even if it holds a lease.
	Remote bool
	// IsLive is true if the node may already run resources. Start then arms the watchdog without a delay, even if SBD
	// is not enabled yet. The watchdog is fed only while the node holds its lease.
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
	// Invalid settings prevent only a new session. They must not keep the daemon from attaching to an armed watchdog.
	settings, settingsErr := loadSettings(o)
	earlier, err := openState(o.Machine, o.Root)
	if err != nil {
		return nil, err
	}
	if earlier == nil && !settings.Enabled {
		if o.Remote && len(settings.Disks) > 0 {
			o.Warn("SBD_DEVICE is set, but SBD is not enabled: fence_sbd would report success without resetting " +
				"this node. Run 'systemctl enable sbd_remote' and restart pacemaker_remote")
		}
		return nil, nil
	}
	lease, err := leasefile.Open(o.Machine, o.Root)
	if err != nil {
		return nil, err
	}
	if settings.Enabled {
		for _, text := range settings.Ignored {
			o.Warn(fmt.Sprintf("In %s on %s: %s", watchdog.File(o.Root), o.Node, text))
		}
	}

	s := &Session{opts: o, state: earlier, lease: lease}
	if earlier != nil && s.mustContinue() {
		s.attach(settings, settingsErr)
		return s, nil
	}
	isArmed, err := s.startAfresh(ctx, settings, settingsErr)
	if !isArmed {
		return nil, errors.Join(err, lease.Close())
	}
	return s, nil
}

// loadSettings reads the SBD configuration. Settings.Enabled is valid even after an error, and tells whether this start
// should arm a watchdog.
func loadSettings(o Options) (watchdog.Settings, error) {
	if err := watchdog.MigrateMarker(o.Root); err != nil {
		o.Log.Warn("failed to enable sbd.service", "err", err)
	}
	settings, err := watchdog.Load(o.Root)
	settings.Enabled = settings.Enabled || o.IsLive
	if !settings.Enabled && o.Remote {
		settings.Enabled = watchdog.EnabledForRemote(o.Root)
	}
	return settings, err
}

// mustContinue reports whether the session of an earlier daemon has a running watchdog on which peers may rely. A new
// session would forget an order to self-fence, and would feed the watchdog without a lease.
func (s *Session) mustContinue() bool {
	isRunning := !s.state.ended.Load() && s.state.armed.Load()
	return isRunning && s.mustStayArmed()
}

// attach continues the session of an earlier daemon with that session's settings. New settings would need a new
// session, and the watchdog must not be stopped while peers rely on it.
func (s *Session) attach(settings watchdog.Settings, settingsErr error) {
	s.inherited = true
	if settingsErr != nil || !s.state.matches(settings) {
		s.opts.Warn(fmt.Sprintf("The SBD configuration of %s has changed. "+
			"Stop and start the cluster on that node to apply it", s.opts.Node))
	}
	s.warnAboutWatchdog()
	s.superviseProcesses()
}

// matches reports whether the settings enable SBD with the watchdog and the disks of c.
func (c *config) matches(settings watchdog.Settings) bool {
	hasSameDevice := settings.Device == cmp.Or(c.Configured, c.Device)
	return settings.Enabled && hasSameDevice && slices.Equal(settings.Disks, c.Disks)
}

// startAfresh ends the session of an earlier daemon, if there is one. It then begins a new session if the settings ask
// for one.
func (s *Session) startAfresh(
	ctx context.Context, settings watchdog.Settings, settingsErr error,
) (isArmed bool, err error) {
	if s.state != nil {
		if err := s.disarm(); err != nil {
			return false, err
		}
	}
	switch {
	case !settings.Enabled:
		return false, nil
	case settingsErr != nil:
		return false, settingsErr
	case settings.Device == conf.NoWatchdog && len(settings.Disks) == 0:
		s.opts.Warn(fmt.Sprintf("SBD has neither a watchdog nor disks on %s (SBD_WATCHDOG_DEV=%s): "+
			"this node does not fence itself", s.opts.Node, settings.Device))
		return false, nil
	}
	err = s.begin(ctx, settings)
	return err == nil, err
}

// warnAboutWatchdog warns if the session's watchdog may not reset a machine whose kernel hangs.
func (s *Session) warnAboutWatchdog() {
	node, device := s.opts.Node, s.state.Device
	if device == conf.NoWatchdog {
		s.opts.Warn(fmt.Sprintf("%s has no watchdog (SBD_WATCHDOG_DEV=%s): if its kernel hangs, the node is "+
			"considered off after disk-based fencing, but may resume running", node, device))
	}
	if problem := watchdog.ChipsetProblem(s.opts.Root, device); problem != "" {
		s.opts.Warn(fmt.Sprintf("Watchdog %s of %s is unreliable: %s. %s",
			device, node, problem, watchdog.ChipsetRemedy))
	}
}

// locateWatchdog returns the device to arm for a value of SBD_WATCHDOG_DEV. If the chosen watchdog is missing or cannot
// be replaced, the node still starts, with a warning.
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
