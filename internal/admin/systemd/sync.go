package systemd

import (
	"context"
	"slices"
	"time"
)

const (
	// syncTimeout limits one synchronization of the units with the running components.
	syncTimeout = 20 * time.Second
	// retryMax is the maximum delay between synchronizations while a unit is changing state.
	retryMax = 10 * time.Second
	// recheckInterval is the delay before synchronized units are checked again. A unit's process may have been killed
	// in the meantime.
	recheckInterval = time.Minute
	// maxRetries is the maximum number of retries for a unit that does not reach the wanted state.
	maxRetries = 10
)

// Changed notifies the Keeper that the set of running components may have changed. It does not block.
func (k *Keeper) Changed() {
	select {
	case k.changed <- struct{}{}:
	default: // a synchronization is already pending
	}
}

// Sync is like Changed, but waits until the units match the running components or are changing state. Do not call it
// while handling a unit's command, because that unit is waiting for the command to finish.
func (k *Keeper) Sync(ctx context.Context) {
	if !k.present() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	done := make(chan struct{})
	select {
	case k.syncRequests <- done:
	case <-k.exited:
		return
	case <-ctx.Done():
		k.Changed()
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// Run synchronizes the units after each change until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	defer close(k.exited)
	retry := time.NewTimer(time.Hour)
	defer retry.Stop()
	for tries := 0; ; {
		var done chan struct{}
		select {
		case <-ctx.Done():
			return nil
		case done = <-k.syncRequests:
			tries = 0
		case <-k.changed:
			tries = 0
		case <-retry.C:
		}
		settled := !k.present() || k.syncUnits(ctx)
		switch tries++; {
		case settled:
			retry.Reset(recheckInterval)
		case tries <= maxRetries:
			retry.Reset(min(time.Duration(tries)*time.Second, retryMax))
		}
		if done != nil {
			close(done)
		}
	}
}

// syncUnits starts and stops units to match the running components. It returns false if it must be retried, because a
// unit is changing state or a request failed.
func (k *Keeper) syncUnits(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	conn, err := k.connect(ctx)
	if err != nil {
		k.opts.Log.Warn("failed to connect to systemd; the corosync and pacemaker units may show a stale state", "err", err)
		return false
	}
	defer conn.Close()
	want := k.opts.Want()
	steps := []unitGoal{{Corosync, want.Corosync}, {Pacemaker, want.Pacemaker}, {Qdevice, want.Qdevice}}
	if !want.Corosync { // the other units require corosync.service, so stop it last
		slices.Reverse(steps)
	}
	for _, s := range steps {
		if !k.syncUnit(ctx, conn, s) {
			return false
		}
	}
	return true
}

// unitGoal is the wanted state of a component's unit.
type unitGoal struct {
	component string
	active    bool
}

// syncUnit starts or stops one unit if its state differs from the goal, and reports whether the unit is now in that
// state. It skips a unit that is changing state, because that unit's job sends its own command to the daemon.
func (k *Keeper) syncUnit(ctx context.Context, conn manager, s unitGoal) bool {
	unit := unitOf(s.component)
	p, err := conn.GetUnitPropertiesContext(ctx, unit)
	if err != nil {
		k.opts.Log.Warn("failed to get systemd unit properties", "unit", unit, "err", err)
		return false
	}
	switch p["ActiveState"] {
	case "activating", "deactivating", "reloading":
		return false
	case "active":
		if s.active {
			return true
		}
	default:
		if !s.active {
			return true
		}
	}
	j, begin := job{"stop", s.component}, conn.StopUnitContext
	if s.active {
		j, begin = job{"start", s.component}, conn.StartUnitContext
	}
	k.setJob(j)
	defer k.setJob(job{})
	done := make(chan string, 1)
	// The mode "fail" does not replace queued jobs, in particular the jobs of a system shutdown.
	if _, err := begin(ctx, unit, "fail", done); err != nil {
		k.opts.Log.Warn("failed to start or stop systemd unit", "unit", unit, "do", j.do, "err", err)
		return false
	}
	select {
	case result := <-done:
		return result == "done"
	case <-ctx.Done():
		return false
	}
}
