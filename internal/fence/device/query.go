package device

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// query runs an administrator's query, which must not change the device. target may be "". The device's own timeout for
// action takes precedence over timeout. Fencing with the device cancels the query.
func (r *Runner) query(ctx context.Context, d fence.Device, action, target string, timeout time.Duration, run func(context.Context, *handle) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(d.TimeoutMS(timeout.Milliseconds(), action))*time.Millisecond)
	defer cancel()
	d, err := r.withSecrets(d)
	if err != nil {
		return err
	}
	u := r.newHandle(d, target, forAdminQuery)
	defer u.close()
	if ctx, err = u.acquire(ctx); err == nil {
		err = run(ctx, u)
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// Query runs the monitor action of a device, and returns nil if the device works. If the action completes, Query passes
// the result to r.Tested.
func (r *Runner) Query(ctx context.Context, d fence.Device, timeout time.Duration) error {
	return r.query(ctx, d, "monitor", "", timeout, func(ctx context.Context, u *handle) error {
		err := u.runReadOnly(ctx, "monitor", "").err()
		if ctx.Err() == nil {
			r.Tested(d, err)
		}
		return err
	})
}

// Targets runs the list action of a device, and returns the names and aliases of the machines that it controls.
func (r *Runner) Targets(ctx context.Context, d fence.Device, timeout time.Duration) (targets []string, err error) {
	err = r.query(ctx, d, "list", "", timeout, func(ctx context.Context, u *handle) error {
		res := u.runReadOnly(ctx, "list", "")
		if res.ok() {
			targets = u.listedNames(res)
		}
		return res.err()
	})
	return targets, err
}

// SystemGUID returns the GUID of the machine that a device controls, in hexadecimal. The result is "" if the device does not use the
// built-in IPMI agent, or if its BMC does not support the command. The query counts as a test of the device. It logs in once,
// yields to every other use, and does not run after a refused login.
func (r *Runner) SystemGUID(ctx context.Context, d fence.Device, timeout time.Duration) (string, error) {
	resolved, err := r.withSecrets(d)
	if err != nil {
		return "", err
	}
	u := r.newHandle(resolved, "", forTest)
	defer u.close()
	if u.session == nil || u.session.bmc.host == "" {
		return "", nil
	}
	if u.backsOff() {
		return "", errors.New("the BMC has refused the last login")
	}
	if ctx, err = u.acquire(ctx); err != nil {
		return "", err
	}
	if _, err = u.monitor(ctx, timeout); err == nil || ctx.Err() == nil {
		r.Tested(d, err)
	}
	if err != nil || u.session.client == nil {
		return "", err
	}
	guid, _ := u.session.client.SystemGUID(ctx) // the command is optional, and a BMC may ignore it
	return hex.EncodeToString(guid), nil
}

// CanFence reports whether a device can fence target. It queries the agent if the configuration is not enough to decide.
func (r *Runner) CanFence(ctx context.Context, d fence.Device, target string, timeout time.Duration) (can bool, err error) {
	if answer := d.CanFence(target); answer != fence.Ask {
		return answer == fence.Yes, nil
	}
	err = r.query(ctx, d, "list", target, timeout, func(ctx context.Context, u *handle) (err error) {
		can, _, err = u.queryCanFence(ctx, target)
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
