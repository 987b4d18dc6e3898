package ophistory

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// RecordsPending reports whether the operation is recorded in the CIB as pending when it starts. If the DC fails during
// the operation, the entry keeps the next DC from starting the resource elsewhere.
func (o Op) RecordsPending() bool {
	switch o.Operation {
	case Monitor, Notify, Cancel, Delete:
		return false
	}
	return true
}

// PendingFilter keeps the pending entry of a local operation from overwriting its result. A built-in agent can finish
// before the pending entry has been submitted. The zero value is ready to use.
type PendingFilter struct {
	// seenPending and seenResult hold the call IDs for which only the pending entry or only the result has been seen.
	// Filter removes an ID when its counterpart arrives.
	seenPending, seenResult map[int]bool
}

// Filter returns batch without the pending entries of operations whose result is in this batch or an earlier one.
func (b *PendingFilter) Filter(batch []Result) []Result {
	if b.seenPending == nil {
		b.seenPending, b.seenResult = map[int]bool{}, map[int]bool{}
	}
	tracked := func(r Result) bool { return r.Record == nil && r.Op.RecordsPending() && r.Op.Node == "" }
	finished := map[int]bool{}
	for _, r := range batch {
		if tracked(r) && r.Status != cib.ExecPending {
			finished[r.CallID] = true
		}
	}
	var kept []Result
	for _, r := range batch {
		switch {
		case !tracked(r):
		case r.Status == cib.ExecPending:
			if b.seenResult[r.CallID] {
				delete(b.seenResult, r.CallID)
				continue
			}
			b.seenPending[r.CallID] = true
			if finished[r.CallID] {
				continue
			}
		case b.seenPending[r.CallID]:
			delete(b.seenPending, r.CallID)
		default:
			b.seenResult[r.CallID] = true
		}
		kept = append(kept, r)
	}
	return kept
}

// Batch returns the CIB changes for a batch of results. See Changes.
func Batch(doc *cib.Document, n Node, batch []Result, agent func(Op) Agent, nowS int64) (ops []cib.Op) {
	for _, r := range batch {
		if r.Record != nil {
			ops = append(ops, r.Record.changes(doc, n, agent)...)
			continue
		}
		next := Changes(doc, n, r, agent(r.Op), nowS)
		// Apply each failure, so that a later failure in the batch increments the updated fail count.
		if r.Failed() {
			if changed, err := txn.Apply(doc, txn.Request{Ops: next}, ""); err == nil {
				doc = changed
			}
		}
		ops = append(ops, next...)
	}
	return ops
}

// FinishedKeys returns the transition keys of the operations in batch that the DC requested and that have finished. The
// DC normally finds results in the CIB. It needs these keys for results that leave no entry, or whose entry is
// overwritten before the DC reads it.
//
// The keys also cover the probes that a node runs unprompted to build its operation record (see NodeRecord). Such a
// probe has a non-zero action number in its key and is recorded as pending, so the DC waits for it.
func FinishedKeys(batch []Result) (keys []string) {
	for _, r := range batch {
		key, ok := cib.ParseTransitionKey(r.Op.TransitionKey)
		if ok && r.Status != cib.ExecPending && (key.UUID != cib.NoTransition || key.Action != 0) {
			keys = append(keys, r.Op.TransitionKey)
		}
	}
	return keys
}
