package lease

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// Change indicates whether this node has acquired or lost its lease.
type Change int

// The results of Holder.Check.
const (
	Unchanged Change = iota
	Acquired
	Lost
)

// ownLease is the state of this node's lease, and the grants from which it is computed.
type ownLease struct {
	// received holds each peer's newest grant from the installed view or an earlier one.
	received map[uint32]receivedGrant
	// early holds each peer's newest grant from a view that this node has not installed yet. That view may count votes
	// differently, so the grant is not used until enterView moves it to received.
	early map[uint32]receivedGrant

	// held is true from a Check that returns Acquired, or from Inherit, until a Check that returns Lost.
	held bool
	// expiry is the end of the lease. It is not in the future if held is false, and it is 0 before the first quorate
	// view since the boot.
	expiry time.Duration
	// grantedUntil is the end of the lease if only the grants from nodes are counted. Unlike the quorum device's vote,
	// such a grant cannot be withdrawn, so this part of the lease outlasts a view change. Only a shorter tolerance and
	// the loss of the lease lower it.
	grantedUntil time.Duration
	// lostIn is the view in which the lease was last lost. The lease cannot be acquired in that view again, because the
	// node may have missed a later view.
	lostIn *membership.View
	// acquireBy is the deadline for acquiring a lease in the installed quorate view, or 0. enterView sets it, and Check
	// clears it when it returns Acquired or Lost.
	acquireBy time.Duration
	// wasRevoked is set by SetTerms when it revokes a held lease, and cleared by the next Check. The node may install
	// another view before then, which must not continue that lease.
	wasRevoked bool
	// lastCheck is the time of the last Check. A gap of one tolerance means that this node has stalled.
	lastCheck time.Duration

	// These buffers are reused, because the heartbeat thread must not allocate.
	endsBuf []grantEnd
	idsBuf  []uint32
}

// receivedGrant is a Grant whose durations have been converted to times on this node's clock.
type receivedGrant struct {
	incarnation uint64            // of the peer that gave the grant
	ballot      membership.Ballot // Grant.Ballot
	sent        time.Duration     // when this node sent the heartbeat that the grant acknowledges
	until       time.Duration     // end of Grant.For
	deviceUntil time.Duration     // end of Grant.DeviceFor
}

// grantEnd is the time until which a node's vote counts toward this node's lease.
type grantEnd struct {
	id    uint32
	until time.Duration
}

// Inherit takes over the lease of an earlier daemon on this node. If that lease has already
// ended, the next Check reports it as lost.
func (h *Holder) Inherit(expiry, now time.Duration) {
	h.held = true
	h.expiry = max(min(expiry, now+h.tolerance), 1) // 0 would mean that there has never been a lease
	h.grantedUntil = h.expiry
}

// Receive records the grant in a heartbeat. sent is the time at which this node sent the heartbeat that the peer
// acknowledges. The grant is cut to the tolerance that this node has announced, because the peer waits no longer than
// that; see Announce.
func (h *Holder) Receive(from membership.Peer, g Grant, sent time.Duration) {
	if g.Ballot.IsZero() {
		return
	}
	limit := h.tolerance
	if sent <= h.toleranceChangedAt { // that heartbeat announced the earlier tolerance
		limit = min(limit, h.earlierTolerance)
	}
	h.storeGrant(from.ID, receivedGrant{
		incarnation: from.Incarnation,
		ballot:      g.Ballot,
		sent:        sent,
		until:       sent + min(g.For, limit),
		deviceUntil: sent + min(g.DeviceFor, limit),
	})
}

// storeGrant puts a grant into h.early if its view is not installed yet, and into h.received otherwise.
func (h *Holder) storeGrant(from uint32, r receivedGrant) {
	if v := h.terms.View; v == nil || r.ballot.Compare(v.Ballot) > 0 {
		h.early[from] = r
		return
	}
	h.received[from] = r
}

// shortenTo makes the lease, and all grants that could renew it, end no later than end.
func (l *ownLease) shortenTo(end time.Duration) {
	l.expiry = min(l.expiry, end)
	l.grantedUntil = min(l.grantedUntil, end)
	l.acquireBy = min(l.acquireBy, end)
	for _, grants := range [...]map[uint32]receivedGrant{l.received, l.early} {
		for id, r := range grants {
			r.until = min(r.until, end)
			r.deviceUntil = min(r.deviceUntil, end)
			grants[id] = r
		}
	}
}

// LastGranted returns when this node sent the newest heartbeat for which a peer has granted it a lease, or 0.
func (h *Holder) LastGranted() (sent time.Duration) {
	for _, r := range h.received {
		sent = max(sent, r.sent)
	}
	return sent
}

// Expiry returns the time at which the lease ends or ended.
// It returns 0 if this node has not been in a quorate view since it booted.
func (h *Holder) Expiry() time.Duration { return h.expiry }

// Held reports whether the last Check found the lease valid.
func (h *Holder) Held() bool { return h.held }

// Check renews or ends the lease. It must be called at every heartbeat interval and at Expiry.
// If responsive is false, the daemon cannot act on its lease, and the lease ends.
//
// Check also returns Lost if a quorate view has yielded no lease for one tolerance. That closes the view.
func (h *Holder) Check(now time.Duration, responsive bool) Change {
	stalled := h.lastCheck != 0 && now-h.lastCheck >= h.tolerance
	h.lastCheck = now
	isRevoked := h.terms.Revoked || h.wasRevoked
	h.wasRevoked = false

	var until time.Duration // stays 0 if this node may not have a lease
	switch {
	case !responsive, isRevoked:
	case h.held && h.isOnlyNode():
		until = now + h.tolerance
	case h.held && stalled: // the peers may have excluded this node meanwhile
	default:
		grantedBefore := h.grantedUntil
		until = h.checkRenewal(h.renew(now), grantedBefore, now)
	}
	until = h.checkLength(until, now)
	if until > now && !h.held && !h.checkBeginning() {
		until = 0
		h.grantedUntil = 0
	}

	// A view that yields no lease must be replaced, or the node would stay in it and never be allowed to act.
	missedDeadline := h.acquireBy != 0 && now >= h.acquireBy
	switch {
	case until > now && h.held:
		h.holdUntil(until)
		return Unchanged
	case until > now:
		h.holdUntil(until)
		return Acquired
	case h.held, missedDeadline:
		h.lose(now)
		return Lost
	}
	return Unchanged
}

// isOnlyNode reports whether the cluster has no other node that could take over. While a change of the votes is
// unconfirmed, a removed node may still act on the old settings.
func (h *Holder) isOnlyNode() bool { return len(h.terms.Votes.Votes) == 1 && h.terms.VoteChange == nil }

// holdUntil begins or continues the lease.
func (h *Holder) holdUntil(until time.Duration) {
	h.held = true
	h.expiry = until
	h.acquireBy = 0
}

// lose ends the lease, and rules out another one in the installed view.
func (h *Holder) lose(now time.Duration) {
	h.held = false
	h.expiry = min(h.expiry, now)
	h.grantedUntil = 0
	h.acquireBy = 0
	h.lostIn = h.terms.View
}

// The values of an argument that says whether the quorum device's vote counts.
const (
	withDevice    = true
	withoutDevice = false
)

// renew returns the end of the lease by the current grants, and raises h.grantedUntil accordingly.
func (h *Holder) renew(now time.Duration) time.Duration {
	if !h.viewCanRenew() {
		return h.grantedUntil
	}
	ends, deviceUntil := h.currentGrants(now)
	h.grantedUntil = max(h.grantedUntil, h.quorumUntil(ends, withoutDevice))
	if h.terms.Votes.DeviceVotes <= 0 {
		return h.grantedUntil
	}
	untilWithDevice := min(deviceUntil, h.quorumUntil(ends, withDevice))
	return max(h.grantedUntil, untilWithDevice)
}

// viewCanRenew reports whether grants in the installed view count toward the lease.
func (h *Holder) viewCanRenew() bool {
	switch v := h.terms.View; {
	case v == nil, v == h.lostIn:
		return false
	case v.Quorum.Quorate:
		return true
	default:
		// A view that awaits the quorum device continues a lease, but cannot begin one. The vote may still be the one
		// for an earlier view with a majority, which the qnetd server grants without ruling out another partition.
		return v.AwaitsDevice && h.held
	}
}

// currentGrants returns the unexpired grants of the members, with the latest end first. They include this node's own
// vote. It also returns the time until which some member is certain to have the quorum device's vote. The slice is
// valid until the next call. A grant from another incarnation does not count, because that daemon is not a member of
// the view.
func (h *Holder) currentGrants(now time.Duration) (ends []grantEnd, deviceUntil time.Duration) {
	ends = append(h.endsBuf[:0], grantEnd{h.self, now + h.tolerance})
	deviceUntil = h.deviceUntil
	for _, m := range h.terms.View.Members {
		r, ok := h.received[m.ID]
		if !ok || r.incarnation != m.Incarnation {
			continue
		}
		if r.until > now {
			ends = append(ends, grantEnd{m.ID, r.until})
		}
		if !h.terms.DeviceRefused {
			deviceUntil = max(deviceUntil, r.deviceUntil)
		}
	}
	slices.SortFunc(ends, func(a, b grantEnd) int { return cmp.Compare(b.until, a.until) })
	h.endsBuf = ends
	return ends, deviceUntil
}

// quorumUntil returns the latest time at which the grants in ends still make a quorum, or 0 if they make none. It adds
// the grants one by one, so the grant that completes the quorum is the first of that quorum to end. ends must be sorted
// with the latest end first.
func (h *Holder) quorumUntil(ends []grantEnd, countsDevice bool) time.Duration {
	h.idsBuf = h.idsBuf[:0]
	for _, e := range ends {
		i, _ := slices.BinarySearch(h.idsBuf, e.id)
		h.idsBuf = slices.Insert(h.idsBuf, i, e.id)
		if h.terms.IsQuorum(h.idsBuf, countsDevice) {
			return e.until
		}
	}
	return 0
}
