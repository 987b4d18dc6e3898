package actions

import (
	"context"
	"time"

	"gpcs/internal/agent/postgresql/server"
)

// In maintenance mode, the cluster cancels every monitor but the primary's. Without it, commits would wait for a stopped
// standby until the maintenance ends. That monitor only removes absent standbys from the synchronous set. It starts and
// stops nothing, and reports no failure, because the administrator may stop the server.

// monitorUnlessExcused runs the monitor, and drops the failure of a primary that is in maintenance mode. The first
// monitor after the maintenance finds a failure that is still there.
func (i *instance) monitorUnlessExcused(ctx context.Context) error {
	err := i.monitor(ctx)
	if err == nil || i.isProbe() || !i.isPromoted() {
		return err
	}
	// The monitor may have used up its time. The wait for the CIB also delays the recovery from a real failure.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(time.Second, i.configuredTimeout()-i.timeout()))
	defer cancel()
	v, readErr := i.readCluster(ctx)
	if readErr != nil || !v.me.IsInMaintenance {
		return err
	}
	i.exitCode = runningPromoted
	return i.tolerate(i.publishOutages(ctx, v, server.PrimaryState{}))
}

// tendInMaintenance replaces the primary's periodic work. queryErr is the error in reading state.
func (i *instance) tendInMaintenance(ctx context.Context, v *view, state server.PrimaryState, queryErr error) error {
	if queryErr == nil && v.Record.Primary == i.node() {
		if err := i.adaptStandbys(ctx, v, state); err != nil {
			i.logf("cannot change the synchronous set: %v", err) // the status shows if commits wait
		}
	}
	return i.publishOutages(ctx, v, state)
}

// publishOutages updates only those fields of the status that noteOutages sets. A zero state clears them.
func (i *instance) publishOutages(ctx context.Context, v *view, state server.PrimaryState) error {
	status := v.me.Status
	if status.State == "" { // a probe restores it
		return nil
	}
	i.noteOutages(state, &status)
	return i.publish(ctx, v, status)
}
