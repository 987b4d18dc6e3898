package device

import (
	"context"
	"errors"
	"maps"
	"time"

	"gpcs/internal/fence"
)

// A device can lock its account after a few failed logins. The optional uses of a device therefore stop after a refused
// login. An installed agent does not tell why it failed, so each of its failed tests pauses them for a longer time, until
// they stop too. Starts, monitors, fencing and administrators' queries never back off, and any success ends a back-off.

const (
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
	last     time.Time
}

func (b backoff) isActive(now time.Time) bool {
	return b.failures >= maxFailures || b.failures > 0 && now.Sub(b.last) < firstBackoff<<(2*(b.failures-1))
}

func (u *handle) loginKey() loginKey {
	if u.session != nil {
		return loginKey{u.d.ID, u.session.bmc.Address}
	}
	return loginKey{device: u.d.ID}
}

// backsOff reports whether an optional use must not log in now.
func (u *handle) backsOff() bool {
	u.r.mu.Lock()
	defer u.r.mu.Unlock()
	b := u.r.backoffs[u.loginKey()]
	return b.isActive(time.Now()) && b.config == fence.ConfigOf(u.d)
}

// recordLogin updates the back-off with the result of an action.
func (u *handle) recordLogin(ctx context.Context, res result, action string) {
	u.r.mu.Lock()
	defer u.r.mu.Unlock()
	b := u.r.backoffs[u.loginKey()]
	if config := fence.ConfigOf(u.d); b.config != config {
		b = backoff{config: config}
	}
	switch {
	case res.ok(), res.code == exitOff && (action == fence.Status || action == u.d.Action(fence.Status)):
		delete(u.r.backoffs, u.loginKey())
		return
	case res.loginRefused:
		b.failures = maxFailures
	case u.session != nil, errors.Is(ctx.Err(), context.Canceled):
		return
	case u.purpose == forReading, u.purpose == forPowerQuery:
		return // the agents for clouds fail while a machine is stopping, and the fencer limits these queries itself
	case u.purpose == forTest, b.failures == 0: // the retries of other uses do not prolong the pause
		b.failures++
	}
	b.last = time.Now()
	u.r.backoffs[u.loginKey()] = b
}

// endBackoff lets the optional uses of a device log in again.
func (r *Runner) endBackoff(device string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.backoffs, func(key loginKey, _ backoff) bool { return key.device == device })
}
