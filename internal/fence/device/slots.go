package device

import (
	"context"
	"errors"
	"slices"
)

// purpose is the reason for using a device. It determines which of two uses has to yield.
type purpose int

const (
	forTest       purpose = iota // a device test; yields to everything else
	forReading                   // a status query about a healthy member; yields to everything else
	forPowerQuery                // a status query about a silent node; yields to fencing
	forAdminQuery                // yields to fencing
	forMonitor                   // the start or monitor of the device's resource
	forFencing
)

// isOptional reports whether gpcs uses the device of its own accord, where Pacemaker would not. An optional use makes a
// single attempt, and backs off after a failed login.
func (p purpose) isOptional() bool { return p.yieldsToAll() || p == forPowerQuery }

// yieldsToAll reports whether a use neither waits for another use nor runs alongside one.
func (p purpose) yieldsToAll() bool { return p == forTest || p == forReading }

var (
	errBusy             = errors.New("the device is in use")
	errNeededForFencing = errors.New("the query was canceled because the device is needed for fencing")
)

// slots limits the concurrent uses of one device on this node. Runner.mu guards its fields.
type slots struct {
	semaphore chan struct{} // its capacity is pcmk_action_limit; nil if there is no limit
	uses      []*use        // running and waiting
}

type use struct {
	purpose purpose
	cancel  context.CancelCauseFunc
	done    chan struct{} // closed once the use has freed the device
}

// acquire waits until pcmk_action_limit allows another use of the device, and cancels the uses that have to yield. A
// test never waits, and never runs alongside another use. The returned context is canceled if this use has to yield.
// The caller must close the handle, even after an error.
func (u *handle) acquire(parent context.Context) (context.Context, error) {
	ctx, cancel := context.WithCancelCause(parent)
	own := &use{u.purpose, cancel, make(chan struct{})}
	r, limit := u.r, u.d.Limit()
	r.mu.Lock()
	s := r.slotsByID[u.d.ID]
	if s == nil {
		s = &slots{}
		r.slotsByID[u.d.ID] = s
	}
	test, err := s.add(own, limit)
	semaphore, acquired := s.semaphore, false
	r.mu.Unlock()
	u.release = func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		s.uses = slices.DeleteFunc(s.uses, func(other *use) bool { return other == own })
		if acquired {
			<-semaphore
		}
		cancel(nil)
		close(own.done)
	}
	if test != nil {
		select {
		case <-test.done:
		case <-ctx.Done():
		}
	}
	if err != nil || semaphore == nil {
		return ctx, err
	}
	select {
	case semaphore <- struct{}{}:
		acquired = true
		return ctx, nil
	case <-ctx.Done():
		return ctx, context.Cause(ctx)
	}
}

// add registers a use and cancels those that yield to it. It returns the test that has to end first, or nil.
func (s *slots) add(own *use, limit int) (test *use, err error) {
	if own.purpose.yieldsToAll() && len(s.uses) > 0 {
		return nil, errBusy
	}
	if limit == 0 {
		s.semaphore = nil
	} else if cap(s.semaphore) != limit {
		s.semaphore = make(chan struct{}, limit)
	}
	needsSlot := own.purpose == forFencing && limit > 0 && len(s.uses) >= limit
	for _, other := range s.uses {
		switch {
		case other.purpose.yieldsToAll():
			test = other
			other.cancel(errBusy)
		case needsSlot && other.purpose < forMonitor:
			other.cancel(errNeededForFencing)
		}
	}
	s.uses = append(s.uses, own)
	return test, nil
}
