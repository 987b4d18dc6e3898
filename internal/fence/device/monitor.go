package device

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/fence"
)

// Monitor runs the device's monitor action for the start, probe or monitor of its resource, and returns nil if the
// device works. interval is that of a recurring monitor, or 0. As in Pacemaker, the timeout begins when the device is
// free. The error is context.DeadlineExceeded if an installed agent timed out. The result also counts as a test of the
// device on this node.
func (r *Runner) Monitor(ctx context.Context, d fence.Device, timeout, interval time.Duration) error {
	resolved, err := r.withSecrets(d)
	if err != nil {
		r.Tested(d, err)
		return err
	}
	h := r.newHandle(resolved, noTarget, forMonitor)
	defer h.close()
	acquired, err := h.acquire(ctx)
	if err != nil {
		return fmt.Errorf("wait for other actions on the device to finish: %w", err)
	}
	start := time.Now()
	timedOut, err := h.monitor(acquired, timeout)
	h.close()                           // before r.Monitored, after which another member may test the device
	if ctx.Err() != nil && err != nil { // an interrupted monitor says nothing about the device
		return ctx.Err()
	}
	r.Tested(d, err)
	switch {
	case err == nil:
		r.Monitored(d.ID, fence.MonitorRun{Interval: interval, Timeout: timeout, Duration: time.Since(start)})
	case timedOut && !h.isBuiltInIPMI():
		return context.DeadlineExceeded
	}
	return err
}

// monitor runs the monitor action. pcmk_monitor_timeout takes precedence over timeout.
func (h *handle) monitor(ctx context.Context, timeout time.Duration) (timedOut bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, actionTimeout(h.device, "monitor", timeout))
	defer cancel()
	err = h.runReadOnly(ctx, "monitor", noTarget).err()
	return errors.Is(ctx.Err(), context.DeadlineExceeded), err
}

// Test tests a device and passes the result to r.Tested. There is no result if the device is in use or backs off, or if
// the test has to yield.
//
// An installed agent also yields at the end of the request's window. The built-in IPMI agent does not have to: it holds
// no session while a BMC is unreachable, and the next monitor would wait for a free session.
func (r *Runner) Test(ctx context.Context, d fence.Device, req fence.TestRequest) {
	resolved, err := r.withSecrets(d)
	if err != nil {
		r.Tested(d, err)
		return
	}
	if req.First {
		r.endBackoff(d.ID)
	}
	h := r.newHandle(resolved, noTarget, forTest)
	defer h.close()
	if h.backsOff() {
		return
	}
	ctx, err = h.acquire(ctx)
	if err != nil {
		return
	}
	if !h.isBuiltInIPMI() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(req.WindowMS)*time.Millisecond)
		defer cancel()
	}
	_ = h.test(ctx, d, time.Duration(req.TimeoutMS)*time.Millisecond)
}

// test runs the monitor action, and passes the result to Runner.Tested unless the action was interrupted. configured is
// the device without its secrets, because the fencer matches the result with the parameters in the CIB.
func (h *handle) test(ctx context.Context, configured fence.Device, timeout time.Duration) error {
	_, err := h.monitor(ctx, timeout)
	wasInterrupted := err != nil && ctx.Err() != nil
	if !wasInterrupted {
		h.runner.Tested(configured, err)
	}
	return err
}
