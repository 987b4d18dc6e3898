package console

import (
	"context"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/status/decisions"
)

// DefaultWaitTimeout is the timeout of --wait without a value.
const DefaultWaitTimeout = command.DefaultWaitTimeout

// WaitApplied waits until the cluster is idle. A timeout of zero selects DefaultWaitTimeout.
func (c *Call) WaitApplied(ctx context.Context, timeout time.Duration) error {
	return command.WaitApplied(ctx, c, timeout)
}

// showPendingActions periodically updates the progress line with the cluster's pending actions, until ctx is canceled.
func (c *Call) showPendingActions(ctx context.Context) {
	for {
		if !ctxtime.Sleep(ctx, 2*progressAfter) {
			return
		}
		if doc, err := LiveCIB(ctx, c); err == nil {
			c.Progress.setPending(decisions.InProgress(doc, c.Clock()))
		}
	}
}

// WaitSeconds returns the timeout given with --wait. See command.Input.
func (c *Call) WaitSeconds() (time.Duration, error) { return c.Input().WaitSeconds() }
