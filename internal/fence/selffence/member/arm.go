package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// State describes the watchdogs of a node. f is nil if cluster services are stopped.
func State(ctx context.Context, root paths.Root, f *Service) api.WatchdogState {
	settings, err := watchdog.Load(root)
	s := api.WatchdogState{Watchdogs: watchdog.Candidates(ctx, root), IsEnabled: settings.Enabled, CanSetTimeout: true}
	if settings.Enabled {
		s.Configured, _ = watchdog.Locate(root, settings.Device) // the session warns about a missing watchdog
		s.TimeoutS, s.HasDisks = int(settings.Timeout/time.Second), len(settings.Disks) > 0
		if err != nil {
			s.Problem = err.Error()
		}
	}
	if f == nil || !f.Enabled() {
		return s
	}
	session := f.session.Load()
	s.Armed, s.TimeoutS, s.HasDisks = session.Device(), max(s.TimeoutS, int(session.Timeout()/time.Second)), s.HasDisks || session.Disks() > 0
	if s.CanSetTimeout = session.CanSetTimeout(); session.RequestedTimeout() == settings.Timeout {
		s.RequestedTimeoutS = int(settings.Timeout / time.Second)
	}
	if warnings := session.Warnings(); len(warnings) > 0 {
		s.Problem = strings.Join(warnings, "; ")
	} else if watchdog.IsStopped(root, s.Armed) {
		s.Problem = "the kernel reports that watchdog " + s.Armed + " is not running"
	} else if problem := watchdog.ChipsetProblem(root, s.Armed); problem != "" {
		s.Problem = "watchdog " + s.Armed + " is unreliable: " + problem + ". " + watchdog.ChipsetRemedy
	} else if slices.ContainsFunc(s.Watchdogs, func(w api.Watchdog) bool { return w.IsSoftware && w.Device == s.Armed }) {
		s.Problem = watchdog.SoftdogProblem(root)
	}
	return s
}

// Arm arms the watchdog of a node that may be running resources, and then enables SBD. The order matters, because a node does not start if
// SBD is enabled and its watchdog does not work. The calls must not overlap.
func (f *Service) Arm(ctx context.Context, r api.ArmRequest) error {
	if r.SetTimeout {
		return f.setTimeout(ctx, r)
	}
	if !f.Enabled() {
		if err := f.configure(ctx, r); err != nil {
			return err
		}
		if !f.opts.Cluster.HoldsLease() {
			return errors.New("this node has no quorum, so its watchdog would reset it. Try again when all nodes are online")
		}
		if err := f.start(ctx, true); err != nil {
			return err
		}
		if !f.Enabled() {
			return fmt.Errorf("%s names no watchdog", watchdog.File(f.opts.Root))
		}
	}
	if err := watchdog.Enable(f.opts.Root, true); err != nil {
		return fmt.Errorf("the watchdog is armed, but SBD could not be enabled for the next start: %w", err)
	}
	return nil
}

// configure stores the SBD configuration for a request, unless an administrator has already enabled one.
func (f *Service) configure(ctx context.Context, r api.ArmRequest) error {
	root := f.opts.Root
	switch settings, err := watchdog.Load(root); {
	case settings.Enabled && len(settings.Disks) > 0:
		return errors.New("SBD is configured with shared disks, which a node opens only when it starts. Stop and start the cluster on this node")
	case settings.Enabled:
		return err
	}
	options, err := sbdOptions(r)
	if err != nil {
		return err
	}
	device, err := watchdog.Provide(ctx, root, r.Device, r.Module)
	if err != nil {
		return err
	}
	sbd := conf.SBD{Watchdog: device, Options: options}
	return watchdog.Save(root, sbd.File(f.opts.NodeName))
}

// sbdOptions returns the variables of the SBD configuration for a request.
func sbdOptions(r api.ArmRequest) (map[string]string, error) {
	if r.TimeoutS < api.MinWatchdogTimeoutS || r.TimeoutS > api.MaxWatchdogTimeoutS {
		return nil, fmt.Errorf("the watchdog timeout must be between %d and %d seconds", api.MinWatchdogTimeoutS, api.MaxWatchdogTimeoutS)
	}
	options := map[string]string{"SBD_WATCHDOG_TIMEOUT": strconv.Itoa(r.TimeoutS)}
	if r.StartDelayS > 0 {
		options["SBD_DELAY_START"] = strconv.Itoa(int(r.StartDelayS))
	}
	return options, nil
}

// setTimeout changes the timeout of the armed watchdog, and then stores it for the next start.
func (f *Service) setTimeout(ctx context.Context, r api.ArmRequest) error {
	options, err := sbdOptions(r)
	root, timeout := f.opts.Root, time.Duration(r.TimeoutS)*time.Second
	switch {
	case err != nil:
		return err
	case !fence.WaitCovers(f.opts.Cluster.Document(), time.Now().Unix(), timeout):
		return fmt.Errorf("the other nodes would not wait for a watchdog timeout of %v. Run 'pcs property set stonith-watchdog-timeout=%ds' first",
			timeout, fence.MinWatchdogWait(timeout)/time.Second)
	case !f.Enabled():
		return errors.New("no watchdog is armed on this node. Run 'pcs cluster protect' first")
	}
	if err := f.session.Load().SetTimeout(ctx, timeout); err != nil {
		return err
	}
	if err := watchdog.Update(root, options); err != nil {
		return fmt.Errorf("store the watchdog timeout: %w", err)
	}
	return nil
}
