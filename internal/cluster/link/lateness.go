package link

import (
	"cmp"
	"time"
)

// patience is how late a judge may run before it waits for the peers' next heartbeats,
// and wait is how long it then waits. Neither applies to the lease.
func (j *Judge) patience() time.Duration { return j.interval / 2 }
func (j *Judge) wait() time.Duration     { return j.interval * 6 / 5 }

// worst is the maximum of the measurements in a sliding window of one to two spans.
type worst struct {
	present, before time.Duration
	since           time.Duration // when present began
	from            time.Duration // when before began, 0 = there was none
}

func (w *worst) note(d, now, span time.Duration) {
	if w.since == 0 {
		w.since = now
	}
	if now-w.since >= span {
		w.before, w.from, w.present, w.since = w.present, w.since, 0, now
	}
	w.present = max(w.present, d)
}

func (w *worst) get() time.Duration { return max(w.present, w.before) }

// length returns the length of the window.
func (w *worst) length(now time.Duration) time.Duration {
	from := cmp.Or(w.from, w.since)
	if from == 0 {
		return 0
	}
	return now - from
}

const (
	// notableDelay is the scheduling delay from which the machine counts as busy.
	notableDelay = 7 * time.Millisecond
	// calmAfter is how long the machine counts as busy after such a delay.
	calmAfter = 20 * time.Second
)

// Late records a scheduling delay of the heartbeat thread.
func (j *Judge) Late(by, now time.Duration) {
	if by >= notableDelay {
		j.lateAt = now
	}
}

// Calm reports whether the heartbeat thread may use an imprecise timer. That requires an idle
// machine and that no peer, and so no grant, is about to time out. A token below the default
// leaves no time to notice that this has changed.
func (j *Judge) Calm(now time.Duration) bool {
	if j.token < time.Second || now-j.lateAt <= calmAfter || j.lease.Held() && j.lease.Expiry()-now < j.token/2 {
		return false
	}
	for _, s := range j.order {
		if silent := now - s.heard; s.heard != 0 && silent > 2*j.interval && silent < 4*j.token {
			return false
		}
	}
	return true
}
