package daemon

import (
	"context"

	"gpcs/internal/api"
)

// ReportTimerRun records that the job of a timer is about to start on this node, or has ended. It fails unless cluster services are running.
func (d *Daemon) ReportTimerRun(ctx context.Context, run api.TimerRun) (api.TimerRunResult, error) {
	i, err := d.running()
	if err != nil {
		return api.TimerRunResult{}, err
	}
	return i.resources.timers.Report(ctx, run)
}
