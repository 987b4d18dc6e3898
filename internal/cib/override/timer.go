package override

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// Timer tracks the deadlines of the overrides on one node. It measures them on a monotonic clock, so that a step of the
// wall clock does not move them. Every member runs a Timer, because any member can become the DC. The zero value is
// ready to use.
type Timer struct {
	deadlines map[timerKey]time.Duration // on the monotonic clock
}

// timerKey identifies one expiry. Extending an override gives it a new key.
type timerKey struct {
	OverrideTarget
	change int64
	until  int64
}

func (r Record) key() timerKey { return timerKey{r.OverrideTarget, r.Change, r.Until.Unix()} }

// Observe updates the deadlines for a new CIB. live is true if the CIB results from a change that was made just now. An
// expiry set by that change gets its full duration, regardless of clock skew between nodes. For other new records, such
// as those that are loaded from disk, the remaining time is computed from the wall clock.
func (t *Timer) Observe(doc *cib.Document, live bool, wall time.Time, monotonic time.Duration) {
	deadlines := map[timerKey]time.Duration{}
	for _, r := range Records(doc) {
		deadline, known := t.deadlines[r.key()]
		switch {
		case known:
		case live && r.Change == doc.Version().Epoch:
			deadline = monotonic + r.Duration
		default:
			deadline = monotonic + r.Left(wall)
		}
		deadlines[r.key()] = deadline
	}
	t.deadlines = deadlines
}

// Next returns the earliest deadline. It returns false if no override expires.
func (t *Timer) Next() (deadline time.Duration, exists bool) {
	for _, d := range t.deadlines {
		if !exists || d < deadline {
			deadline, exists = d, true
		}
	}
	return deadline, exists
}

// EndRequest returns the request that ends the overdue overrides of one change, so that the history can name that
// change and its user. It returns false if no override of doc is overdue, or if every overdue one has Hold set. The
// request fails with cib.ErrConflict if the configuration or an expiry changes first.
func (t *Timer) EndRequest(doc *cib.Document, wall time.Time, monotonic time.Duration) (txn.Request, bool) {
	var due []Record
	for _, r := range Current(doc, wall) {
		if deadline, known := t.deadlines[r.key()]; known && deadline <= monotonic && r.Hold == "" && (due == nil || r.Change == due[0].Change) {
			due = append(due, r)
		}
	}
	if due == nil {
		return txn.Request{}, false
	}
	first := due[0]
	subject := Describe(first.OverrideTarget)
	if len(due) > 1 {
		subject += fmt.Sprintf(" and %d more", len(due)-1)
	}
	return txn.Request{Client: "gpcs", User: first.User, Reason: first.Reason, Undoes: []string{}, Automatic: true,
		Command: fmt.Sprintf("expiry of change %d: %s ended after %s", first.Change, subject, FormatDuration(first.Duration)),
		Base:    doc.Base(), Ops: patch(doc, Ended(doc, due...))}, true
}
