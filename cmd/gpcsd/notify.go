package main

import (
	"context"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/leasefile"
	gpcsd "gpcs/internal/daemon"
)

// notify sends a state change to the service manager; see sd_notify(3). It does nothing if there is no service manager.
func notify(state string) { _, _ = daemon.SdNotify(false, state) }

// feedWatchdog sends keep-alive messages to the service manager (WatchdogSec=) until ctx ends,
// and then announces the stop. It stays silent while the daemon is deadlocked or its membership
// loop is stalled. The service manager then restarts the daemon, and resources keep running.
func feedWatchdog(ctx context.Context, d *gpcsd.Daemon, root paths.Root) {
	var due <-chan time.Time
	limit, err := daemon.SdWatchdogEnabled(false)
	if err == nil && limit > 0 {
		ticker := time.NewTicker(limit / 3)
		defer ticker.Stop()
		due = ticker.C
	}
	for {
		select {
		case <-ctx.Done():
			notify(daemon.SdNotifyStopping)
			return
		case <-due:
			// State takes every lock that a response needs, so it blocks if the daemon is deadlocked.
			if !d.State().Running || loopRanWithin(root, limit/3) {
				notify(daemon.SdNotifyWatchdog)
			}
		}
	}
}

// loopRanWithin reports whether the membership loop has run within the given period.
func loopRanWithin(root paths.Root, period time.Duration) bool {
	lease, err := leasefile.Open(machine.Local, root)
	if err != nil {
		return false
	}
	defer lease.Close()
	return machine.Local.SinceBoot()-lease.LoopTime() < period
}
