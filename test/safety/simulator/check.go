package simulator

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
	"gpcs/test/safety/oracle"
)

// term is a ballot together with the disk generation of the node that proposed it. A node that has lost its
// disk may reuse a ballot number.
type term struct {
	membership.Ballot
	disk int
}

// checkViewEntered checks two invariants when h installs v. The ballots that a node installs must increase, and all
// nodes must install the same view for a given ballot.
func (w *world) checkViewEntered(h *host, v *membership.View) {
	w.stats.Views++
	if h.lastBallot.Compare(v.Ballot) >= 0 {
		w.fail("%s went from view %s back to %s", h.name, h.lastBallot, v.Ballot)
	}
	h.lastBallot = v.Ballot
	w.checkWaitForAll(h, v)
	w.checkViewLevel(v)
	text, t := v.String(), term{v.Ballot, w.hosts[v.Ballot.Node-1].diskGeneration + w.hosts[v.Ballot.Node-1].forgottenBallots}
	if previous, ok := w.views[t]; ok && previous != text {
		w.fail("ballot %s was installed as %s and as %s", v.Ballot, previous, v)
	}
	w.views[t] = text
}

// checkViewOpened checks that at most one quorate view is in effect at a time. When a view opens, the nodes that still
// accept changes in an earlier view must not form a quorum. A DC that has stalled may open its view after the other
// nodes have moved to a later one. That is allowed if its view is not backed by a quorum.
func (w *world) checkViewOpened(view *membership.View, votes quorum.Config) {
	v := openedView{view, votes}
	if !v.Quorum.Quorate || votes.TwoNode {
		return // with two_node, each node may be quorate on its own
	}
	hasStaleVote := w.hosts[v.DC-1].mayHaveLateLease() // it may have arrived during a pause that stopped the clock
	for _, old := range w.opened {
		if old.Ballot == v.Ballot || hasStaleVote || !w.backedByQuorum(old) {
			continue
		}
		if v.Ballot.Compare(old.Ballot) > 0 || w.backedByQuorum(v) {
			w.fail("%s was opened while a quorum of nodes is still in %s", v, old)
		}
	}
	w.opened = append(w.opened, v)
}

// checkStoredCIB checks that all members of a quorate view store the same CIB for the same version.
func (w *world) checkStoredCIB(d *daemon, s replica.Store) {
	v, has := d.core.View(), s.Doc.Version()
	if v == nil || s.Lineage.Ballot != v.Ballot || s.Lineage.Agreed != has {
		return
	}
	at := storedVersion{term{v.Ballot, w.hosts[v.DC-1].diskGeneration}, has}
	text, known := w.storedCIBs[at]
	if !known {
		w.storedCIBs[at] = s.Doc.Final()
	} else if !bytes.Equal(text, s.Doc.Final()) {
		w.fail("%s stores a CIB for version %s of view %s that differs from another member's", d.h.name, has, v.Ballot)
	}
}

type storedVersion struct {
	term
	version cib.Version
}

// backedByQuorum reports whether the nodes that still accept changes in view v would be quorate on their own. Counting
// votes is not enough: a partition that won a tie is no longer quorate without the tie-breaker node, even if that node
// has no vote.
func (w *world) backedByQuorum(v openedView) bool {
	var in []uint32
	for _, h := range w.hosts {
		if h.d == nil {
			continue
		}
		if has := h.d.core.View(); has != nil && has.Ballot == v.Ballot && h.d.core.Open() && !(w.qnetd != nil && (h.leaseExpired() || h.stalled || h.mayHaveLateLease())) {
			in = append(in, h.id)
		}
	}
	device := slices.ContainsFunc(in, func(id uint32) bool { return w.hosts[id-1].d.qdevice.hasVote(v.Ring) })
	// A node also needs a quorum under the previous rules, until it knows that all members have stored the new ones.
	return slices.ContainsFunc(in, func(id uint32) bool { return v.votes.IsQuorum(in, w.hosts[id-1].d.core.Memory(), device) })
}

// leaseExpired reports whether the node's lease has expired, so that it may no longer rely on its view's quorum.
func (h *host) leaseExpired() bool { return !h.holdsLease() }

// checkFailureDetector checks that d does not consider a peer up after four tolerances without a fresh heartbeat.
// Replayed heartbeats must not keep a peer up.
func (w *world) checkFailureDetector(d *daemon) {
	long := 4 * w.timing(&configuration{tolerance: w.longestTolerance()}).Fenced
	if w.now-d.h.resumed < long {
		return
	}
	for _, h := range w.hosts {
		if h == d.h {
			continue
		}
		if _, up := d.judge.IsUp(h.id); !up || d.judge.AwaitsRestart(h.id) {
			continue
		}
		if silent := w.now - w.net.heard[d.h.index*w.net.n+h.index]; silent > long {
			w.fail("%s considers %s up after %v without a heartbeat", d.h.name, h.name, silent)
		}
	}
}

// checkWaitForAll checks wait_for_all: after a boot, a node must not be quorate until all nodes have been seen. It is
// enough that one member of the view has seen them, even if that member has died while the view was on its way.
func (w *world) checkWaitForAll(h *host, v *membership.View) {
	if w.conf.votes.WaitForAll == nil {
		return
	}
	hasAll := func(c *configuration) bool { return c != nil && c.votes.Total(v.IDs()) >= c.votes.Total(c.nodes) }
	seen := false
	for _, m := range v.Members { // during a change of the nodes or the votes, the members have different files
		member := w.hosts[m.ID-1]
		seen = seen || hasAll(member.conf) || member.d != nil && hasAll(member.d.conf) || member.seenAll || member.lastToSeeAll == m.Incarnation
	}
	if v.Quorum.Quorate && !seen {
		w.fail("%s entered %s, but no member has seen all nodes since it booted (wait_for_all)", h.name, v)
	}
	if h.seenAll = seen; seen {
		h.lastToSeeAll = h.incarnation
	}
}

// unsettled returns the reason why the cluster has not settled, or "" if it has. A settled cluster has one view that
// contains all nodes, the same CIB everywhere, and no pending work.
func (w *world) unsettled() string {
	first := w.first().d
	for _, h := range w.members() {
		d := h.d
		switch {
		case d == nil:
			return h.name + " is not running"
		case h.diskDelay() > 0 || d.loopStalled:
			return h.name + " is still stalled"
		case !d.core.Open():
			return "no view is open on " + h.name
		case d.core.View().Ballot != first.core.View().Ballot || len(d.core.View().Members) != len(w.conf.nodes):
			return fmt.Sprintf("%s is in %s, but %s is in %s", w.first().name, first.core.View(), h.name, d.core.View())
		case d.conf != w.conf:
			return fmt.Sprintf("%s uses configuration %d, not %d", h.name, d.conf.version, w.conf.version)
		case d.core.Isolated():
			return h.name + " is isolated"
		case d.core.Stamp() != first.core.Stamp():
			return fmt.Sprintf("%s has CIB %v, but %s has %v", w.first().name, first.core.Stamp(), h.name, d.core.Stamp())
		case len(d.calls) > 0 && !h.w.clientsBusy():
			return h.name + " has unanswered requests"
		}
		if why := d.engine.unsettled(); why != "" {
			return h.name + ": " + why
		}
		for _, why := range []string{d.qdevice.unsettled(), d.selfFence.unsettled()} {
			if why != "" {
				return h.name + " " + why
			}
		}
	}
	if why := w.plan.unsettled(w); why != "" || w.fences == nil {
		return why
	}
	return w.ledgerMismatch()
}

func (w *world) clientsBusy() bool {
	return slices.ContainsFunc(w.clients, func(c *client) bool { return c.current != nil })
}

// checkFinalState checks a settled cluster. The CIB must contain every acknowledged change, the cluster must stay idle,
// and the clients' history, including a final read, must be linearizable.
func (w *world) checkFinalState() {
	if w.violation != nil {
		return
	}
	w.stopClients()
	w.runUntil(w.now+2*token, nil) // let the last requests reach all nodes
	if w.violation != nil {
		return
	}
	w.reportStored()
	w.checkPositionKept(w.first().d.core.Document(), w.ackedPosition)
	w.dropCallsWithoutEffect()
	w.appendFinalRead()
	if w.checkStaysIdle(); w.violation == nil {
		w.checkLinearizable()
	}
	w.rest()
}

// reportStored tells the oracle which changes are in the CIB, and which ones the nodes have saved as lost changes.
func (w *world) reportStored() {
	saved := slices.DeleteFunc(sortedKeys(w.saved), func(id string) bool { return !w.saved[id] })
	w.report(oracle.Event{Kind: oracle.Stored, Present: sortedKeys(changeMarkers(w.first().d.core.Document())), Saved: saved})
}

// dropCallsWithoutEffect removes the requests that reveal nothing about the CIB from w.history. It gives the other changes their
// position.
func (w *world) dropCallsWithoutEffect() {
	applied := changeMarkers(w.first().d.core.Document())
	w.history = slices.DeleteFunc(w.history, func(k *call) bool {
		k.position = applied[k.id]
		return k.position == 0 && (k.ended == 0 || !k.ok) || k.showedDiscardedEdit(applied)
	})
}

// recordDiscarded records the changes that h saves when its CIB is discarded in favor of another.
func (w *world) recordDiscarded(h *host, l replica.Lost) {
	w.stats.Lost++
	w.logf("%s: discards CIB %s in favor of %s and saves %d requests", h.name, l.Version, l.Winner, l.Changes.Requests())
	if l.Acknowledged {
		for id := range changeMarkers(l.Doc) {
			w.saved[id] = true
		}
	}
	for _, p := range l.Changes {
		for _, id := range p.IDs {
			w.saved[id] = strings.Contains(p.Diff, `"`+id+`"`) || w.saved[id]
		}
	}
}

func (w *world) stopClients() {
	for _, c := range w.clients {
		c.stopped = true
	}
	if !w.runUntil(w.now+15*token, func() bool { return !w.clientsBusy() }) {
		w.fail("a client of a healthy cluster received no response")
	}
}

// appendFinalRead appends a read of the final CIB to the history, so that the linearizability check detects lost
// changes.
func (w *world) appendFinalRead() {
	doc := w.first().d.core.Document()
	w.logicalTime += 2
	w.history = append(w.history, &call{id: "final", kind: kindRead, begun: w.logicalTime - 1, ended: w.logicalTime, ok: true,
		epoch: doc.Version().Epoch, keys: keysOf(doc)})
}

// checkStaysIdle checks that a settled cluster without faults or requests changes neither its CIB nor its view.
func (w *world) checkStaysIdle() {
	if w.violation != nil {
		return
	}
	before, views := w.first().d.core.Stamp(), w.stats.Views
	w.runUntil(w.now+10*time.Second, nil)
	if w.violation != nil {
		return
	}
	if why := w.unsettled(); why != "" {
		w.fail("idle cluster did not stay settled: %s", why)
	}
	if after := w.first().d.core.Stamp(); after != before || w.stats.Views != views {
		w.fail("idle cluster changed its CIB from %v to %v and entered %d new views", before, after, w.stats.Views-views)
	}
}
