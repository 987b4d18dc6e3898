package member

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/fence/watchdog"
)

// State describes the watchdogs of a node: those that it has, the configured one and the armed one. f is nil if cluster
// services are stopped.
func State(ctx context.Context, root paths.Root, f *Service) api.WatchdogState {
	settings, loadErr := watchdog.Load(root)
	s := api.WatchdogState{Watchdogs: watchdog.Candidates(ctx, root), IsEnabled: settings.Enabled, CanSetTimeout: true,
		CanRelease: true}
	if settings.Enabled {
		s.Configured, _ = watchdog.Locate(root, settings.Device) // the session warns about a missing watchdog
		s.TimeoutS = seconds(settings.Timeout)
		s.HasDisks = len(settings.Disks) > 0
		if loadErr != nil {
			s.Problem = loadErr.Error()
		}
	}
	if f == nil || !f.Enabled() {
		return s
	}

	// The armed watchdog can differ from the configuration, which applies only at the next start.
	session := f.session.Load()
	s.Armed = session.Device()
	s.TimeoutS = max(s.TimeoutS, seconds(session.Timeout()))
	s.HasDisks = s.HasDisks || session.Disks() > 0
	s.CanSetTimeout = session.CanSetTimeout()
	s.CanRelease = session.ChecksRelease()
	if session.RequestedTimeout() == settings.Timeout {
		s.RequestedTimeoutS = seconds(settings.Timeout)
	}
	s.Problem = cmp.Or(armedProblem(root, session, s.Watchdogs), s.Problem)
	return s
}

// armedProblem returns why a device of the session does not work or is unreliable, or "".
func armedProblem(root paths.Root, session *selffence.Session, candidates []api.Watchdog) string {
	if warnings := session.Warnings(); len(warnings) > 0 {
		return strings.Join(warnings, "; ")
	}
	device := session.Device()
	if watchdog.IsStopped(root, device) {
		return "the kernel reports that watchdog " + device + " is not running"
	}
	if problem := watchdog.ChipsetProblem(root, device); problem != "" {
		return "watchdog " + device + " is unreliable: " + problem + ". " + watchdog.ChipsetRemedy
	}
	isArmedSoftdog := func(w api.Watchdog) bool { return w.IsSoftware && w.Device == device }
	if slices.ContainsFunc(candidates, isArmedSoftdog) {
		return watchdog.SoftdogProblem(root)
	}
	return ""
}

func seconds(d time.Duration) int { return int(d / time.Second) }
