package undo

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
)

// ownerInterval is the time between two checks of the processes that own overrides.
const ownerInterval = 200 * time.Millisecond

// OwnerWatcher tells the DC about each command on this node that has exited without ending its overrides.
type OwnerWatcher struct {
	Log       *slog.Logger
	Processes machine.Processes
	// Owners returns the result of override.Owners for this node.
	Owners func(context.Context) ([]override.Owner, error)
	Submit func(context.Context, txn.Request) (cib.Version, error)
}

// WatchOwners runs w until ctx is done. It calls w.Owners after each value from changed, and after an owner has exited.
func WatchOwners[T any](ctx context.Context, w OwnerWatcher, changed <-chan T) error {
	var owners []override.Owner
	for isOutdated := false; ; {
		var poll <-chan time.Time
		if isOutdated {
			poll = time.After(retryInterval)
		} else if len(owners) > 0 {
			poll = time.After(ownerInterval)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
			isOutdated = true
		case <-poll:
		}
		if isOutdated || slices.ContainsFunc(owners, w.hasExited) {
			var err error
			owners, err = w.reportExits(ctx)
			if isOutdated = err != nil; isOutdated && ctx.Err() == nil {
				w.Log.Debug("failed to check the commands with temporary changes; retrying", "err", err)
			}
		}
	}
}

func (w OwnerWatcher) hasExited(o override.Owner) bool {
	return o.PID != 0 && !machine.IsRunning(w.Processes, o.PID, o.StartTime)
}

// reportExits reports the owners that have exited, and returns the others.
func (w OwnerWatcher) reportExits(ctx context.Context) (running []override.Owner, err error) {
	owners, err := w.Owners(ctx)
	for _, o := range owners {
		if !w.hasExited(o) {
			running = append(running, o)
		} else if _, err = w.Submit(ctx, txn.Request{Client: "gpcs", User: "hacluster", Automatic: true,
			Ops: []cib.Op{override.Expiry{Step: override.Abandon, Owner: o}.Op()}}); err != nil {
			break
		}
	}
	return running, err
}
