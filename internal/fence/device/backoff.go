package device

import (
	"context"
	"errors"
	"maps"
	"time"

	"gpcs/internal/fence"
)

// A device can lock its account after a few failed logins. The optional uses of a device therefore stop after a refused
// login. An installed agent does not report why it failed, so each of its failed tests pauses the optional uses for a
// longer time, until they stop too. Starts, monitors, fencing and administrators' queries never back off, and any
// success ends a back-off.

const (
	// firstBackoff is the pause after one failure. Each further failure quadruples it.
	firstBackoff = time.Minute
	// maxFailures is the number of consecutive failures after which the optional uses stop.
	maxFailures = 5
)

// loginKey identifies a device. With port_as_ip, a device has one BMC address for each target.
type loginKey struct{ device, address string }

// backoff records the consecutive failures of a device on this node.
type backoff struct {
	config   string // fence.ConfigOf the parameters that failed, including the secrets
	failures int
	last     time.Time // time of the last failure
}

// isActive reports whether the optional uses are paused or stopped.
func (b backoff) isActive(now time.Time) bool {
	switch {
	case b.failures == 0:
		return false
	case b.failures >= maxFailures:
		return true
	}
	pause := firstBackoff << (2 * (b.failures - 1))
	return now.Sub(b.last) < pause
}

func (h *handle) loginKey() loginKey {
	if h.isBuiltInIPMI() {
		return loginKey{device: h.device.ID, address: h.session.bmc.Address}
	}
	return loginKey{device: h.device.ID}
}

// backsOff reports whether an optional use must not log in now. Failures with other parameters do not apply, because
// the password may have been corrected.
func (h *handle) backsOff() bool {
	h.runner.mu.Lock()
	defer h.runner.mu.Unlock()
	b := h.runner.backoffs[h.loginKey()]
	return b.isActive(time.Now()) && b.config == fence.ConfigOf(h.device)
}

// updateBackoff records the result of an action.
func (h *handle) updateBackoff(ctx context.Context, res result, action string) {
	r := h.runner
	r.mu.Lock()
	defer r.mu.Unlock()
	isStatus := action == fence.Status || action == h.device.Action(fence.Status)
	reportsOff := isStatus && res.code == exitOff
	if res.ok() || reportsOff {
		delete(r.backoffs, h.loginKey())
		return
	}

	b := r.backoffs[h.loginKey()]
	if config := fence.ConfigOf(h.device); b.config != config {
		b = backoff{config: config}
	}
	switch {
	case res.loginRefused:
		b.failures = maxFailures
	case h.isBuiltInIPMI(): // it recognizes a refused login, so this failure has another cause
		return
	case errors.Is(ctx.Err(), context.Canceled): // an interrupted agent says nothing about the device
		return
	case h.purpose == forReading, h.purpose == forPowerQuery:
		return // the agents for clouds fail while a machine is stopping, and the fencer limits these queries itself
	case h.purpose == forTest, b.failures == 0: // the retries of other uses do not prolong the pause
		b.failures++
	}
	b.last = time.Now()
	r.backoffs[h.loginKey()] = b
}

// endBackoff lets the optional uses of a device log in again.
func (r *Runner) endBackoff(device string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.backoffs, func(key loginKey, _ backoff) bool { return key.device == device })
}
