package executor

import (
	"context"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/engine/runner"
)

// minStopAllTimeout is the shortest timeout in StopAll. The agents' cluster commands fail meanwhile, and some agents retry them.
const minStopAllTimeout = time.Minute

// StopAll demotes and stops all resources that were last seen active on this node or whose start did not succeed, in reverse
// start order. doc supplies the timeouts, and may be nil. StopAll skips the resources in keep, and returns those that failed
// to stop. It must not be called while Run is running.
//
// It is intended for a node whose resources the other nodes are recovering. It therefore continues after a failure, because
// each resource that stays active may run twice.
func (e *Executor) StopAll(ctx context.Context, doc *cib.Document, keep ...string) (failed []string) {
	e.mu.Lock()
	e.core.Close() // prevents adopting operations in flight; the runner waits for them before each stop
	stops := e.core.Stops()
	e.mu.Unlock()
	for _, op := range stops {
		if slices.Contains(keep, op.Rsc.ID) {
			continue
		}
		out := e.opts.Runner.Run(ctx, runner.Request{Rsc: op.Rsc, Action: op.Operation, Timeout: stopAllTimeout(doc, op), Attrs: op.Attrs,
			Epoch: e.opts.Runner.Epoch()})
		e.logResult(ophistory.Result{Op: op, Outcome: out})
		switch {
		case op.Operation != ophistory.Stop:
		case out.Status != cib.ExecDone || out.RC != ophistory.RCOK:
			failed = append(failed, op.Rsc.ID)
		default:
			e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Stopped(now, op.Rsc.ID) })
		}
	}
	return failed
}

func stopAllTimeout(doc *cib.Document, op ophistory.Op) time.Duration {
	if doc == nil {
		return minStopAllTimeout
	}
	primitive, _, _ := strings.Cut(op.Rsc.ID, ":")
	return max(minStopAllTimeout, option.NewReader(doc).Operation(primitive, op.Operation, time.Now().Unix()).Timeout())
}
