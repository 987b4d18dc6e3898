package device

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

var errNeededForFencing = errors.New("the query was canceled because the device is needed for fencing")

// query runs an administrator's query, which must not change the device. The device's own timeout for action takes
// precedence over timeout. Fencing with the device cancels the query.
func (r *Runner) query(ctx context.Context, d fence.Device, action string, timeout time.Duration, run func(context.Context, *handle) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.mu.Lock()
	r.queries[&cancel] = d.ID
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.queries, &cancel)
	}()
	ctx, stop := context.WithTimeout(ctx, time.Duration(d.TimeoutMS(timeout.Milliseconds(), action))*time.Millisecond)
	defer stop()
	d, err := r.withSecrets(d)
	if err != nil {
		return err
	}
	release, err := r.acquire(ctx, d)
	if err == nil {
		defer release()
		u := r.newHandle(d, "")
		defer u.close()
		err = run(ctx, u)
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// Query runs the monitor action of a device, and returns nil if the device works.
func (r *Runner) Query(ctx context.Context, d fence.Device, timeout time.Duration) error {
	return r.query(ctx, d, "monitor", timeout, func(ctx context.Context, u *handle) error {
		return u.runReadOnly(ctx, "monitor", "").err()
	})
}

// Targets runs the list action of a device, and returns the names and aliases of the machines that it controls.
func (r *Runner) Targets(ctx context.Context, d fence.Device, timeout time.Duration) (targets []string, err error) {
	err = r.query(ctx, d, "list", timeout, func(ctx context.Context, u *handle) error {
		res := u.runReadOnly(ctx, "list", "")
		if res.ok() {
			targets = slices.DeleteFunc(fence.SplitList(u.d.Hide(res.out)), func(word string) bool {
				return strings.EqualFold(word, fence.On) || strings.EqualFold(word, fence.Off) // the power status
			})
		}
		return res.err()
	})
	return targets, err
}

// CanFence reports whether a device can fence target. It queries the agent if the configuration is not enough to decide.
func (r *Runner) CanFence(ctx context.Context, d fence.Device, target string, timeout time.Duration) (can bool, err error) {
	if answer := d.CanFence(target); answer != fence.Ask {
		return answer == fence.Yes, nil
	}
	err = r.query(ctx, d, "list", timeout, func(ctx context.Context, u *handle) (err error) {
		u = r.newHandle(u.d, target) // the address of a BMC can depend on the target
		defer u.close()
		can, err = u.queryCanFence(ctx, target)
		return err
	})
	return can, err
}

func (r result) err() error {
	if r.ok() {
		return nil
	}
	return errors.New(r.reason)
}

// queryWatchdog runs an action of a fence_watchdog device. It fails for all actions that fence, because only the
// fencer can know when a node's watchdog has expired.
func (r *Runner) queryWatchdog(d fence.Device, action string) result {
	switch action {
	case "list":
		return result{out: d.Params["pcmk_host_list"]}
	case "monitor":
		settings, err := watchdog.Load(r.root)
		switch {
		case r.Node == "" || d.CanFence(r.Node) != fence.Yes:
		case err != nil:
			return result{code: exitFailed, reason: err.Error()}
		case !settings.Enabled:
			return result{code: exitFailed, reason: "SBD is not enabled on this node; run 'pcs stonith sbd enable'"}
		}
		return result{}
	}
	return result{code: exitFailed, reason: fmt.Sprintf("%s does not support the action %q", d.Agent, action)}
}
