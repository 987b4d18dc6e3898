package lease

import (
	"time"

	"gpcs/internal/base/invariant"
)

// checkBeginning reports whether a node without a lease may acquire one. If not, the caller must leave the node without
// one. That takes nothing from the node, and the next quorate view gives it another chance.
func (h *Holder) checkBeginning() bool {
	v := h.terms.View
	return invariant.Check(v != nil && v.Quorum.Quorate && v != h.lostIn,
		"a lease begins only in a quorate view in which it was not lost")
}

// checkLength returns until, or an earlier time if no lease may last that long. A heartbeat has promised the peers that
// this node's lease ends within one tolerance.
func (h *Holder) checkLength(until, now time.Duration) time.Duration {
	if !invariant.Check(until <= now+h.tolerance+Guard(h.tolerance), "a lease lasts for one tolerance at most") {
		return now + h.tolerance
	}
	return until
}

// checkRenewal returns the result of renew, or an earlier time if the grants do not cover it. The other nodes wait only
// for what they have granted. grantedBefore is the value of h.grantedUntil before the renewal.
//
// After a violation, the node keeps as much of its lease as the grants cover, so that a healthy node is not reset.
func (h *Holder) checkRenewal(until, grantedBefore, now time.Duration) time.Duration {
	if until <= max(grantedBefore, now) {
		return until // the renewal adds nothing
	}
	if invariant.Check(h.isGrantedUntil(until), "a lease lasts no longer than a quorum has granted it") {
		return until
	}
	covered := grantedBefore
	try := func(end time.Duration) {
		end = min(end, now+h.tolerance)
		if h.isGrantedUntil(end) {
			covered = max(covered, end)
		}
	}
	try(until)
	try(h.deviceUntil)
	for _, r := range h.received {
		try(r.until)
		try(r.deviceUntil)
	}
	h.grantedUntil = grantedBefore
	return covered
}

// isGrantedUntil reports whether this node and the members whose grants last until end make a quorum. It deliberately
// shares no code with renew.
func (h *Holder) isGrantedUntil(end time.Duration) bool {
	if h.terms.View == nil {
		return false
	}
	h.idsBuf = h.idsBuf[:0]
	hasDevice := h.deviceUntil >= end
	for _, m := range h.terms.View.Members {
		r := h.received[m.ID]
		isFromMember := r.incarnation == m.Incarnation
		if m.ID == h.self || (isFromMember && r.until >= end) {
			h.idsBuf = append(h.idsBuf, m.ID)
		}
		if isFromMember && r.deviceUntil >= end && !h.terms.DeviceRefused {
			hasDevice = true
		}
	}
	return h.terms.IsQuorum(h.idsBuf, withoutDevice) || (hasDevice && h.terms.IsQuorum(h.idsBuf, withDevice))
}
