package lease

import (
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// This file implements the delegation of leases, which keeps the number of heartbeats linear in a large cluster.
//
// Only the grantors of a view exchange frequent heartbeats with all members. Their leases require a quorum of grants as
// usual. Each grantor delegates its lease: its grant lets the receiver hold a lease for as long as the grantor's own
// quorum of grants lasts. A delegated lease is never delegated again.
//
// A view that excludes a node must still learn when that node's lease ends. If the node's grantor is in that view, the
// grantor's report to the DC covers the leases that it delegated. Otherwise the view has a member whose grant was in
// the grantor's quorum, and that member reports the end of this grant for every absent node. Grant.Delegable is set if
// the sender will make that report, and only such grants are delegated.
//
// A grantor may also delegate its earlier grants in a later view, before any other node has installed that view. If the
// later view is quorate, a quorum has promised to its ballot, so the DC of an earlier view can no longer get that
// earlier view confirmed. If the later view is not quorate, its members do not renew their leases.

// fallbackPercent is a percentage of the token timeout. If less than that remains of its lease, a member stops relying
// on the grantors. The remaining time still allows several rounds of heartbeats. A delegated lease normally has at
// least 70% left when it is renewed.
const fallbackPercent = 55

// firstLeaseTokens is the time, in token timeouts, that a node has to acquire its lease in the first view of a large
// cluster. Until then, the node starts no resources.
const firstLeaseTokens = 4

// NeedsHeartbeats reports whether this node must exchange frequent heartbeats with a peer to maintain the view or the
// lease. Two members that are not grantors do not need them, unless the grantors fail to renew this node's lease.
func (h *Holder) NeedsHeartbeats(peer membership.Peer, now time.Duration) bool {
	v := h.terms.View
	if v == nil {
		return !h.terms.Starting
	}
	left := max(h.delegatedUntil, h.acquireBy) - now // a first lease has the same time to arrive as a renewal
	return !v.Separates(h.self, peer.ID) || left < h.token*fallbackPercent/100 || !slices.Contains(v.Members, peer)
}

// Starting reports whether a large cluster is starting and this node has no view yet.
func (h *Holder) Starting() bool { return h.terms.Starting }

// Hubs returns the number of grantors that the first view will have, or 0 unless Starting is true.
func (h *Holder) Hubs() int { return h.terms.Hubs }

// ReliesOnGrantors reports whether this node and a peer are members of the view but not its grantors, and this node holds
// its lease or is about to acquire it.
func (h *Holder) ReliesOnGrantors(peer membership.Peer) bool {
	v := h.terms.View
	return v.Separates(h.self, peer.ID) && (h.held || h.acquireBy != 0) && slices.Contains(v.Members, peer)
}

// IsGrantor reports whether a node is a grantor of this node's view.
func (h *Holder) IsGrantor(id uint32) bool { return h.terms.View.IsGrantor(id) }

// delegate sets the delegation fields of a grant to a member. heard is the start time of the grant.
func (h *Holder) delegate(g *Grant, to uint32, heard time.Duration) {
	if g.Delegable = h.terms.View.IsGrantor(to); g.Delegable {
		h.givenDelegable[to] = max(h.givenDelegable[to], heard+h.token)
	}
	if h.held && !h.terms.Revoked && h.IsGrantor(h.self) {
		g.QuorumFor = min(max(h.delegableUntil-heard, 0), h.token)
	}
}

// renewDelegation updates the lease that this node has from the grantors, and the lease that it may delegate. h.ends
// must hold the sorted grants of the members, and is modified.
func (h *Holder) renewDelegation(v *membership.View, now time.Duration) {
	for _, id := range v.Grantors {
		if r, ok := h.received[id]; ok && slices.Contains(v.Members, membership.Peer{ID: id, Incarnation: r.incarnation}) {
			h.delegatedUntil = max(h.delegatedUntil, min(r.quorumUntil, now+h.token))
		}
	}
	if h.IsGrantor(h.self) {
		h.ends = slices.DeleteFunc(h.ends, func(e grantEnd) bool { return e.id != h.self && !h.received[e.id].delegable })
		h.delegableUntil = max(h.delegableUntil, h.quorumUntil(false))
	}
}

// delegatedEnd returns the end of the lease that a grant delegates, or 0 if it delegates none.
func delegatedEnd(g Grant, sent time.Duration) time.Duration {
	if g.QuorumFor <= 0 {
		return 0
	}
	return sent + g.QuorumFor
}
