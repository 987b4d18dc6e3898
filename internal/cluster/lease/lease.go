// Package lease implements the membership lease, which permits a node to keep its virtual
// IPs, feed its watchdog and start resources.
//
// Each heartbeat to a member of the sender's view carries a Grant. The grant refers to the
// newest heartbeat that the sender received from that member, and is valid for one token timeout from the time at which
// the member sent that heartbeat. A node holds its lease while the unexpired grants, together with its own vote, make a
// quorum.
//
// A node stops granting to a peer when it installs a view without that peer, and reports
// to the DC when its last grant ends. Any two quorums share a node. So after the latest
// reported end, the excluded peer has no lease, unless a member has joined it in a later view.
// The DC rules that out by confirming its view with a quorum before it recovers anything.
// test/models/lease.pml checks this argument. In a large cluster, most members receive their
// lease from a few grantors instead; see delegation.go.
//
// With a tie breaker, or if the votes change, the rule for what counts as a quorum changes
// between views. A quorum under the old rule need not share a node with one under the new rule.
// When a node stops applying the old rule, it therefore assumes that any absent node may hold a
// lease for one more token timeout.
//
// The package is deterministic and performs no I/O. Times are durations since an arbitrary
// start on the local clock; 0 means never. Clocks need not be synchronized.
package lease

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// Guard returns how long after the end of its lease a node may still hold its virtual IPs. It bounds the heartbeat
// thread's scheduling delay, the time to remove the addresses, and clock drift. Releases below membership.LeaseLevel
// need a longer guard time.
func Guard(token time.Duration, level int) time.Duration {
	if level < membership.LeaseLevel {
		return token / 4
	}
	return token / 8
}

// Grant is the part of a heartbeat that extends the receiver's lease. Its durations count
// from the time at which the receiver sent the heartbeat that is being acknowledged.
type Grant struct {
	// Supported is false in heartbeats from releases below membership.LeaseLevel.
	Supported bool
	// Ballot identifies the sender's view. It is zero if the receiver is not a member.
	Ballot membership.Ballot
	// For is how long the grant is valid, which is the sender's token timeout.
	For time.Duration
	// DeviceFor is how long the sender is certain to keep the quorum device's vote.
	DeviceFor time.Duration
	// QuorumFor is how long the sender, a grantor, is certain to hold grants from a quorum of nodes. It is at most For.
	QuorumFor time.Duration
	// Delegable is true if the receiver is a grantor of the sender's view, and may count this grant toward QuorumFor.
	Delegable bool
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
	token time.Duration
	self  uint32
	terms membership.LeaseTerms

	// received holds the newest usable grant from each peer. early holds a grant from a view
	// that this node has not installed yet, and which may count votes differently.
	received, early map[uint32]received
	given           map[uint32]time.Duration // when the grants to each peer end
	givenDelegable  map[uint32]time.Duration // like given, but only for delegable grants
	// inheritedUntil is the latest time at which a grant from an earlier daemon on this node can end.
	inheritedUntil time.Duration
	// formerQuorumUntil is the latest end of a lease that was granted under an earlier quorum rule. SetTerms sets it
	// when such a rule is dropped.
	formerQuorumUntil time.Duration
	deviceUntil       time.Duration // end of this node's own vote from the quorum device

	held   bool
	expiry time.Duration // end of the lease; in the past if it is not held, and 0 before the first quorate view since boot
	// grantedUntil is the end of the lease if only the grants from nodes are counted. Unlike the quorum device's vote,
	// such a grant cannot be withdrawn.
	grantedUntil time.Duration
	// delegatedUntil is the end of the lease that the grantors have delegated to this node. delegableUntil is the time
	// until which this node, as a grantor, has delegable grants from a quorum.
	delegatedUntil, delegableUntil time.Duration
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
	incarnation        uint64
	ballot             membership.Ballot
	legacy             bool // true if the grant is a plain acknowledgement from a peer that does not support leases
	until, deviceUntil time.Duration
	quorumUntil        time.Duration
	delegable          bool
}

type grantEnd struct {
	id    uint32
	until time.Duration
}

// New returns the Holder of a daemon that starts at the given time.
func New(self uint32, token, now time.Duration) *Holder {
	return &Holder{self: self, token: token, inheritedUntil: now + token,
		received: map[uint32]received{}, early: map[uint32]received{}, given: map[uint32]time.Duration{}, givenDelegable: map[uint32]time.Duration{}}
}

// Inherit takes over the lease of an earlier daemon on this node. If that lease has already
// ended, the next Check reports it as lost.
func (h *Holder) Inherit(expiry time.Duration) {
	h.held, h.expiry = true, max(expiry, 1)
	h.grantedUntil = h.expiry
}

// SetToken changes the token timeout. Grants that were already given keep their length.
func (h *Holder) SetToken(token, now time.Duration) {
	if now-h.lastCheck < h.token {
		h.lastCheck = now // do not mistake the longer check interval of the old token timeout for a stall
	}
	h.token = token
}

// SetTerms applies new lease terms, such as the current view, from the membership core. It reports whether the caller
// should call Check and send heartbeats without delay.
func (h *Holder) SetTerms(t membership.LeaseTerms, now time.Duration) (urgent bool) {
	old := h.terms
	h.terms = t
	if t.Votes.DropsRule(old.Memory, t.Memory) || old.VoteChange != nil && t.VoteChange == nil {
		h.formerQuorumUntil = now + h.token
	}
	if t.View == old.View {
		return t.Revoked && !old.Revoked || t.DeviceRefused && !old.DeviceRefused
	}
	for id, r := range h.early {
		delete(h.early, id)
		h.record(id, r)
	}
	h.acquireBy = 0
	if !h.held && t.View != nil && t.View.Quorum.Quorate {
		h.acquireBy = now + h.token
		if old.Starting {
			h.acquireBy = now + firstLeaseTokens*h.token
		}
		h.expiry = cmp.Or(h.expiry, now)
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
		return Grant{Supported: true}
	}
	h.given[to.ID] = max(h.given[to.ID], heard+h.token)
	g := Grant{Supported: true, Ballot: v.Ballot, For: h.token, DeviceFor: min(max(h.deviceUntil-now, 0), h.token)}
	h.delegate(&g, to.ID, heard)
	return g
}

// Receive records the grant in a heartbeat. sent is the time at which this node sent the
// heartbeat that the peer acknowledges.
func (h *Holder) Receive(from membership.Peer, g Grant, sent time.Duration) {
	switch {
	case !g.Supported:
		h.received[from.ID] = received{incarnation: from.Incarnation, legacy: true, until: sent + h.token}
	case !g.Ballot.IsZero():
		h.record(from.ID, received{incarnation: from.Incarnation, ballot: g.Ballot, until: sent + g.For, deviceUntil: sent + g.DeviceFor,
			quorumUntil: delegatedEnd(g, sent), delegable: g.Delegable})
	}
}

func (h *Holder) record(from uint32, r received) {
	if v := h.terms.View; v == nil || r.ballot.Compare(v.Ballot) > 0 {
		h.early[from] = r
		return
	}
	h.received[from] = r
}

// Given returns the time left on this node's grants to nodes outside the installed view, by node id.
// A negative value means that the grants have ended. The entry for id 0 applies to every node.
func (h *Holder) Given(now time.Duration) map[uint32]time.Duration {
	left := map[uint32]time.Duration{0: max(h.inheritedUntil, h.formerQuorumUntil) - now}
	for id, until := range h.given {
		if !h.terms.View.Has(id) {
			left[id] = until - now
		}
	}
	for id, until := range h.givenDelegable {
		if !h.terms.View.Has(id) {
			left[0] = max(left[0], until-now) // an absent grantor may have delegated its lease to any node
		}
	}
	return left
}

// Expiry returns the time at which the lease ends or ended.
// It returns 0 if this node has not been in a quorate view since it booted.
func (h *Holder) Expiry() time.Duration { return h.expiry }

// Held reports whether the last Check found the lease valid.
func (h *Holder) Held() bool { return h.held }

// Check renews or ends the lease. It must be called at every heartbeat interval and at Expiry.
// If responsive is false, the daemon cannot act on its lease, and the lease ends.
func (h *Holder) Check(now time.Duration, responsive bool) Change {
	stalled := h.lastCheck != 0 && now-h.lastCheck >= h.token
	h.lastCheck = now
	until := time.Duration(0)
	switch {
	case !responsive || h.terms.Revoked:
	case len(h.terms.Votes.Votes) == 1 && h.terms.VoteChange == nil && h.held:
		until = now + h.token // no other node exists that could take over
	case !stalled || !h.held:
		until = h.renew(now)
	}
	if until > now {
		acquired := !h.held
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
	h.delegatedUntil, h.delegableUntil = 0, 0
	return Lost
}

// renew returns the end of the lease according to the current grants.
func (h *Holder) renew(now time.Duration) time.Duration {
	v := h.terms.View
	if v == nil || !v.Quorum.Quorate && !v.AwaitsDevice || v == h.lostIn {
		return h.grantedUntil
	}
	device := h.deviceUntil
	if h.terms.DeviceBorrowed {
		device = now + h.token
	}
	h.ends = append(h.ends[:0], grantEnd{h.self, now + h.token})
	for _, m := range v.Members {
		r, ok := h.received[m.ID]
		if !ok || r.incarnation != m.Incarnation || r.legacy && v.Level >= membership.LeaseLevel {
			continue
		}
		if r.until > now {
			h.ends = append(h.ends, grantEnd{m.ID, min(r.until, now+h.token)})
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
	h.renewDelegation(v, now)
	h.grantedUntil = max(h.grantedUntil, h.delegatedUntil)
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
