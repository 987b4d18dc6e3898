package link

import (
	"iter"
	"time"

	"gpcs/internal/cluster/membership"
)

// This file decides how often two nodes exchange heartbeats. A node *watches* a peer if it expects a heartbeat at every
// interval, and only a watched peer can be declared lost. In a small cluster, every node watches every other.
//
// In a large cluster, two members that are not grantors normally do not watch each other. They exchange one heartbeat
// per slow period, so each node sends one such heartbeat per interval, whatever the size of the cluster. If the node
// suspects that the peer has failed, it starts to watch the peer, which then has a full token timeout to respond. Each
// heartbeat says whether its sender watches the receiver, so the two ends need not agree on the view.

// pace is the part of peerState that decides how often heartbeats are exchanged. The zero value selects the full rate.
type pace struct {
	// relaxed is true if this node does not watch the peer. peerRelaxed is true if the peer's last heartbeat said that it
	// does not watch this node. sentRelaxed is the value of relaxed in this node's last heartbeat.
	relaxed, peerRelaxed, sentRelaxed bool
	// watchedSince is the time at which this node last began to watch the peer, or 0 if it always has.
	watchedSince time.Duration
	// doubtedAt is the time of an event that requires the peer to be watched until it acknowledges a later heartbeat. It
	// is 0 if there is none.
	doubtedAt time.Duration
	// slowUntil is the last time at which both nodes sent heartbeats at the slow rate, or 0.
	slowUntil time.Duration
}

// slowPeriod returns the time between the heartbeats of two nodes that do not watch each other.
func (j *Detector) slowPeriod() time.Duration { return time.Duration(len(j.byID)) * j.interval }

// updatePace decides whether this node watches a peer, that is, expects a heartbeat from it at every interval.
func (j *Detector) updatePace(s *peerState, now time.Duration) {
	if s.relaxed && now-s.heard > j.slowPeriod()+3*j.interval {
		s.doubtedAt = now
	}
	if s.relaxed && s.peerRelaxed {
		s.slowUntil = now
	}
	// With fewer than ten intervals per token, a member could not replace failed grantors before its lease ends.
	relaxed := s.hearsUs && s.doubtedAt == 0 && s.droppedAt == 0 && s.streamClosedAt == 0 && (s.up == s.inc || !j.wasMember && s.up == 0) &&
		j.token >= 10*j.interval && !j.lease.NeedsHeartbeats(membership.Peer{ID: s.id, Incarnation: s.inc}, now)
	if s.relaxed && !relaxed {
		s.watchedSince = now
	}
	s.relaxed = relaxed
}

// Doubt switches a peer to the full heartbeat rate until it acknowledges a heartbeat that was sent after this call.
// Call it if the stream with the peer has a problem.
func (j *Detector) Doubt(id uint32, now time.Duration) {
	if s := j.peers[id]; s != nil {
		s.doubtedAt = now
	}
}

// manyNodes is the cluster size above which watched peers get only every second heartbeat, unless this node or the peer
// is a grantor. Heartbeats between all pairs would dominate the load.
const manyNodes = 32

// beatsBetween returns the number of intervals between two heartbeats to a peer.
func (j *Detector) beatsBetween(s *peerState) uint {
	switch {
	case s.relaxed && s.peerRelaxed:
		return uint(len(j.byID))
	case s.heard == 0 && j.lease.Starting():
		return 10 // this does not delay a start: the peer's first heartbeat gets an immediate reply
	case len(j.byID) >= manyNodes && j.token >= 10*j.interval && !j.lease.IsGrantor(j.selfID) && !j.lease.IsGrantor(s.id):
		return 2
	}
	return 1
}

// Beat iterates over the peers to which a heartbeat is due. It must be called once per interval, after Check.
func (j *Detector) Beat() iter.Seq[uint32] {
	j.beats++
	return func(yield func(uint32) bool) {
		for i, s := range j.byID {
			changed := s.relaxed != s.sentRelaxed || s.sentPostpones && s.needsStream
			if (changed || (j.beats+uint(i))%j.beatsBetween(s) == 0) && !yield(s.id) {
				return
			}
		}
	}
}

// Slack returns the extra age that is allowed for a peer's last heartbeat and acknowledgement if heartbeats are, or
// recently were, sent at the slow rate. It allows for one lost heartbeat.
func (j *Detector) Slack(id uint32, now time.Duration) time.Duration {
	switch s := j.peers[id]; {
	case s == nil:
	case s.slowUntil != 0 && now-s.slowUntil < 5*j.interval:
		return 3 * j.slowPeriod()
	case j.beatsBetween(s) > 1:
		return 3 * j.interval
	}
	return 0
}

// silentSince returns the time from which a peer counts as silent, if it was last known to be reachable at the time
// last. The time in which the peer was not watched does not count.
func (s *peerState) silentSince(last, now time.Duration) time.Duration {
	if s.relaxed {
		return now
	}
	return max(last, s.watchedSince)
}

// timeoutAt returns when a peer times out if it was last known to be reachable at the time last. A peer times out only
// after it has been watched for a full token timeout.
func (j *Detector) timeoutAt(s *peerState, last, now time.Duration) time.Duration {
	return max(last+j.silenceTimeout(), s.silentSince(0, now)+j.token)
}
