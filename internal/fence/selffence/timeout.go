package selffence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// CanSetTimeout reports whether SetTimeout is supported.
func (s *Session) CanSetTimeout() bool {
	// A watchdog process of release 0.4 can outlive an upgrade. It ignores newTimeout, and never sets appliedTimeout.
	processSupportsIt := s.state.appliedTimeout.load() > 0
	disksSetTimeout := s.Disks() > 0
	return processSupportsIt && !disksSetTimeout
}

// RequestedTimeout returns the timeout that was last passed to the device, which may have rounded it. It returns 0
// while a change is pending.
func (s *Session) RequestedTimeout() time.Duration {
	if applied := s.state.appliedTimeout.load(); applied == s.state.requestedTimeout() {
		return applied
	}
	return 0
}

// SetTimeout changes the timeout of the watchdog, which stays armed. Before the timeout grows, the other nodes must
// already wait long enough for it. The change takes effect at the next permitted feed.
func (s *Session) SetTimeout(ctx context.Context, timeout time.Duration) error {
	if !s.CanSetTimeout() {
		return errors.New("the timeout of this watchdog can change only at a start of cluster services")
	}
	if !isUsableTimeout(timeout) {
		return errInvariant
	}
	s.state.newTimeout.store(timeout)
	isApplied := func() bool { return s.RequestedTimeout() == timeout }
	if !statePolling.PollFor(ctx, processTimeout, isApplied) {
		// Withdraw the request, so that it does not take effect after the caller has reported a failure.
		s.state.newTimeout.store(s.state.appliedTimeout.load())
		return fmt.Errorf("watchdog %s did not accept a timeout of %v", s.Device(), timeout)
	}
	return nil
}

// requestedTimeout returns the timeout that the watchdog process should pass to the device.
func (s *state) requestedTimeout() time.Duration {
	return cmp.Or(s.newTimeout.load(), s.effectiveTimeouts().Watchdog)
}

// applyTimeout passes a changed timeout to the device. That restarts the device's timer, so call it only when feeding
// is permitted.
func (f *feeder) applyTimeout() {
	wanted := f.newTimeout.load()
	if wanted <= 0 || wanted == f.appliedTimeout.load() {
		return
	}
	if err := f.device.SetTimeout(wanted); err != nil {
		return // the next feed tries again, until Session.SetTimeout withdraws the request
	}
	f.policy.Watchdog = f.device.Timeout
	f.deviceTimeout.store(f.device.Timeout)
	f.appliedTimeout.store(wanted) // last, because Session.SetTimeout waits for it
}
