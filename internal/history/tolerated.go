package history

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// After a burst of toleratedBurst records for one resource on one node, the minimum time between them is
// toleratedInterval.
const (
	toleratedBurst    = 10
	toleratedInterval = 5 * time.Minute
)

// ToleratedFailures limits the rate at which tolerated monitor failures become records. A flapping monitor causes few
// records, each of which sums up several failures. The zero value is ready to use, and is not safe for concurrent use.
type ToleratedFailures struct {
	series map[historyKey]*toleratedSeries
}

// toleratedSeries is the state of one resource on one node.
type toleratedSeries struct {
	// pending sums up the failures that are not in a record yet. Its Count is 0 if there are none.
	pending ToleratedFailure
	// limitClearsAt is when the records so far stop counting against the rate limit.
	limitClearsAt time.Time
}

// ToleratedFailure sums up the tolerated failures that go into one record.
type ToleratedFailure struct {
	Node        string           // the node on which the monitor ran
	Last        ophistory.Result // the latest of the failures
	First, When time.Time        // the times of the first and the latest failure
	Count       int
}

// Observe notes a tolerated failure of a monitor that ran on node.
func (t *ToleratedFailures) Observe(node string, res ophistory.Result, at time.Time) {
	key := historyKey{node, res.Op.Rsc.ID}
	if t.series == nil {
		t.series = map[historyKey]*toleratedSeries{}
	}
	if t.series[key] == nil {
		t.series[key] = &toleratedSeries{}
	}
	p := &t.series[key].pending
	if p.Count == 0 {
		p.First = at
	}
	p.Node, p.Last, p.When, p.Count = node, res, at, p.Count+1
}

// TakeDue removes and returns the failures that may be recorded now. next is when TakeDue must be called again, or the
// zero time if nothing is pending.
func (t *ToleratedFailures) TakeDue(now time.Time) (due []ToleratedFailure, next time.Time) {
	keys := slices.SortedFunc(maps.Keys(t.series), func(a, b historyKey) int {
		return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.resource, b.resource))
	})
	for _, key := range keys {
		s := t.series[key]
		switch allowed := s.limitClearsAt.Add(-(toleratedBurst - 1) * toleratedInterval); {
		case s.pending.Count == 0:
			if now.After(s.limitClearsAt) {
				delete(t.series, key)
			}
		case allowed.After(now):
			if next.IsZero() || allowed.Before(next) {
				next = allowed
			}
		default:
			due, s.pending = append(due, s.pending), ToleratedFailure{}
			s.limitClearsAt = now.Add(max(s.limitClearsAt.Sub(now), 0) + toleratedInterval)
		}
	}
	return due, next
}

// Tolerated returns the record of tolerated failures. doc is the current CIB, whose secrets are masked. It may be nil.
func (r *Recorder) Tolerated(f ToleratedFailure, doc *cib.Document, view string) Record {
	if doc != nil && doc != r.seen {
		r.learn(doc)
	}
	res := f.Last
	e := &Result{Resource: res.Op.Rsc.ID, Operation: res.Op.Operation, Interval: res.Op.IntervalMS, RC: res.RC,
		Status: int(res.Status), Why: cib.OneLine(r.mask(res.Reason)), Queued: res.QueueMS, ExecMS: res.ExecMS,
		Fences: res.Op.Rsc.Class == "stonith", Failures: f.Count}
	text := fmt.Sprintf("monitor of %s on %s %s; ", e.Resource, f.Node, e.failureText())
	if f.Count == 1 {
		text += fmt.Sprintf("failure %d was tolerated", res.Tolerated)
	} else {
		text += fmt.Sprintf("%d failures in %s were tolerated", f.Count, FormatDuration(f.When.Sub(f.First).Milliseconds()))
	}
	text += fmt.Sprintf(" (%s=%d)", option.FailureThreshold, res.FailureThreshold)
	sum := sha256.Sum256(fmt.Append(nil, f.Node, " ", res.Op.Key(), " ", f.When.UnixNano()))
	return Record{ID: fmt.Sprintf("m%x", sum[:4]), At: f.When.UnixMilli(), View: view, Kind: Tolerated, Node: f.Node,
		Text: text, Result: e}
}
