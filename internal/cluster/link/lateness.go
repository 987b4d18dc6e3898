package link

import (
	"cmp"
	"time"
)

// delayTolerance returns how late a Check may be before the detector waits for the peers' next heartbeats. catchUpDelay
// returns the length of that wait. Neither delay extends the membership lease.
func (j *Detector) delayTolerance() time.Duration { return j.interval / 2 }
func (j *Detector) catchUpDelay() time.Duration   { return j.peerInterval * 6 / 5 }

// slidingMax tracks the maximum of the measurements over the current and the previous time span.
type slidingMax struct {
	current, previous time.Duration
	currentStart      time.Duration // start of the current span
	previousStart     time.Duration // start of the previous span, or 0
}

func (w *slidingMax) add(d, now, span time.Duration) {
	if w.currentStart == 0 {
		w.currentStart = now
	}
	if now-w.currentStart >= span {
		w.previous, w.previousStart, w.current, w.currentStart = w.current, w.currentStart, 0, now
	}
	w.current = max(w.current, d)
}

func (w *slidingMax) get() time.Duration { return max(w.current, w.previous) }

// length returns the length of the window.
func (w *slidingMax) length(now time.Duration) time.Duration {
	from := cmp.Or(w.previousStart, w.currentStart)
	if from == 0 {
		return 0
	}
	return now - from
}

const (
	// notableDelay is the smallest scheduling delay at which the machine counts as busy.
	notableDelay = 7 * time.Millisecond
	// busyPeriod is how long the machine counts as busy after such a delay.
	busyPeriod = 20 * time.Second
)

// RecordDelay records a scheduling delay of the heartbeat thread.
func (j *Detector) RecordDelay(by, now time.Duration) {
	if by >= notableDelay {
		j.lastDelayAt = now
	}
}

// IsIdle reports whether the heartbeat thread may use an imprecise timer. The machine must be idle, and neither a peer
// nor the lease may be about to time out. It is always false with a tolerance below one second, because the thread could
// not react in time if these conditions changed.
func (j *Detector) IsIdle(now time.Duration) bool {
	if j.tolerance < time.Second || now-j.lastDelayAt <= busyPeriod || j.lease.Held() && j.lease.Expiry()-now < j.tolerance/2 {
		return false
	}
	for _, s := range j.byID {
		if silent := now - s.heard; s.heard != 0 && silent > 2*j.peerInterval && silent < 4*j.tolerance {
			return false
		}
	}
	return true
}
