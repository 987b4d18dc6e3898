package link

import (
	"iter"
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// This file decides which tolerance is in effect, and how often heartbeats are sent.
//
// Each heartbeat announces the tolerance that its sender's settings give. As in Corosync, the shortest one among the
// members applies to all of them, so that they notice a loss at the same time.

const (
	minInterval = 50 * time.Millisecond
	// maxInterval limits the time between heartbeats, so that an outage just below the tolerance is tolerated. It is
	// multiplied by the number of blocks of nodesPerInterval nodes.
	maxInterval      = 250 * time.Millisecond
	nodesPerInterval = 16
)

// intervalOf returns the time between heartbeats for a tolerance and a number of peers.
func intervalOf(tolerance time.Duration, peers int) time.Duration {
	return min(max(tolerance/10, minInterval), maxInterval*time.Duration(1+peers/nodesPerInterval))
}

// Tolerance returns how long a silent peer stays up.
func (j *Detector) Tolerance() time.Duration { return j.tolerance }

// AgreedTolerance returns the tolerance that every member is known to have in effect. After a raise, it lags behind
// Tolerance until each member has sent a longer grant.
func (j *Detector) AgreedTolerance() time.Duration {
	agreed := j.tolerance
	for _, s := range j.byID {
		if s.grantLength < agreed && j.lease.Terms().View.Has(s.id) {
			agreed = s.grantLength
		}
	}
	return agreed
}

// toleranceWith returns the shorter of the tolerance in effect and the one that a peer has announced. They differ while
// the peer is not a member, for example because this daemon has just started.
func (j *Detector) toleranceWith(id uint32) time.Duration {
	if s := j.peers[id]; s != nil && s.tolerance != 0 {
		return min(j.tolerance, s.tolerance)
	}
	return j.tolerance
}

// Interval returns the time between heartbeats.
func (j *Detector) Interval() time.Duration { return j.interval }

// SuspectSilence returns the shortest silence that shows that a peer's heartbeats have stopped, given their interval.
func SuspectSilence(interval time.Duration) time.Duration {
	return max(400*time.Millisecond, interval*3/2)
}

// SetTerms applies new lease terms, including this node's own tolerance. It reports whether the caller should call Check
// and send heartbeats without delay.
func (j *Detector) SetTerms(t membership.LeaseTerms, now time.Duration) (urgent bool) {
	urgent = j.lease.SetTerms(t, now) || t.Tolerance != j.configured
	j.configured = t.Tolerance
	j.updateTolerance(now)
	return urgent
}

// updateTolerance recomputes the tolerance and the interval. Heartbeats must also be fast enough for peers that are not
// members yet. A shorter setting waits while a peer is silent, because that peer cannot have heard of it.
func (j *Detector) updateTolerance(now time.Duration) {
	isSilent := func(s *peerState) bool { return s.up != 0 && j.isOverdue(s, now) }
	if j.configured >= j.ownTolerance || !slices.ContainsFunc(j.byID, isSilent) {
		j.ownTolerance = j.configured
	}
	tolerance, shortest := j.ownTolerance, j.ownTolerance
	for _, s := range j.byID {
		if s.tolerance != 0 && s.tolerance < tolerance && j.lease.Terms().View.Has(s.id) {
			tolerance = s.tolerance
		}
		if s.tolerance != 0 && s.heard != 0 && now-s.heard < j.tolerance {
			shortest = min(shortest, s.tolerance)
		}
	}
	if tolerance < j.tolerance { // the peers keep their interval until they have heard of the change
		j.suspendedUntil = max(j.suspendedUntil, now+min(tolerance+j.peerInterval, j.tolerance))
		for _, s := range j.byID {
			if s.up != 0 && s.up == s.inc && now-s.heard <= normalAckAge(j.peerInterval) {
				s.heard = now
			}
		}
	}
	if tolerance != j.tolerance {
		if j.lastCheck >= 0 && now-j.lastCheck < j.tolerance {
			j.lastCheck = now // do not mistake the previous interval for a stall
		}
		j.tolerance = tolerance
		j.lease.SetTolerance(tolerance, now)
	}
	j.interval = intervalOf(min(shortest, tolerance), len(j.byID))
	j.peerInterval = intervalOf(tolerance, len(j.byID))
}

// isOverdue reports whether a peer that is up, or was just declared lost, has missed an acknowledgement.
func (j *Detector) isOverdue(s *peerState, now time.Duration) bool {
	if s.up == 0 {
		return s.droppedAt != 0 && now-s.droppedAt < time.Second
	}
	return now-min(s.upHeard, s.upAcked) > normalAckAge(j.peerInterval)+minInterval
}

// Overdue iterates over the peers that get additional heartbeats, one every minInterval. The end of an outage is then
// noticed at once, however close it is to the tolerance.
func (j *Detector) Overdue(now time.Duration) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for _, s := range j.byID {
			if now-s.lastSent >= j.overdueInterval() && j.isOverdue(s, now) && !yield(s.id) {
				return
			}
		}
	}
}

// overdueInterval returns the time between heartbeats to an overdue peer. It grows with the regular interval, so that
// the additional heartbeats cannot overload a large cluster.
func (j *Detector) overdueInterval() time.Duration {
	if len(j.byID) >= fewNodes {
		return max(j.interval/2, minInterval)
	}
	return minInterval
}
