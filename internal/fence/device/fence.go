package device

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// Order is a fence.Order with the context that this node needs to execute it.
type Order struct {
	fence.Order
	// Reboot is true if the order is part of a reboot of the target.
	Reboot bool
	// IsValid is called before each attempt and reports whether the order is still in force. If it is nil, the order is
	// always valid. Without this check, an order from a lost DC could power off a node that the next DC has already
	// fenced and that is running again.
	IsValid func() bool
}

// staleReply is the reply to an order that is no longer valid.
var staleReply = fence.Reply{Stale: true, Reason: "the node that sent the order is no longer the DC, or this node has lost its lease"}

func (o Order) valid() bool { return o.IsValid == nil || o.IsValid() }

// The interval between status polls doubles from firstPause to statusPause. Many machines power off immediately, but a
// slow BMC should not be polled constantly.
const (
	firstPause  = 10 * time.Millisecond
	statusPause = 250 * time.Millisecond
)

// Fence executes an order whose DelayMS has already passed. If requested, it first checks that the device can fence the
// target. It then runs the action and, if the agent allows, verifies the result. It returns within the order's timeout.
func (r *Runner) Fence(ctx context.Context, o Order) fence.Reply {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(o.TimeoutMS)*time.Millisecond)
	defer cancel()
	var err error
	if o.Device, err = r.withSecrets(o.Device); err != nil {
		return fence.Reply{Reason: err.Error()}
	}
	r.cancelQueries(o.Device.ID)
	if delay := r.preActionDelay(ctx, o); !wait(ctx, delay) {
		return fence.Reply{Reason: fmt.Sprintf("the device's own delay (%v) exceeds the action's timeout", delay)}
	}
	release, err := r.acquire(ctx, o.Device)
	if err != nil {
		return fence.Reply{Reason: "timed out while the device was busy with other actions"}
	}
	defer release()
	if !o.valid() {
		return staleReply
	}
	u := r.newHandle(o.Device, o.Target)
	defer u.close()
	if o.NeedsHostCheck {
		if ok, refusal := u.checkTarget(ctx, o); !ok {
			return refusal
		}
	}
	if o.Action == fence.Status {
		return u.checkPower(ctx, o)
	}
	start := time.Now()
	reply := u.execute(ctx, o)
	reply.TimedOut = !reply.OK && errors.Is(ctx.Err(), context.DeadlineExceeded)
	r.log.Info("fence action completed", "device", o.Device.ID, "op", o.Action, "target", o.Target, "ok", reply.OK,
		"verified", reply.Verified, "reason", reply.Reason, "ms", time.Since(start).Milliseconds())
	return reply
}

// preActionDelay returns how long to wait before the action. Before off or reboot, that is the delay parameter of the
// built-in IPMI agent; installed agents apply it themselves. Before the on step of a reboot, it is power_wait, because
// a power supply that is still shutting down ignores "on".
func (r *Runner) preActionDelay(ctx context.Context, o Order) time.Duration {
	if o.Action == fence.Status {
		return 0
	}
	if o.Action != fence.On {
		if b, builtIn := r.builtIn(o.Device, o.Target); builtIn {
			return b.delay
		}
		return 0
	}
	if !o.Reboot {
		return 0
	}
	fallback := time.Duration(0)
	if m, err := r.metadata(ctx, o.Device.Agent); err == nil {
		if p := m.Parameter("power_wait"); p != nil {
			if ms, ok := value.Milliseconds(p.Default); ok {
				fallback = time.Duration(ms) * time.Millisecond
			}
		}
	}
	return durationParam(o.Device, "power_wait", fallback)
}

// withSecrets returns d with its cibsecret placeholders replaced by the values stored on this node.
func (r *Runner) withSecrets(d fence.Device) (fence.Device, error) {
	params := maps.Clone(d.Params)
	for name, value := range params {
		plain, err := catalog.Finder{Root: r.root}.Secret(d.ID, name, value)
		if err != nil {
			return d, err
		}
		params[name] = plain
		if plain != value {
			d.Stashed = append(slices.Clip(d.Stashed), plain)
		}
	}
	d.Params = params
	return d, nil
}

// Monitor runs the device's monitor action and returns nil if the device works. It reports the result to r.Tested.
func (r *Runner) Monitor(ctx context.Context, d fence.Device, timeout time.Duration) error {
	timeout = time.Duration(d.TimeoutMS(timeout.Milliseconds(), "monitor")) * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	d, err := r.withSecrets(d)
	if err != nil {
		r.Tested(d, err)
		return err
	}
	release, err := r.acquire(ctx, d)
	if err != nil {
		return fmt.Errorf("wait for other actions on the device to finish: %w", err)
	}
	defer release()
	u := r.newHandle(d, "")
	defer u.close()
	err = u.runReadOnly(ctx, "monitor", "").err()
	if !errors.Is(ctx.Err(), context.Canceled) {
		r.Tested(d, err)
	}
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// Test runs a periodic test of a device with Monitor, which passes the result to r.Tested. It does nothing if the
// device is busy, and fencing with the device cancels it.
func (r *Runner) Test(ctx context.Context, d fence.Device, timeout time.Duration) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r.mu.Lock()
	semaphore, busy := r.semaphores[d.ID], r.tests[d.ID] != nil
	if busy = busy || semaphore != nil && len(semaphore) == cap(semaphore); !busy {
		r.tests[d.ID] = cancel
	}
	r.mu.Unlock()
	if busy {
		return
	}
	_ = r.Monitor(ctx, d, timeout)
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.tests, d.ID)
}

// cancelQueries cancels the running Test and all queries of a device.
func (r *Runner) cancelQueries(device string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if cancel := r.tests[device]; cancel != nil {
		cancel()
	}
	for cancel, id := range r.queries {
		if id == device {
			(*cancel)(errNeededForFencing)
		}
	}
}

// wait sleeps for d. It returns false if ctx is done first.
func wait(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
