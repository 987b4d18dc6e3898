package runner

import (
	"context"
	"errors"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// runStonith runs a resource action of a fence device. A device that is started on a node is monitored there, and that
// node is preferred for fencing with it. No process runs between monitors, so the started state exists only in this
// daemon's memory.
func (r *Runner) runStonith(ctx context.Context, req Request) ophistory.Outcome {
	id := req.Rsc.ID
	switch req.Action {
	case ophistory.Stop:
		r.startedDevices.Delete(id)
		return ophistory.Outcome{}
	case ophistory.Start:
	case ophistory.Monitor:
		if _, started := r.startedDevices.Load(id); req.isProbe() && !started {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
	default:
		return unimplemented(req.Action)
	}
	d := fence.Device{ID: id, Agent: req.Rsc.Type, Params: map[string]string{}}
	for _, a := range req.Attrs {
		if !strings.HasPrefix(a.Name, "CRM_meta_") {
			d.Params[a.Name] = a.Value
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if req.Abort != nil {
		go func() {
			select {
			case <-req.Abort:
				cancel()
			case <-ctx.Done():
			}
		}()
	}
	err := r.devices.Monitor(ctx, d, req.Timeout, time.Duration(req.IntervalMS)*time.Millisecond)
	switch {
	case err == nil:
		r.startedDevices.Store(id, true)
		return ophistory.Outcome{}
	case ctx.Err() != nil:
		return cancelled()
	}
	if req.Action == ophistory.Start {
		r.startedDevices.Delete(id)
	}
	out := ophistory.Outcome{RC: ophistory.RCError, Reason: err.Error()}
	if errors.Is(err, context.DeadlineExceeded) {
		out.Status, out.Reason = cib.ExecTimeout, "Fence agent did not complete within "+formatDuration(req.Timeout)
	}
	return out
}
