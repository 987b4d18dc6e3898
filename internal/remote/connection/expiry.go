package connection

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A remote node reports only the changes of a monitor's result. When a failure expires, the DC deletes it from the
// history and restarts the monitor, but that command can be lost in a view change. A resource that is still failing
// would then appear healthy. The router therefore repeats the failure, as package lrm does on cluster nodes.

// failingOrder is a recurring operation whose latest result is a failure.
type failingOrder struct {
	order  *order
	result ophistory.Result
	// inHistory is true if the latest CIB has a last failure for the resource.
	inHistory bool
	// repeatAt is the time at which result is reported again, or zero. followExpiry sets it to one interval after the
	// expiry, so that a restart of the operation normally comes first.
	repeatAt time.Time
}

// trackFailure updates l.failing after a result of o has been reported as a result of op.
func (l *link) trackFailure(o *order, op ophistory.Op, result ophistory.Result) {
	l.failing = slices.DeleteFunc(l.failing, func(f *failingOrder) bool { return f.order == o })
	result.Op = op
	if op.IntervalMS > 0 && result.Failed() {
		l.failing = append(l.failing, &failingOrder{order: o, result: result})
	}
}

// dropEnded removes the operations that were cancelled or replaced from l.failing.
func (l *link) dropEnded() {
	l.failing = slices.DeleteFunc(l.failing, func(f *failingOrder) bool {
		r := l.resources[f.order.op.Rsc.ID]
		return r == nil || !slices.Contains(r.orders, f.order)
	})
}

// followExpiry schedules a new report for each failing operation whose resource has lost its last failure but has kept
// the rest of its history. A cleanup deletes the whole history, and is followed by a probe.
func (l *link) followExpiry(now time.Time, doc *cib.Document) {
	l.dropEnded()
	for _, f := range l.failing {
		rsc, before := f.order.op.Rsc.ID, f.inHistory
		f.inHistory = cib.FindEntry(doc, l.node, rsc, ophistory.OpKey(rsc, "last_failure", 0)) != nil
		switch history := cib.History(doc, l.node, rsc); {
		case history == nil || len(cib.Operations(history)) == 0:
			f.repeatAt = time.Time{}
		case before && !f.inHistory:
			f.repeatAt = now.Add(time.Duration(f.order.op.IntervalMS) * time.Millisecond)
		}
	}
}

// repeatFailures reports the failures that are due again. After a takeover, that is the task of the new router.
func (c *Core) repeatFailures(now time.Time, l *link) {
	l.dropEnded()
	for _, f := range l.failing {
		if f.repeatAt.IsZero() || now.Before(f.repeatAt) {
			continue
		}
		f.repeatAt = time.Time{}
		if !l.takenOver {
			f.result.RCChange = f.order.lastChange + 1
			f.order.lastChange = c.report(now, f.result.Op, f.result)
		}
	}
}
