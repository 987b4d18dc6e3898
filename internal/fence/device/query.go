package device

import (
	"context"
	"encoding/hex"
	"errors"
	"time"

	"gpcs/internal/fence"
)

// query runs an administrator's query, which must not change the device. target may be "". The device's own timeout for
// action takes precedence over timeout. Fencing with the device cancels the query.
func (r *Runner) query(
	ctx context.Context, d fence.Device, action, target string, timeout time.Duration,
	run func(context.Context, *handle) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, actionTimeout(d, action, timeout))
	defer cancel()
	resolved, err := r.withSecrets(d)
	if err != nil {
		return err
	}
	h := r.newHandle(resolved, target, forAdminQuery)
	defer h.close()
	ctx, err = h.acquire(ctx)
	if err == nil {
		err = run(ctx, h)
	}
	if err != nil && ctx.Err() != nil { // report why the query was interrupted, instead of how the agent ended
		return context.Cause(ctx)
	}
	return err
}

// actionTimeout returns the device's pcmk_ACTION_timeout, or fallback if that is not set.
func actionTimeout(d fence.Device, action string, fallback time.Duration) time.Duration {
	return time.Duration(d.TimeoutMS(fallback.Milliseconds(), action)) * time.Millisecond
}

// Query runs the monitor action of a device, and returns nil if the device works. If the action completes, Query passes
// the result to r.Tested.
func (r *Runner) Query(ctx context.Context, d fence.Device, timeout time.Duration) error {
	return r.query(ctx, d, "monitor", noTarget, timeout, func(ctx context.Context, h *handle) error {
		err := h.runReadOnly(ctx, "monitor", noTarget).err()
		if ctx.Err() == nil {
			r.Tested(d, err)
		}
		return err
	})
}

// Targets runs the list action of a device, and returns the names and aliases of the machines that it controls.
func (r *Runner) Targets(ctx context.Context, d fence.Device, timeout time.Duration) (targets []string, err error) {
	err = r.query(ctx, d, "list", noTarget, timeout, func(ctx context.Context, h *handle) error {
		res := h.runReadOnly(ctx, "list", noTarget)
		if res.ok() {
			targets = h.listedNames(res)
		}
		return res.err()
	})
	return targets, err
}

// SystemGUID returns the GUID of the machine that a device controls, in hexadecimal. The result is "" if the device
// does not use the built-in IPMI agent, or if its BMC does not support the command. The query counts as a test of the
// device. It logs in once, yields to every other use, and does not run after a refused login.
func (r *Runner) SystemGUID(ctx context.Context, d fence.Device, timeout time.Duration) (string, error) {
	resolved, err := r.withSecrets(d)
	if err != nil {
		return "", err
	}
	h := r.newHandle(resolved, noTarget, forTest)
	defer h.close()
	if !h.isBuiltInIPMI() || h.session.bmc.host == "" { // with port_as_ip, the device has no BMC of its own
		return "", nil
	}
	if h.backsOff() {
		return "", errors.New("the BMC has refused the last login")
	}
	ctx, err = h.acquire(ctx)
	if err != nil {
		return "", err
	}
	err = h.test(ctx, d, timeout)
	if err != nil || h.session.client == nil {
		return "", err
	}
	guid, _ := h.session.client.SystemGUID(ctx) // the command is optional, and a BMC may ignore it
	return hex.EncodeToString(guid), nil
}

// CanFence reports whether a device can fence target. It queries the agent if the configuration does not decide that.
func (r *Runner) CanFence(ctx context.Context, d fence.Device, target string, timeout time.Duration) (bool, error) {
	if answer := d.CanFence(target); answer != fence.Ask {
		return answer == fence.Yes, nil
	}
	var can bool
	err := r.query(ctx, d, "list", target, timeout, func(ctx context.Context, h *handle) (err error) {
		can, _, err = h.queryCanFence(ctx, target)
		return err
	})
	return can, err
}
