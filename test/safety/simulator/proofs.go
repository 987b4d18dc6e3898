package simulator

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/fence"
)

// ownership records where and when a resource last became active. Until the resource is known to have stopped there,
// another node may start it only with a fencing proof.
type ownership struct {
	on    *host
	since time.Duration
}

func (p *plan) isSingle(rsc string) bool {
	return slices.Contains(p.single, rsc) || p.stressors.isSingle(rsc) || p.remotes.isSingle(rsc)
}

func (f *fenceState) recordStarted(h *host, rsc string) {
	if f != nil && f.w.plan.isSingle(rsc) {
		f.owners[rsc] = ownership{h, f.w.now}
	}
}

// recordStopped records that h has stopped rsc or found it stopped.
func (f *fenceState) recordStopped(h *host, rsc string) {
	if f != nil && f.owners[rsc].on == h {
		delete(f.owners, rsc)
	}
}

// checkProof checks a start of rsc on a host. If the previous owner is lost and did not stop the resource, the ledger
// must contain a proof that was completed after the resource started there. Guests and containers are exempt, because
// the check applies to the resource that launches them.
func (f *fenceState) checkProof(d *daemon, on *host, rsc string) {
	held := f.owners[rsc]
	if held.on == nil || held.on == on || held.on.remote.launcher != "" || !f.w.plan.isSingle(rsc) || d.core.View().Has(held.on.id) {
		return
	}
	if f.w.isReleased(rsc) {
		return // the end of the lease is enough, and the oracle finds a start that is too early
	}
	// The DC must have the proof. This node's CIB can lag behind, if its loop is stalled or it has missed a patch.
	records := slices.Concat(fence.Records(d.core.Document()), f.w.hosts[d.core.View().DC-1].ledger.list)
	for _, r := range records {
		since := f.w.wall().Add(held.since - f.w.now - f.w.longestClockLag).UnixMilli() // the record has its writer's time
		if r.Target == held.on.name && r.State == fence.Success && r.Action != fence.On && r.CompletedMS >= since && r.Proof != "" {
			f.w.stats.Proofs++
			return
		}
	}
	f.w.fail("%s starts %s, but there is no proof that its previous node %s is off", d.h.name, rsc, held.on.name)
}

// hasMember reports whether the current daemon of other is in the view of h, which may be nil.
func (h *host) hasMember(other *host) bool {
	if h == nil || h.d == nil || h.d.core.View() == nil {
		return false
	}
	return slices.Contains(h.d.core.View().Members, membership.Peer{ID: other.id, Incarnation: other.incarnation})
}

// checkRecords checks that a ledger has a successful fencing with a power or fabric device only if a device has acted.
func (f *fenceState) checkRecords(records []fence.Record) {
	if f == nil || f.sbd != nil {
		return
	}
	for _, r := range records {
		target := f.w.hostNamed(r.Target)
		if r.State != fence.Success || r.Device == "" || r.Action != fence.Off && r.Action != fence.Reboot {
			continue
		}
		if completed := time.UnixMilli(r.CompletedMS + 1); !f.hasActed(target, completed) {
			f.w.fail("the ledger says that %s has fenced %s (%s), but no device has acted", r.Device, r.Target, r.Proof)
		}
	}
}

// maxProofAge is the longest time from the action of a device to the record of its success. It includes the delivery of the
// result to a later DC.
const maxProofAge = 2 * time.Minute

// hasActed reports whether a device has acted on target shortly before a time.
func (f *fenceState) hasActed(target *host, before time.Time) bool {
	return slices.ContainsFunc(f.actions[target], func(at time.Time) bool { return at.Before(before) && before.Sub(at) < maxProofAge })
}

// ledger is a node's on-disk fencing ledger. It models package fence/ledger.
type ledger struct {
	list  []fence.Record
	count int // number of records in the last CIB that was merged
	last  string
}

// merge adds the records of a CIB, and reports whether those have changed since the last call.
func (l *ledger) merge(doc *cib.Document) bool {
	count, last := fence.Count(doc)
	if count == l.count && last == l.last {
		return false
	}
	l.count, l.last, l.list = count, last, fence.Merge(l.list, fence.Records(doc))
	return true
}

// offerLedger submits the ledger records that the CIB lacks.
func (e *engine) offerLedger() {
	if ops := fence.Offer(e.d.core.Document(), e.d.h.ledger.list); len(ops) > 0 {
		e.requestSeq++
		e.submit(txn.Request{ID: fmt.Sprintf("%s-ledger-%d", e.uuid, e.requestSeq), Ops: ops}, func(error) {})
	}
}

// ledgerMismatch describes a member's ledger that is corrupt or differs from the others. It returns "" if all ledgers
// are valid and equal.
func (w *world) ledgerMismatch() string {
	all := w.hosts[0].ledger.list
	for _, h := range w.members() {
		if err := fence.Verify(h.ledger.list); err != nil {
			return fmt.Sprintf("the fencing ledger of %s is invalid: %v", h.name, err)
		}
		if len(fence.Missing(all, h.ledger.list))+len(fence.Missing(h.ledger.list, all)) > 0 {
			return fmt.Sprintf("the fencing ledgers of %s and %s differ", w.hosts[0].name, h.name)
		}
	}
	return ""
}
