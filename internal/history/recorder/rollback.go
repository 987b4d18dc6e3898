package recorder

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/history"
)

// unconfirmedChanges holds the changes that await confirmation, by their short ID. It is safe for concurrent use.
type unconfirmedChanges struct {
	snapshots atomic.Pointer[map[string]snapshot] // the map is never modified
}

func (c *unconfirmedChanges) get(id string) (s snapshot, ok bool) {
	if all := c.snapshots.Load(); all != nil {
		s, ok = (*all)[id]
	}
	return s, ok
}

// snapshot holds a change with the CIB before and after it, so that a rollback does not depend on the disk.
type snapshot struct {
	record        history.Record
	before, after *cib.Document
}

// update follows a new CIB. records describes the change.
func (c *unconfirmedChanges) update(before, after *cib.Document, records []history.Record) {
	u := unconfirmed.Read(after)
	if u == nil || u.Failed != "" {
		c.snapshots.Store(nil)
		return
	}
	snapshots := map[string]snapshot{}
	for _, id := range u.Changes {
		if s, ok := c.get(id); ok {
			snapshots[id] = s
		}
	}
	for _, record := range records {
		if id := history.Short(record.ID); record.Kind == history.Change && slices.Contains(u.Changes, id) {
			snapshots[id] = snapshot{record, before, after}
		}
	}
	c.snapshots.Store(&snapshots)
}

// Revert returns a copy of doc without the unconfirmed changes. It reverts the newest change first. The copy has attached
// operations for the overrides that must expire again. Revert is safe for concurrent use.
func (r *Recorder) Revert(doc *cib.Document, u *unconfirmed.Record) (*cib.Document, error) {
	h, err := r.readChanges(u.Until.Add(-u.Within).AddDate(0, 0, -1), time.Now().AddDate(0, 0, 1))
	if err != nil {
		// With snapshots, the history is needed only to name conflicting changes.
		r.opts.Log.Warn("failed to read the history", "err", err)
	}
	reverted := doc.Copy()
	var earliest *cib.Document
	for _, id := range slices.Backward(u.Changes) {
		s, ok := r.unconfirmed.get(id)
		if !ok { // this node was not a member at the time, or its daemon has restarted
			record, err := h.Find(id)
			if err != nil {
				return nil, fmt.Errorf("%w: %w", unconfirmed.ErrNotInHistory, err)
			}
			s.record = *record
			if s.before, s.after, err = r.store.CIBsAround(record); err != nil {
				return nil, fmt.Errorf("%w: %w", unconfirmed.ErrNotInHistory, err)
			}
			if s.before == nil || s.after == nil { // the nodes exchange records and configurations separately
				return nil, unconfirmed.ErrNotInHistory
			}
		}
		earliest = s.before
		var undone history.AlreadyUndoneError
		switch err := h.Reverse(reverted, s.before, s.after, &s.record); {
		case err == nil:
			h = *h.Without(s.record.ID)
		case !errors.As(err, &undone):
			return nil, err
		}
	}
	override.Reinstate(doc, reverted, earliest, time.Now())
	return reverted, nil
}
