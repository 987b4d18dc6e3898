package executor

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/engine/runner"
)

const (
	// demoteAllTimeout limits a demotion in StopAll. Cluster commands fail meanwhile, and pgsql retries one forever before it
	// stops the server.
	demoteAllTimeout = 5 * time.Second
	// stopAllTimeout is the timeout that an agent sees in StopAll, so that it soon uses force. It is not killed before its
	// configured timeout.
	stopAllTimeout = time.Minute
)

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
		out := e.opts.Runner.Run(ctx, e.stopAllRequest(doc, op))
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

func (e *Executor) stopAllRequest(doc *cib.Document, op ophistory.Op) runner.Request {
	req := runner.Request{Rsc: op.Rsc, Action: op.Operation, Timeout: demoteAllTimeout, Attrs: op.Attrs, Epoch: e.opts.Runner.Epoch()}
	if op.Operation != ophistory.Stop {
		return req
	}
	req.Timeout, req.KillsLeftovers = stopAllTimeout, true
	req.Attrs = append(slices.Clone(op.Attrs), value.Attr{Name: "CRM_meta_timeout", Value: strconv.FormatInt(stopAllTimeout.Milliseconds(), 10)})
	if primitive, _, _ := strings.Cut(op.Rsc.ID, ":"); doc != nil {
		req.Timeout = max(req.Timeout, option.NewReader(doc).Operation(primitive, op.Operation, time.Now().Unix()).Timeout())
	}
	return req
}
