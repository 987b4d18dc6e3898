// Package lease implements the membership lease, which permits a node to keep its virtual
// IPs, feed its watchdog and start resources.
//
// Each heartbeat to a member of the sender's view carries a Grant. The grant refers to the newest heartbeat that the
// sender received from that member, and states for how long it is valid from the time at which the member sent that
// heartbeat. A node holds its lease while the unexpired grants, together with its own vote, make a quorum.
//
// A node stops granting to a peer when it installs a view without that peer, and reports to the DC when its last grant
// ends. Any two quorums share a node. So after the latest reported end, the excluded peer has no lease, unless a member
// has joined it in a later view. The DC rules that out by confirming its view with a quorum before it recovers anything.
// test/safety/models/lease.pml checks this argument.
//
// Every wait uses the duration that was granted, so the nodes need not agree on the tolerance. A heartbeat also
// announces its sender's tolerance, and promises that the sender's lease ends no later than that after the heartbeat.
// This lets a node forget the longer grants that it gave before the tolerance was lowered.
//
// With a tie breaker, changed votes or a quorum device, a quorum in one view need not share a node with a quorum in the
// next. When a node stops applying the old rule, it therefore assumes that any absent node may hold a lease for one
// more tolerance.
//
// The package is deterministic and performs no I/O. Times are durations since an arbitrary
// start on the local clock; 0 means never. Clocks need not be synchronized.
package lease

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cluster/membership"
)

// Guard returns how long after the end of its lease a node may still hold its virtual IPs. It bounds the heartbeat
// thread's scheduling delay, the time to remove the addresses, and clock drift.
func Guard(tolerance time.Duration) time.Duration { return tolerance / 8 }

// Grant is the part of a heartbeat that extends the receiver's lease. Its durations count
// from the time at which the receiver sent the heartbeat that is being acknowledged.
type Grant struct {
	// Ballot identifies the sender's view. It is zero if the receiver is not a member.
	Ballot membership.Ballot
	// For is how long the grant is valid, which is the sender's tolerance.
	For time.Duration
	// DeviceFor is how long the sender is certain to keep the quorum device's vote.
	DeviceFor time.Duration
}

// Change indicates whether this node has acquired or lost its lease.
type Change int

// The results of Holder.Check.
const (
	Unchanged Change = iota
	Acquired
	Lost
)

// Holder tracks this node's lease and the grants that this node gives.
// It is not safe for concurrent use.
type Holder struct {
	self  uint32
	terms membership.LeaseTerms
	// tolerance is the length of the grants that this node gives, and the maximum length of its own lease. It replaced
	// earlierTolerance at changedAt.
	tolerance, earlierTolerance, changedAt time.Duration

	// received holds the newest usable grant from each peer. early holds a grant from a view
	// that this node has not installed yet, and which may count votes differently.
	received, early map[uint32]received
	given           map[uint32]time.Duration // when the grants to each peer end
	announced       map[uint32]time.Duration // the tolerance that each peer announced last
	// inheritedUntil is the latest time at which a grant from an earlier daemon on this node can end.
	inheritedUntil time.Duration
	// ruleDroppedAt is the last time at which a quorum rule was dropped under which absent nodes may have got a lease, or
	// 0. formerQuorumUntil is one tolerance later.
	ruleDroppedAt, formerQuorumUntil time.Duration
	deviceUntil                      time.Duration // end of this node's own vote from the quorum device

	held   bool
	expiry time.Duration // end of the lease; in the past if it is not held, and 0 before the first quorate view since boot
	// grantedUntil is the end of the lease if only the grants from nodes are counted. Unlike the quorum device's vote,
	// such a grant cannot be withdrawn.
	grantedUntil time.Duration
	// lostIn is the view in which the lease was lost. The lease cannot be acquired in that
	// view again, because the node may have missed a later view.
	lostIn *membership.View
	// acquireBy is the deadline for acquiring a lease in the installed quorate view, or 0.
	acquireBy time.Duration
	lastCheck time.Duration

	ends []grantEnd // scratch space for quorumUntil
	ids  []uint32
}

type received struct {
	incarnation              uint64
	ballot                   membership.Ballot
	sent, until, deviceUntil time.Duration
}

type grantEnd struct {
	id    uint32
	until time.Duration
}

// New returns the Holder of a daemon that starts at the given time. inheritedGrant is the length of the longest grant
// that an earlier daemon on this node may have given.
func New(self uint32, tolerance, inheritedGrant, now time.Duration) *Holder {
	return &Holder{self: self, tolerance: tolerance, inheritedUntil: now + inheritedGrant, received: map[uint32]received{},
		early: map[uint32]received{}, given: map[uint32]time.Duration{}, announced: map[uint32]time.Duration{}}
}

// Inherit takes over the lease of an earlier daemon on this node. If that lease has already
// ended, the next Check reports it as lost.
func (h *Holder) Inherit(expiry, now time.Duration) {
	h.held, h.expiry = true, max(min(expiry, now+h.tolerance), 1)
	h.grantedUntil = h.expiry
}

// SetTolerance changes the tolerance. If it is shorter, this node gives up the part of its lease that exceeds it. Grants
// that were already given keep their length.
func (h *Holder) SetTolerance(tolerance, now time.Duration) {
	if now-h.lastCheck < h.tolerance {
		h.lastCheck = now // do not mistake the longer check interval of the old tolerance for a stall
	}
	h.tolerance, h.earlierTolerance, h.changedAt = tolerance, h.tolerance, now
	end := now + tolerance
	h.expiry, h.grantedUntil, h.acquireBy = min(h.expiry, end), min(h.grantedUntil, end), min(h.acquireBy, end)
	for _, grants := range [...]map[uint32]received{h.received, h.early} {
		for id, r := range grants {
			r.until, r.deviceUntil = min(r.until, end), min(r.deviceUntil, end)
			grants[id] = r
		}
	}
}

// Terms returns the argument of the last call of SetTerms.
func (h *Holder) Terms() *membership.LeaseTerms { return &h.terms }

// SetTerms applies new lease terms, such as the current view, from the membership core. It reports whether the caller
// should call Check and send heartbeats without delay.
func (h *Holder) SetTerms(t membership.LeaseTerms, now time.Duration) (urgent bool) {
	old := h.terms
	h.terms = t
	// The quorum device reassigns its vote as soon as a daemon exits, but that node's stored lease continues.
	byDevice := t.View != old.View && t.View.Quorum.Device && !t.View.Quorum.Majority
	if byDevice || t.Votes.DropsRule(old.Memory, t.Memory) || old.VoteChange != nil && old.VoteChange != t.VoteChange {
		h.ruleDroppedAt, h.formerQuorumUntil = now, max(h.formerQuorumUntil, now+h.tolerance)
	}
	if t.View == old.View {
		return t.Revoked && !old.Revoked || t.DeviceRefused && !old.DeviceRefused
	}
	for id, r := range h.early {
		delete(h.early, id)
		h.record(id, r)
	}
	h.acquireBy = 0
	if !h.held && t.View.Quorum.Quorate {
		h.acquireBy, h.expiry = now+h.tolerance, cmp.Or(h.expiry, now)
	}
	return true
}

// SetDeviceVote records the time until which this node is certain to have the quorum device's vote. It reports whether
// the caller should call Check and send heartbeats without delay.
func (h *Holder) SetDeviceVote(until, now time.Duration) (urgent bool) {
	urgent = until < h.deviceUntil && h.deviceUntil > now || h.deviceUntil <= now && until > now
	h.deviceUntil = until
	return urgent
}

// Give returns the grant for a heartbeat to a peer. heard is the time at which the acknowledged heartbeat arrived.
// to.Incarnation is 0 if the heartbeat acknowledges nothing.
func (h *Holder) Give(to membership.Peer, heard, now time.Duration) Grant {
	v := h.terms.View
	if v == nil || !slices.Contains(v.Members, to) {
		return Grant{}
	}
	h.given[to.ID] = max(h.given[to.ID], heard+h.tolerance)
	return Grant{Ballot: v.Ballot, For: h.tolerance, DeviceFor: min(max(h.deviceUntil-now, 0), h.tolerance)}
}

// Announce records the tolerance in a peer's heartbeat, which arrived at the time heard.
func (h *Holder) Announce(from uint32, tolerance, heard time.Duration) {
	h.announced[from] = tolerance
	if until, ok := h.given[from]; ok {
		h.given[from] = min(until, heard+tolerance)
	}
}

// Receive records the grant in a heartbeat. sent is the time at which this node sent the
// heartbeat that the peer acknowledges.
func (h *Holder) Receive(from membership.Peer, g Grant, sent time.Duration) {
	if g.Ballot.IsZero() {
		return
	}
	limit := h.tolerance
	if sent <= h.changedAt { // that heartbeat announced the earlier tolerance
		limit = min(limit, h.earlierTolerance)
	}
	h.record(from.ID, received{from.Incarnation, g.Ballot, sent, sent + min(g.For, limit), sent + min(g.DeviceFor, limit)})
}

func (h *Holder) record(from uint32, r received) {
	if v := h.terms.View; v == nil || r.ballot.Compare(v.Ballot) > 0 {
		h.early[from] = r
		return
	}
	h.received[from] = r
}

// Given returns the time left on the leases of nodes outside the installed view, by node id, as far as this node is
// responsible for them. A negative value means that the lease has ended. The entry for id 0 applies to every node.
func (h *Holder) Given(now time.Duration) map[uint32]time.Duration {
	left := map[uint32]time.Duration{0: max(h.inheritedUntil, h.formerQuorumUntil) - now}
	for id, until := range h.given {
		if !h.terms.View.Has(id) {
			left[id] = until - now
		}
	}
	for id, tolerance := range h.announced {
		if end := h.ruleDroppedAt + tolerance - now; h.ruleDroppedAt != 0 && end > left[0] && !h.terms.View.Has(id) {
			left[id] = max(left[id], end)
		}
	}
	return left
}

// LongestGrant returns the longest time that is left on any grant that this node or an earlier daemon has given.
func (h *Holder) LongestGrant(now time.Duration) time.Duration {
	until := max(h.inheritedUntil, h.formerQuorumUntil)
	for _, end := range h.given {
		until = max(until, end)
	}
	return until - now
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
func (h *Holder) Check(now time.Duration, responsive bool) Change {
	stalled := h.lastCheck != 0 && now-h.lastCheck >= h.tolerance
	h.lastCheck = now
	until := time.Duration(0)
	switch {
	case !responsive || h.terms.Revoked:
	case len(h.terms.Votes.Votes) == 1 && h.terms.VoteChange == nil && h.held:
		until = now + h.tolerance // no other node exists that could take over
	case !stalled || !h.held:
		until = h.renew(now)
	}
	if !invariant.Check(until <= now+h.tolerance+Guard(h.tolerance), "a lease lasts for one tolerance at most") {
		until = now + h.tolerance
	}
	if until > now {
		acquired := !h.held
		v := h.terms.View
		invariant.Require(!acquired || v != nil && v.Quorum.Quorate && v != h.lostIn, "a lease begins only in a quorate view in which it was not lost")
		h.held, h.expiry, h.acquireBy = true, until, 0
		if acquired {
			return Acquired
		}
		return Unchanged
	}
	if !h.held && (h.acquireBy == 0 || now < h.acquireBy) {
		return Unchanged
	}
	h.held, h.expiry, h.grantedUntil, h.acquireBy, h.lostIn = false, min(h.expiry, now), 0, 0, h.terms.View
	return Lost
}

// renew returns the end of the lease by the current grants. A view that awaits the device cannot begin a lease.
func (h *Holder) renew(now time.Duration) time.Duration {
	v := h.terms.View
	if v == nil || !v.Quorum.Quorate && !(v.AwaitsDevice && h.held) || v == h.lostIn {
		return h.grantedUntil
	}
	device := h.deviceUntil
	h.ends = append(h.ends[:0], grantEnd{h.self, now + h.tolerance})
	for _, m := range v.Members {
		r, ok := h.received[m.ID]
		if !ok || r.incarnation != m.Incarnation {
			continue
		}
		if r.until > now {
			h.ends = append(h.ends, grantEnd{m.ID, r.until})
		}
		if !h.terms.DeviceRefused {
			device = max(device, r.deviceUntil)
		}
	}
	slices.SortFunc(h.ends, func(a, b grantEnd) int { return cmp.Compare(b.until, a.until) })
	h.grantedUntil = max(h.grantedUntil, h.quorumUntil(false))
	var withDevice time.Duration
	if h.terms.Votes.DeviceVotes > 0 {
		withDevice = min(device, h.quorumUntil(true))
	}
	return max(h.grantedUntil, withDevice)
}

// quorumUntil returns the latest time at which the grants in h.ends still make a quorum.
// h.ends must be sorted with the latest end first.
func (h *Holder) quorumUntil(withDevice bool) time.Duration {
	h.ids = h.ids[:0]
	for _, e := range h.ends {
		i, _ := slices.BinarySearch(h.ids, e.id)
		h.ids = slices.Insert(h.ids, i, e.id)
		if h.terms.IsQuorum(h.ids, withDevice) {
			return e.until
		}
	}
	return 0
}
