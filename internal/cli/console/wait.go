package console

import (
	"context"
	"strconv"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
	"gpcs/internal/status/explain"
)

// DefaultWaitTimeout is the timeout of --wait without a value.
const DefaultWaitTimeout = command.DefaultWaitTimeout

// WaitSeconds returns the timeout given with --wait. The result is negative if the option is absent. It is 0, meaning
// DefaultWaitTimeout, if the option has no value.
func (c *Call) WaitSeconds() (time.Duration, error) {
	v, given := c.Value("--wait")
	if !given {
		return -1, nil
	}
	if _, file := c.Value("-f"); file {
		return -1, Fail("Cannot use '-f' together with '--wait'")
	}
	if v == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < 0 {
		return -1, Fail("'%s' is not a valid number of seconds to wait", v)
	}
	return value.Seconds(n), nil
}

// ResourceWait is like WaitSeconds, but also prints pcs's deprecation warning for --wait in resource commands.
func (c *Call) ResourceWait() (time.Duration, error) {
	if c.Has("--wait") {
		c.Report(report.NewDeprecation("DEPRECATED_OPTION", "Using '--wait' is deprecated. Instead, use the 'pcs status wait' command to wait "+
			"for the cluster to settle into stable state. Use the 'pcs status query resource' commands to verify that the "+
			"resource is in the expected state after the wait."))
	}
	return c.WaitSeconds()
}

// EditCIBAndWait applies an edit. Unless wait is negative, it then waits for the cluster and fails if the edit has
// made a resource fail.
func (c *Call) EditCIBAndWait(ctx context.Context, wait time.Duration, edit command.Edit) error {
	return command.WaitFor(wait).AfterEdit(ctx, c, nil, edit)
}

// EditCIBAndExpect is like EditCIBAndWait for an edit of one resource, and also reports where the resource runs. If
// running is not nil, it fails unless the resource is running (true) or stopped (false) as specified.
func (c *Call) EditCIBAndExpect(ctx context.Context, wait time.Duration, id string, running *bool, edit command.Edit) error {
	if running == nil {
		return command.WaitFor(wait).AfterEdit(ctx, c, []string{id}, edit)
	}
	if err := c.EditCIB(ctx, edit); err != nil {
		return err
	}
	return command.WaitFor(wait).Await(ctx, c, []string{id}, *running)
}

// WaitApplied waits until the cluster is idle. A timeout of zero selects DefaultWaitTimeout.
func (c *Call) WaitApplied(ctx context.Context, timeout time.Duration) error {
	return command.WaitApplied(ctx, c, timeout)
}

// ResourceWaitOption is like ResourceWait, but returns the timeout as a command.Wait.
func (c *Call) ResourceWaitOption() (command.Wait, error) {
	timeout, err := c.ResourceWait()
	return command.WaitFor(timeout), err
}

// showPendingActions periodically updates the progress line with the cluster's pending actions, until ctx is canceled.
func (c *Call) showPendingActions(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(2 * progressAfter):
		}
		if doc, err := LiveCIB(ctx, c); err == nil {
			c.Progress.setPending(explain.InProgress(doc, c.Clock()))
		}
	}
}
