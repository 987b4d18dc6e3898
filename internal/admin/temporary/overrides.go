package temporary

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/txn"
)

// ownerGrace is how long the node of an owner may be absent, unless it is known to be down. A command outlasts a restart of
// gpcsd on all nodes, and the reconnection of a remote node.
const ownerGrace = 5 * time.Second

// overrides returns one Change for the records that end together, so that the history can name their change and its user.
func overrides(doc *cib.Document) (changes []Change) {
	groups := map[string][]override.Record{}
	for _, r := range override.Records(doc) {
		c := Change{epoch: r.Change, duration: r.Duration, until: r.Until}
		if r.IsOwned() {
			var isGone bool
			if c.duration, isGone = ownerDeadline(doc, r); !isGone {
				continue
			}
			c.until = time.Time{}
		}
		c.key = fmt.Sprint("override ", r.Change, c.duration, c.until.Unix(), r.Unmanages())
		c.undo = func(doc *cib.Document, _ time.Time, _ History) (undo, error) {
			return undo{after: override.Ended(doc, groups[c.key]...), request: expiryRequest(groups[c.key])}, nil
		}
		if groups[c.key] = append(groups[c.key], r); len(groups[c.key]) == 1 {
			changes = append(changes, c)
		}
	}
	return changes
}

// ownerDeadline reports whether the owner of r is gone, and returns how long to wait for its return.
func ownerDeadline(doc *cib.Document, r override.Record) (wait time.Duration, isGone bool) {
	states := cib.NodeStates(doc)
	i := slices.IndexFunc(states, func(state *cib.Element) bool { return cib.NodeName(state) == r.Owner.Node })
	switch {
	case r.IsAbandoned:
		return 0, true
	case i >= 0 && cib.RecordedUp(states[i]):
		return 0, false
	case i >= 0 && cib.ExpectedDown(states[i]):
		return 0, true
	}
	return ownerGrace, true
}

func expiryRequest(records []override.Record) txn.Request {
	first := records[0]
	subject := override.Describe(first.OverrideTarget)
	if len(records) > 1 {
		subject += fmt.Sprintf(" and %d more", len(records)-1)
	}
	command := fmt.Sprintf("expiry of change %d: %s ended after %s", first.Change, subject, strict.FormatDuration(first.Duration))
	if first.IsOwned() {
		command = fmt.Sprintf("end of change %d: %s ended, because its command on %s did not finish", first.Change, subject, first.Owner.Node)
	}
	return txn.Request{User: first.User, Reason: first.Reason, Undoes: []string{}, Command: command}
}
