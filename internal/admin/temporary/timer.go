package temporary

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stopmark"
)

// Timer tracks the deadlines of the changes on one node. It measures them on a monotonic clock, so that a step of the wall
// clock does not move them. Every member runs a Timer, because any member can become the DC. The zero value is ready to use.
type Timer struct {
	deadlines map[string]time.Duration // by Change.key, on the monotonic clock

	resources *cib.Element // the section in which marked was found
	marked    []string
}

// changes returns the changes in doc that have a deadline. Successive versions of a CIB share their unchanged sections, so
// the result of an operation does not cause a search of all resources for stop marks.
func (t *Timer) changes(doc *cib.Document) []Change {
	if resources := doc.Find("resources"); resources != t.resources {
		t.resources, t.marked = resources, stopmark.IDs(doc)
	}
	return list(doc, t.marked)
}

// Observe updates the deadlines for a new CIB. live is true if the CIB results from a change that was made just now. A
// deadline set by that change gets its full duration, regardless of clock skew between nodes. For other new deadlines, such
// as those that are loaded from disk, the remaining time is computed from the wall clock.
func (t *Timer) Observe(doc *cib.Document, live bool, wall time.Time, monotonic time.Duration) {
	deadlines := map[string]time.Duration{}
	for _, c := range t.changes(doc) {
		deadline, known := t.deadlines[c.key]
		switch {
		case known:
		case c.until.IsZero(), live && c.epoch == doc.Version().Epoch:
			deadline = monotonic + c.duration
		default:
			deadline = monotonic + min(c.duration, max(0, c.until.Sub(wall)))
		}
		deadlines[c.key] = deadline
	}
	t.deadlines = deadlines
}

// Next returns the earliest deadline. It returns false if there is none.
func (t *Timer) Next() (deadline time.Duration, exists bool) {
	for _, d := range t.deadlines {
		if !exists || d < deadline {
			deadline, exists = d, true
		}
	}
	return deadline, exists
}

// Due returns the changes in doc whose deadline has passed.
func (t *Timer) Due(doc *cib.Document, monotonic time.Duration) []Change {
	return slices.DeleteFunc(t.changes(doc), func(c Change) bool {
		deadline, known := t.deadlines[c.key]
		return !known || deadline > monotonic
	})
}
