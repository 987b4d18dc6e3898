package recorder

import (
	"context"
	"errors"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/history"
)

// pendingRollback tracks the changes that are rolled back unless they are confirmed in time.
// Every member runs a rollback timer, and the DC's timer fires first.
type pendingRollback struct {
	changeIDs []string
	// snapshots is not modified after the timer has started, because the timer's goroutine reads it.
	snapshots map[string]snapshot
	cancel    context.CancelFunc // stops the timer; nil if none was started
}

// snapshot holds a change with the CIB before and after it, so that a rollback does not depend on the disk.
type snapshot struct {
	record        history.Record
	before, after *cib.Document
}

// updateRollback starts, restarts or stops the rollback timer for a new CIB. records describes the change.
func (r *Recorder) updateRollback(before, after *cib.Document, records []history.Record) {
	p, unconfirmed := &r.pending, unconfirmed.Read(after)
	if unconfirmed == nil || unconfirmed.Failed != "" {
		if p.cancel != nil {
			p.cancel()
		}
		*p = pendingRollback{}
		return
	}
	if slices.Equal(unconfirmed.Changes, p.changeIDs) {
		return
	}
	snapshots := map[string]snapshot{}
	for _, id := range unconfirmed.Changes {
		if s, ok := p.snapshots[id]; ok {
			snapshots[id] = s
		}
	}
	delay := min(unconfirmed.Within, max(0, time.Until(unconfirmed.Until)))
	for _, record := range records {
		if id := history.Short(record.ID); record.Kind == history.Change && slices.Contains(unconfirmed.Changes, id) {
			snapshots[id] = snapshot{record, before, after}
			delay = unconfirmed.Within // the change was made just now, even if the clocks disagree
		}
	}
	if p.cancel != nil {
		p.cancel()
	}
	var ctx context.Context
	ctx, p.cancel = context.WithCancel(r.ctx)
	p.changeIDs, p.snapshots = unconfirmed.Changes, snapshots
	r.opts.Group.Go(func() error { r.rollBackAfter(ctx, delay, unconfirmed.Changes, snapshots); return nil })
}

// rollBackAfter waits for delay, and then tries to roll back the changes for as long as they are unconfirmed. Members
// other than the DC skip the first attempt.
func (r *Recorder) rollBackAfter(ctx context.Context, delay time.Duration, changeIDs []string, snapshots map[string]snapshot) {
	for attempt := 0; ; attempt++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(delay):
		}
		delay = automaticRetryInterval
		doc, view, ok := automaticBasis(r.opts.Cluster)
		if !ok || attempt == 0 && !r.opts.Cluster.CachedState().IsDC() {
			continue
		}
		unconfirmed := unconfirmed.Read(doc)
		if unconfirmed == nil || unconfirmed.Failed != "" || !slices.Equal(unconfirmed.Changes, changeIDs) {
			return
		}
		request, hold := r.rollbackRequest(doc, unconfirmed, snapshots)
		if r.rollbackHold.Store(&rollbackHold{changeIDs, hold}); hold != "" {
			continue
		}
		request.View = view
		if _, err := r.opts.Cluster.Submit(ctx, request); err != nil && ctx.Err() == nil {
			r.opts.Log.Warn("failed to roll back unconfirmed changes; retrying", "changes", changeIDs, "err", err)
		}
	}
}

// rollbackHold is the result of override.Hold for the latest attempt to roll back some changes.
type rollbackHold struct {
	changeIDs []string
	condition string
}

// RollbackHold returns the condition for which the overdue rollback of u is waiting, or "". It is safe for concurrent
// use.
func (r *Recorder) RollbackHold(u *unconfirmed.Record) string {
	if h := r.rollbackHold.Load(); h != nil && slices.Equal(h.changeIDs, u.Changes) {
		return h.condition
	}
	return ""
}

// rollbackRequest returns the request that rolls back the changes, or that records why they cannot be rolled back. If the
// rollback must wait, it returns the result of override.Hold instead.
func (r *Recorder) rollbackRequest(doc *cib.Document, u *unconfirmed.Record, snapshots map[string]snapshot) (_ txn.Request, hold string) {
	req := txn.Request{Origin: r.opts.NodeName, Client: "gpcs", User: "hacluster", Base: doc.Base(), Automatic: true,
		Reason: "not confirmed by " + u.Until.Format(time.TimeOnly)}
	reverted, err := r.revertChanges(doc, u, snapshots)
	if err != nil {
		r.opts.Log.Warn("unconfirmed changes cannot be rolled back", "changes", u.Changes, "err", err)
		req.Command, req.Reason = "change "+u.Numbers(", ")+" was not confirmed and could not be rolled back", err.Error()
		req.Ops = u.RollbackFailedOps(err.Error())
		return req, ""
	}
	if hold := override.Hold(doc, reverted, time.Now()); hold != "" {
		return txn.Request{}, hold
	}
	r.opts.Log.Warn("rolling back unconfirmed changes", "changes", u.Changes, "command",
		redact.FromCIB(doc, r.builder.Private).Command(u.Command))
	req.Command, req.Undoes = "pcs undo "+u.Numbers(" "), u.Changes
	req.Ops = append([]cib.Op{{Kind: cib.Patch, XML: string(cib.PrintPatch(cib.Diff(doc, reverted)))}}, unconfirmed.ClearOps()...)
	return req, ""
}

// revertChanges returns a copy of doc without the unconfirmed changes. It reverts the newest change first.
func (r *Recorder) revertChanges(doc *cib.Document, u *unconfirmed.Record, snapshots map[string]snapshot) (*cib.Document, error) {
	h, err := r.readChanges(u.Until.Add(-u.Within).AddDate(0, 0, -1), time.Now().AddDate(0, 0, 1))
	if err != nil {
		// With snapshots, the history is needed only to name conflicting changes.
		r.opts.Log.Warn("failed to read the history", "err", err)
	}
	reverted := doc.Copy()
	for _, id := range slices.Backward(u.Changes) {
		s, ok := snapshots[id]
		if !ok { // this node was not a member at the time, or its daemon has restarted
			record, err := h.Find(id)
			if err != nil {
				return nil, err
			}
			s.record = *record
			if s.before, s.after, err = r.store.CIBsAround(record); err != nil {
				return nil, err
			}
		}
		var undone history.AlreadyUndoneError
		switch err := h.Reverse(reverted, s.before, s.after, &s.record); {
		case err == nil:
			h = *h.Without(s.record.ID)
		case !errors.As(err, &undone):
			return nil, err
		}
	}
	return reverted, nil
}
