package temporary

import (
	"time"

	"gpcs/internal/admin/switchover"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// switchoverDelay is when the DC first checks a switchover. A running command usually removes its own constraints.
const switchoverDelay = time.Second

// switchovers returns a Change for each resource with the constraints of a switchover. Its undo removes only the constraints
// that are no longer needed.
func switchovers(doc *cib.Document) (changes []Change) {
	for _, id := range switchover.Resources(doc) {
		changes = append(changes, Change{key: "switchover " + id, duration: switchoverDelay,
			undo: func(doc *cib.Document, now time.Time, _ History) (undo, error) { return advance(doc, id, now) }})
	}
	return changes
}

func advance(doc *cib.Document, id string, now time.Time) (u undo, err error) {
	edited := doc.Copy()
	phase, err := switchover.Advance(edited, id, now)
	if phase == switchover.Holding {
		if hold, err := switchover.DescribeHold(edited, id, now); err == nil && hold.Overdue {
			u.warning = hold.Text
		}
	}
	if len(switchover.ConstraintIDs(edited, id)) < len(switchover.ConstraintIDs(doc, id)) {
		u.after, u.request = edited, txn.Request{Command: "end of the switchover of " + id, Undoes: []string{}}
	}
	return u, err
}
