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

// yieldsToFencing reports whether a use is canceled if a fencing would have to wait for it.
func (p purpose) yieldsToFencing() bool { return p != forMonitor && p != forFencing }

var (
	errBusy             = errors.New("the device is in use")
	errNeededForFencing = errors.New("the query was canceled because the device is needed for fencing")
)

// slots limits the concurrent uses of one device on this node. Runner.mu guards its fields.
type slots struct {
	// semaphore has the capacity pcmk_action_limit, and is nil if there is no limit. It is replaced when the limit
	// changes, and each use releases the one that it has acquired.
	semaphore chan struct{}
	// uses holds the running and the waiting uses. A use that yields to all others is added only to an empty list, so
	// there is one at most.
	uses []*use
}

// use is the registration of one handle with its device.
type use struct {
	purpose purpose
	cancel  context.CancelCauseFunc
	done    chan struct{} // closed once the use has freed the device
}

// acquire waits until pcmk_action_limit allows another use of the device, and cancels the uses that have to yield. A
// test or a reading never waits, and never runs alongside another use. The returned context is canceled if this use has
// to yield. The caller must close the handle, even after an error.
func (h *handle) acquire(parent context.Context) (context.Context, error) {
	ctx, cancel := context.WithCancelCause(parent)
	own := &use{purpose: h.purpose, cancel: cancel, done: make(chan struct{})}
	r := h.runner

	r.mu.Lock()
	s := r.slotsByID[h.device.ID]
	if s == nil {
		s = &slots{}
		r.slotsByID[h.device.ID] = s
	}
	displaced, err := s.add(own, h.device.Limit())
	semaphore := s.semaphore
	r.mu.Unlock()

	holdsSemaphore := false
	h.release = func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		s.uses = slices.DeleteFunc(s.uses, func(other *use) bool { return other == own })
		if holdsSemaphore {
			<-semaphore
		}
		cancel(nil)
		close(own.done)
	}
	if err != nil {
		return ctx, err
	}
	if displaced != nil { // wait even without a limit, because the device may have only one session
		select {
		case <-displaced.done:
		case <-ctx.Done():
		}
	}
	if semaphore == nil {
		return ctx, nil
	}
	select {
	case semaphore <- struct{}{}:
		holdsSemaphore = true
		return ctx, nil
	case <-ctx.Done():
		return ctx, context.Cause(ctx)
	}
}

// add registers a use and cancels those that yield to it. It returns the test or reading that has to end first, or nil.
// A limit of 0 means no limit. A device may accept only a few sessions, so a test or a reading must never take the one
// that another use needs, and a query must not delay a fencing.
func (s *slots) add(own *use, limit int) (displaced *use, err error) {
	if own.purpose.yieldsToAll() && len(s.uses) > 0 {
		return nil, errBusy
	}
	if limit == 0 {
		s.semaphore = nil
	} else if cap(s.semaphore) != limit {
		s.semaphore = make(chan struct{}, limit)
	}
	isFull := limit > 0 && len(s.uses) >= limit
	fencingWouldWait := own.purpose == forFencing && isFull
	for _, other := range s.uses {
		switch {
		case other.purpose.yieldsToAll():
			displaced = other
			other.cancel(errBusy)
		case fencingWouldWait && other.purpose.yieldsToFencing():
			other.cancel(errNeededForFencing)
		}
	}
	s.uses = append(s.uses, own)
	return displaced, nil
}
