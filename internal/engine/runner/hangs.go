package runner

import (
	"context"
	"errors"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/hang"
)

// detectHang returns the outcome of an action. It turns the success of a recurring monitor into a failure if the resource's health check
// shows that the resource has hung; see package hang.
func (r *Runner) detectHang(ctx context.Context, req Request, out ophistory.Outcome) ophistory.Outcome {
	id := req.Rsc.ID
	switch {
	case r.opts.CompareHealth == nil:
		return out
	case req.Action == ophistory.Start:
		r.suspicions.Store(id, &hang.Suspicion{StartedAt: time.Now()})
		return out
	case req.Action == ophistory.Stop:
		r.suspicions.Delete(id)
		return out
	case req.Action != ophistory.Monitor || req.isProbe() || !out.Active() || out.RC != ophistory.RCOK:
		return out
	}
	failing := r.checks.failing()
	if len(failing) == 0 {
		return out
	}
	comparison := r.opts.CompareHealth(id)
	check, isFailing := failing[comparison.Check]
	if !isFailing {
		return out
	}
	suspicion, _ := r.suspicions.LoadOrStore(id, &hang.Suspicion{})
	switch suspicion.(*hang.Suspicion).Observe(time.Now(), check.passedAt, comparison) {
	case hang.Hung:
		return failed("its check %s fails on this node (%v), but passes on %s", comparison.Check, check.failure, comparison.PassesOn)
	case hang.HungIfSilent:
		if r.isSilent(ctx, req, check) {
			return failed("its check %s has got no response within %v", comparison.Check, hang.ResponseTimeout)
		}
	}
	return out
}

// isSilent repeats a check that has timed out with a longer timeout, and reports whether it times out again. A command is not repeated,
// because its runs must not overlap. Neither is a check whose repetition could make the monitor time out.
func (r *Runner) isSilent(ctx context.Context, req Request, check checkState) bool {
	if check.cfg.Command != "" || !errors.Is(check.failure, errNoResponse) || req.Timeout <= hang.ResponseTimeout {
		return false
	}
	check.cfg.Timeout = hang.ResponseTimeout
	return errors.Is(r.newProbe(req.Rsc.ID, check.cfg)(ctx), errNoResponse) && ctx.Err() == nil
}
