package lease

import (
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// givenGrants records until when other nodes may hold a lease, as far as this node is responsible for it.
//
// Invariant: no peer can use a grant from this node after the recorded times. A time that is too late only delays a
// recovery. A time that is too early lets the DC recover resources that the peer still runs.
type givenGrants struct {
	// givenUntil holds the end of the grants to each peer. Give raises it, and Announce lowers it if the peer has
	// shortened its own lease. Entries are never deleted.
	givenUntil map[uint32]time.Duration
	// announcedTolerance holds the tolerance in each peer's last heartbeat. Only Announce sets it.
	announcedTolerance map[uint32]time.Duration
	// inheritedUntil is the latest time at which a grant from an earlier daemon on this node can end. It never changes.
	inheritedUntil time.Duration
	// ruleDroppedAt is the last time at which SetTerms dropped a quorum rule, or 0; see dropsQuorumRule.
	ruleDroppedAt time.Duration
	// formerQuorumUntil is the end of any lease under a dropped rule, going by this node's tolerance at the time of the
	// drop. After an exclusive vote, it is at least the time at which the view was installed. It never decreases.
	formerQuorumUntil time.Duration
}

// Give returns the grant for a heartbeat to a peer, and records when that grant ends. Only the members of the installed
// view get a grant. heard is the time at which the acknowledged heartbeat arrived. to.Incarnation is 0 if the heartbeat
// acknowledges nothing.
func (h *Holder) Give(to membership.Peer, heard, now time.Duration) Grant {
	v := h.terms.View
	if v == nil || !slices.Contains(v.Members, to) {
		return Grant{}
	}
	// The peer counts from the time at which it sent the heartbeat, so its lease ends before the recorded time.
	h.givenUntil[to.ID] = max(h.givenUntil[to.ID], heard+h.tolerance)
	deviceLeft := max(h.deviceUntil-now, 0)
	return Grant{Ballot: v.Ballot, For: h.tolerance, DeviceFor: min(deviceLeft, h.tolerance)}
}

// Announce records the tolerance in a peer's heartbeat, which arrived at the time heard. The peer promises that its
// lease ends within that tolerance, so a longer grant to it no longer has to be waited for.
func (h *Holder) Announce(from uint32, tolerance, heard time.Duration) {
	h.announcedTolerance[from] = tolerance
	if until, ok := h.givenUntil[from]; ok {
		h.givenUntil[from] = min(until, heard+tolerance)
	}
}

// everyNode is the key in the result of Given whose entry applies to all nodes.
const everyNode = 0

// Given returns the time left on the leases of nodes outside the installed view, by node id, as far as this node is
// responsible for them. A negative value means that the lease has ended. The entry for id 0 applies to every node.
func (h *Holder) Given(now time.Duration) map[uint32]time.Duration {
	left := map[uint32]time.Duration{everyNode: h.unknownGrantsUntil() - now}
	for id, until := range h.givenUntil {
		if !h.terms.View.Has(id) {
			left[id] = until - now
		}
	}
	if h.ruleDroppedAt == 0 {
		return left
	}
	// A lease under the dropped rule lasts for its holder's tolerance, which may be longer than this node's.
	for id, tolerance := range h.announcedTolerance {
		leftUnderRule := h.ruleDroppedAt + tolerance - now
		if leftUnderRule > left[everyNode] && !h.terms.View.Has(id) {
			left[id] = max(left[id], leftUnderRule)
		}
	}
	return left
}

// LongestGrant returns the longest time that is left on any grant that this node or an earlier daemon has given.
func (h *Holder) LongestGrant(now time.Duration) time.Duration {
	until := h.unknownGrantsUntil()
	for _, end := range h.givenUntil {
		until = max(until, end)
	}
	return until - now
}

// unknownGrantsUntil returns the end of the leases whose holders this daemon does not know. They were granted by an
// earlier daemon, or under a dropped quorum rule.
func (g *givenGrants) unknownGrantsUntil() time.Duration {
	return max(g.inheritedUntil, g.formerQuorumUntil)
}
