package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
)

// announcedOp is an operation that needs an announcement, with the view in which the DC issued it.
type announcedOp struct {
	ophistory.Op
	view membership.Ballot
}

// isCurrent reports whether this node is still in the view in which o was issued.
func (s *Starter) isCurrent(o announcedOp) bool {
	return s.opts.Cluster.CachedState().CommandView(o.view.Node) == o.view.Counter
}

// Run starts operations after it has recorded them as pending in the CIB; see ophistory.Op.NeedsAnnouncement.
// Operations that are queued together are recorded in one request.
func (s *Starter) Run(ctx context.Context) error {
	for sent := 0; ; sent++ {
		var batch, skipped []announcedOp
		for _, o := range s.pending.Wait(ctx) {
			if s.isCurrent(o) && (len(batch) == 0 || o.view == batch[0].view) {
				batch = append(batch, o)
			} else {
				skipped = append(skipped, o)
			}
		}
		if ctx.Err() != nil {
			return nil
		}
		if len(batch) > 0 {
			a := announcer{node: s.opts.Node, document: s.opts.Cluster.Document, submit: s.submitWithRetry,
				isCurrent: s.isCurrent, run: s.runOperation}
			skipped = append(skipped, a.begin(ctx, fmt.Sprintf("%s-begin-%d", s.opts.UUID, sent), batch)...)
		}
		for _, o := range skipped { // if the DC is unchanged, it schedules these again
			s.opts.Log.Warn("skipping operation from an earlier view",
				"op", o.Key(), "node", cmp.Or(o.Node, s.opts.Node.Name))
			s.opts.Results.put(ophistory.Result{Op: o.Op,
				Outcome: ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled}})
		}
	}
}

// announcer records operations in the CIB before they run.
type announcer struct {
	node      ophistory.Node
	document  func() *cib.Document
	submit    func(context.Context, txn.Request) error
	isCurrent func(announcedOp) bool
	run       func(ophistory.Op)
}

// begin announces operations and starts them. It returns the operations that it did not start, because the view changed
// or the announcement failed.
func (a announcer) begin(ctx context.Context, id string, batch []announcedOp) (skipped []announcedOp) {
	before := a.currentDocument(batch)
	ops := make([]ophistory.Op, len(batch))
	for n, o := range batch {
		ops[n] = o.Op
	}
	err := a.submit(ctx, txn.Request{ID: id, View: batch[0].view.String(),
		Ops: ophistory.PendingChanges(before, a.node, ops, time.Now().Unix())})
	for n, o := range batch {
		if err == nil && a.isCurrent(o) {
			a.run(o.Op)
			continue
		}
		// Withdraw the announcement, or the DC would wait for the operation. An earlier attempt may have been applied
		// even if the last one failed.
		_ = a.submit(ctx, txn.Request{ID: fmt.Sprintf("%s-%d", id, n),
			Ops: []cib.Op{ophistory.UndoPending(before, a.node, o.Op)}})
		skipped = append(skipped, o)
	}
	return skipped
}

// catchUpTimeout limits the wait for a result that the DC had when it issued an operation.
const catchUpTimeout = time.Second

// currentDocument returns this node's CIB once it has no pending entry that the operations would replace. The DC can have a result
// before this node's copy does. A withdrawal would then restore the pending entry, and the DC would wait for its timeout.
func (a announcer) currentDocument(batch []announcedOp) *cib.Document {
	for deadline := time.Now().Add(catchUpTimeout); ; time.Sleep(time.Millisecond) {
		doc := a.document()
		isBehind := slices.ContainsFunc(batch, func(o announcedOp) bool {
			last := cib.FindEntry(doc, cmp.Or(o.Node, a.node.ID), o.Rsc.ID, ophistory.OpKey(o.Rsc.ID, "last", 0))
			return last != nil && cib.ReadEntry(last).ExecStatus == cib.ExecPending
		})
		if !isBehind || !time.Now().Before(deadline) {
			return doc
		}
	}
}

// submitWithRetry submits a change until it is applied. It returns an error if the change can no longer be applied or
// ctx ends.
func (s *Starter) submitWithRetry(ctx context.Context, r txn.Request) error {
	r.Origin, r.Client, r.User = s.opts.Node.Name, "crmd", "hacluster"
	for {
		_, err := s.opts.Cluster.Submit(ctx, r)
		if err == nil || errors.Is(err, txn.ErrViewChanged) || errors.Is(err, cib.ErrNotFound) || ctx.Err() != nil {
			return err
		}
		s.opts.Log.Warn("failed to record pending operation; retrying", "err", err)
		ctxtime.Sleep(ctx, resultRetryDelay)
	}
}
