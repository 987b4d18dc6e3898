package selffence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// CanSetTimeout reports whether SetTimeout is supported. A watchdog process of release 0.4 can outlive an upgrade, and SBD
// disks have their own timeout.
func (s *Session) CanSetTimeout() bool { return s.state.appliedTimeout.load() > 0 && s.Disks() == 0 }

// RequestedTimeout returns the timeout that was last passed to the device, which may have rounded it. It returns 0 while
// a change is pending.
func (s *Session) RequestedTimeout() time.Duration {
	if applied := s.state.appliedTimeout.load(); applied == s.state.requestedTimeout() {
		return applied
	}
	return 0
}

// SetTimeout changes the timeout of the watchdog, which stays armed. Before it grows, the other nodes must already wait
// long enough for the new timeout.
func (s *Session) SetTimeout(ctx context.Context, timeout time.Duration) error {
	if !s.CanSetTimeout() {
		return errors.New("the timeout of this watchdog can change only at a start of cluster services")
	}
	s.state.newTimeout.store(timeout)
	if !await(ctx, processTimeout, func() bool { return s.RequestedTimeout() == timeout }) {
		s.state.newTimeout.store(s.state.appliedTimeout.load())
		return fmt.Errorf("watchdog %s did not accept a timeout of %v", s.Device(), timeout)
	}
	return nil
}

func (s *state) requestedTimeout() time.Duration {
	return cmp.Or(s.newTimeout.load(), s.wantedTimeouts().Watchdog)
}

// applyTimeout passes a changed timeout to the device. That restarts its timer, so call it only when feeding is permitted.
func (f *feeder) applyTimeout() {
	if wanted := f.newTimeout.load(); wanted > 0 && wanted != f.appliedTimeout.load() && f.device.SetTimeout(wanted) == nil {
		f.policy.Watchdog = f.device.Timeout
		f.timeout.store(f.device.Timeout)
		f.appliedTimeout.store(wanted)
	}
}
