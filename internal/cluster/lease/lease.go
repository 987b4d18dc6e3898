package lease

import (
	"cmp"
	"time"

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

// Holder tracks this node's lease (hold.go) and the grants that this node gives (give.go).
// It is not safe for concurrent use.
type Holder struct {
	self uint32
	// terms is the argument of the last SetTerms. Its View is nil only before the first view.
	terms membership.LeaseTerms
	// tolerance is the length of the grants that this node gives, and the maximum length of its own lease.
	tolerance time.Duration
	// earlierTolerance is the value that SetTolerance last replaced, at the time toleranceChangedAt.
	earlierTolerance, toleranceChangedAt time.Duration
	// deviceUntil is the end of this node's own vote from the quorum device. Only SetDeviceVote changes it, and may
	// lower it.
	deviceUntil time.Duration

	ownLease
	givenGrants
}

// New returns the Holder of a daemon that starts at the given time. inheritedGrant is the length of the longest grant
// that an earlier daemon on this node may have given.
func New(self uint32, tolerance, inheritedGrant, now time.Duration) *Holder {
	return &Holder{
		self:      self,
		tolerance: tolerance,
		ownLease:  ownLease{received: map[uint32]receivedGrant{}, early: map[uint32]receivedGrant{}},
		givenGrants: givenGrants{
			givenUntil:         map[uint32]time.Duration{},
			announcedTolerance: map[uint32]time.Duration{},
			inheritedUntil:     now + inheritedGrant,
		},
	}
}

// SetTolerance changes the tolerance. If it is shorter, this node gives up the part of its lease that exceeds it,
// because its peers shorten their waits when they receive the announcement. Grants that were already given keep their
// length.
func (h *Holder) SetTolerance(tolerance, now time.Duration) {
	if now-h.lastCheck < h.tolerance {
		h.lastCheck = now // do not mistake the longer check interval of the old tolerance for a stall
	}
	h.earlierTolerance = h.tolerance
	h.tolerance = tolerance
	h.toleranceChangedAt = now
	h.shortenTo(now + tolerance)
}

// Terms returns the argument of the last call of SetTerms.
func (h *Holder) Terms() *membership.LeaseTerms { return &h.terms }

// SetTerms applies new lease terms, such as the current view, from the membership core. It reports whether the caller
// should call Check and send heartbeats without delay.
func (h *Holder) SetTerms(t membership.LeaseTerms, now time.Duration) (urgent bool) {
	old := h.terms
	h.terms = t
	h.wasRevoked = h.wasRevoked || (t.Revoked && h.held)
	switch {
	case dropsQuorumRule(&old, &t):
		h.ruleDroppedAt = now
		h.formerQuorumUntil = max(h.formerQuorumUntil, now+h.tolerance)
	case entersViewByDevice(&old, &t):
		// The exclusive vote proves that the other lease has ended, but not when. The guard time therefore begins now.
		h.formerQuorumUntil = max(h.formerQuorumUntil, now)
	}
	if t.View != old.View {
		h.enterView(now)
		return true
	}
	newlyRevoked := t.Revoked && !old.Revoked
	newlyRefused := t.DeviceRefused && !old.DeviceRefused
	return newlyRevoked || newlyRefused
}

// dropsQuorumRule reports whether a quorum under the terms next need not share a node with a quorum under the terms
// old. An absent node may then hold a lease that no member has granted.
func dropsQuorumRule(old, next *membership.LeaseTerms) bool {
	switch {
	case entersViewByDevice(old, next) && !next.DeviceExclusive:
		// The quorum device may reassign its vote as soon as a daemon exits, but that node's stored lease continues.
		return true
	case next.Votes.DropsRule(old.Memory, next.Memory):
		return true // the earlier tie breaker or expected votes no longer restrict quorum
	default:
		return old.VoteChange != nil && old.VoteChange != next.VoteChange // nor do the earlier quorum settings
	}
}

// entersViewByDevice reports whether next has a new view whose quorum depends on the quorum device's vote.
func entersViewByDevice(old, next *membership.LeaseTerms) bool {
	return next.View != old.View && next.View.Quorum.Device && !next.View.Quorum.Majority
}

// enterView applies the grants that arrived ahead of the view in h.terms. If the view is quorate, a node without a
// lease has one tolerance to acquire it. See Check for what happens after that.
func (h *Holder) enterView(now time.Duration) {
	for id, r := range h.early {
		delete(h.early, id)
		h.storeGrant(id, r)
	}
	h.acquireBy = 0
	if !h.held && h.terms.View.Quorum.Quorate {
		h.acquireBy = now + h.tolerance
		h.expiry = cmp.Or(h.expiry, now) // 0 would mean that this node has never been in a quorate view
	}
}

// SetDeviceVote records the time until which this node is certain to have the quorum device's vote. It reports whether
// the caller should call Check and send heartbeats without delay.
func (h *Holder) SetDeviceVote(until, now time.Duration) (urgent bool) {
	hadVote := h.deviceUntil > now
	isShortened := hadVote && until < h.deviceUntil
	isGained := !hadVote && until > now
	h.deviceUntil = until
	return isShortened || isGained
}
