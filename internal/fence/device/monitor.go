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
// free. The error is context.DeadlineExceeded if an installed agent timed out.
func (r *Runner) Monitor(ctx context.Context, d fence.Device, timeout, interval time.Duration) error {
	resolved, err := r.withSecrets(d)
	if err != nil {
		r.Tested(d, err)
		return err
	}
	u := r.newHandle(resolved, "", forMonitor)
	defer u.close()
	acquired, err := u.acquire(ctx)
	if err != nil {
		return fmt.Errorf("wait for other actions on the device to finish: %w", err)
	}
	start := time.Now()
	timedOut, err := u.monitor(acquired, timeout)
	u.close()
	if ctx.Err() != nil && err != nil {
		return ctx.Err()
	}
	r.Tested(d, err)
	switch {
	case err == nil:
		r.Monitored(d.ID, fence.MonitorRun{Interval: interval, Timeout: timeout, Duration: time.Since(start)})
	case timedOut && u.session == nil:
		return context.DeadlineExceeded
	}
	return err
}

// monitor runs the monitor action. pcmk_monitor_timeout takes precedence over timeout.
func (u *handle) monitor(ctx context.Context, timeout time.Duration) (timedOut bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(u.d.TimeoutMS(timeout.Milliseconds(), "monitor"))*time.Millisecond)
	defer cancel()
	err = u.runReadOnly(ctx, "monitor", "").err()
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
	u := r.newHandle(resolved, "", forTest)
	defer u.close()
	if u.backsOff() {
		return
	}
	if ctx, err = u.acquire(ctx); err != nil {
		return
	}
	if u.session == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(req.WindowMS)*time.Millisecond)
		defer cancel()
	}
	if _, err = u.monitor(ctx, time.Duration(req.TimeoutMS)*time.Millisecond); err == nil || ctx.Err() == nil {
		r.Tested(d, err)
	}
}
