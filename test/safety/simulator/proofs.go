package simulator

import (
	"fmt"
	"slices"
	"strings"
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

// checkExclusive checks the main invariant of clusters with fencing: a single-instance resource must not start while it
// is active on another host that has power. There is no exception for stalls or dead daemons.
func (w *world) checkExclusive(on *host, rsc string) {
	if w.fences == nil || !w.plan.isSingle(rsc) {
		return
	}
	for _, h := range w.machines() {
		if h != on && h.power && !h.cutOff && !on.cutOff && h.machine.active[rsc] {
			w.fail("%s starts on %s while it is active on %s, which is not off", rsc, on.name, h.name)
		}
	}
	w.fences.owners[rsc] = ownership{on, w.now}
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
	// The DC must have the proof. This node's CIB can lag behind, if its loop is stalled or it has missed a patch.
	records := slices.Concat(fence.Records(d.core.Document()), f.w.hosts[d.core.View().DC-1].ledger.list)
	for _, r := range records {
		since := f.w.wall().Add(held.since - f.w.now).UnixMilli()
		if r.Target == held.on.name && r.State == fence.Success && r.Action != fence.On && r.CompletedMS >= since && r.Proof != "" {
			f.w.stats.Proofs++
			return
		}
	}
	f.w.fail("%s starts %s, but there is no proof that its previous node %s is off", d.h.name, rsc, held.on.name)
}

// verifiedOff records that a daemon has powered off a member and verified the result.
type verifiedOff struct {
	by    *daemon
	at    time.Duration
	boots int
}

// checkFencingNeeded checks that a DC does not fence a node that a member of its view has already verified to be off.
// This can happen when a DC orders its own fencing: the next DC must learn the result from the member that ran the
// device.
func (f *fenceState) checkFencingNeeded(dc *daemon, target string) {
	known, w := f.verifiedOff[target], f.w
	if known.by == nil {
		return
	}
	w.after(beat, func() {
		h := w.hostNamed(target)
		if h.power || h.boots != known.boots || known.by.h.d != known.by || f.requestedAt[target] > known.at ||
			f.lastFault > known.at || f.networkFaultUntil > w.now {
			return
		}
		// A result that outlasts its plan counts only for the daemon that the CIB records, and not for a boot that no DC has admitted.
		if state := cib.NodeState(dc.core.Document(), fmt.Sprint(h.id)); state == nil ||
			!strings.HasPrefix(cib.Incarnation(state), fmt.Sprint(h.incarnation, "-")) {
			return
		}
		if dc.h.d == dc && dc.core.Open() && dc.core.View().Has(known.by.h.id) && dc.engine.fencing.core.Fencing(target) {
			w.fail("%s fences %s again, although %s has verified that it is off", dc.h.name, target, known.by.h.name)
		}
	})
}

// recordFault records that a fault has occurred, which may make the cluster lose the results of current fencings.
func (f *fenceState) recordFault() {
	if f == nil {
		return
	}
	f.lastFault = f.w.now
	for _, h := range f.w.machines() {
		if h.causes.offByFencing {
			h.causes.offByFencing = false
			h.holdOff()
		}
	}
}

// recordNetworkFault records a network fault that lasts for d. A node that returns during that time may be lost and
// fenced again.
func (f *fenceState) recordNetworkFault(d time.Duration) {
	if f != nil {
		f.networkFaultUntil = max(f.networkFaultUntil, f.w.now+d)
	}
}

// recordStall records a stall of duration d. A partition during a long stall is a double fault, and a two-node cluster
// guarantees a survivor only for single faults. The stalled node's fencing job may arrive just as its peer's fencing
// delay ends.
func (f *fenceState) recordStall(d time.Duration) {
	if f != nil && d > token/2 {
		f.degradedUntil = max(f.degradedUntil, f.w.now+d+8*token)
	}
}

// joinedSinceOrder reports whether h has started a daemon or has joined since a device was last ordered to fence it.
func (f *fenceState) joinedSinceOrder(h *host) bool {
	return f.targetIncarnation[h] != h.incarnation || !f.targetWasMember[h] && f.executedBy[h].hasMember(h)
}

// hasMember reports whether the current daemon of other is in the view of h, which may be nil.
func (h *host) hasMember(other *host) bool {
	if h == nil || h.d == nil || h.d.core.View() == nil {
		return false
	}
	return slices.Contains(h.d.core.View().Members, membership.Peer{ID: other.id, Incarnation: other.incarnation})
}

// checkSwitchOff is called when a device powers off a running machine. The fencing must have a cause. In a two-node
// fencing race with working devices, one node must survive.
func (f *fenceState) checkSwitchOff(h *host) {
	w := f.w
	w.stats.Fenced++
	if w.forbidFencing {
		w.fail("%s was fenced although no fault required fencing", h.name)
	}
	h.checkFencingHasCause("fencing")
	switch {
	case f.sbd != nil && f.joinedSinceOrder(h): // the cluster cannot tell whether the daemon started before the message was written
	case h.isRemote() && !f.targetWasMember[h] && h.router() != nil && f.dcAtOrder[h] != w.quorateDC(): // the result proves nothing about the next DC's connection
	case f.executedBy[h] == h: // the node fenced itself, so no survivor has a proof
	case f.orderedInMinority[h]: // the quorate partition is unaware of the fencing job and sees only that a member was lost
	case w.now < f.networkFaultUntil || w.now < f.degradedUntil: // the result may be lost
	default:
		h.causes.offByFencing = true
	}
	if !f.oneSurvives() || w.now < f.degradedUntil {
		return
	}
	if f.executedBy[h] == h && len(h.machine.failedStops) > 0 {
		return // not a fencing race: a node with a failed stop fences itself even if it is the last one
	}
	for _, other := range w.hosts {
		if other != h && other.offByDevice() {
			w.fail("%s is fenced while %s is off due to fencing, so no node survives", h.name, other.name)
		}
	}
	w.stats.Races++
}

// ledger is a node's on-disk fencing ledger. It models package fence/ledger.
type ledger struct {
	list  []fence.Record
	count int // number of records in the last CIB that was merged
	last  string
}

func (l *ledger) merge(doc *cib.Document) {
	if count, last := fence.Count(doc); count != l.count || last != l.last {
		l.count, l.last, l.list = count, last, fence.Merge(l.list, fence.Records(doc))
	}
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
