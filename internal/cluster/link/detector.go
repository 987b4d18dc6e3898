package link

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/membership"
)

// Detector is the failure detector, which decides from heartbeats which peers are reachable. It is deterministic and
// performs no I/O, so both Mesh and the simulator use it. Times are durations since an arbitrary start, and 0 means
// never. Its events are Up, Down, Resumed, Stalled and Lease. It is not safe for concurrent use.
//
// A peer is up once its heartbeats arrive on some link, it reports that it hears this node, and a stream to it has been
// established. It goes down when all links have been silent for one tolerance, or when it reports that it no longer
// hears this node. If the peer's daemon has exited and its host refuses connections, the peer gets the grace time to
// restart. If the detector itself ran late, it waits for the peers' next heartbeats before it declares any of them
// lost.
//
// Silence is measured in both directions. It starts at the earlier of two times: when the peer was last heard, and when
// this node sent the last heartbeat that the peer acknowledged. Otherwise random packet loss could make a node consider
// a peer up for much longer than the peer considers that node up.
//
// After it has declared a peer down, the detector reports that it does not hear that peer, until the peer is known to
// have received that report. Otherwise later heartbeats would make the peer keep considering this node up.
type Detector struct {
	// configured is the tolerance of this node's settings, ownTolerance the announced one, and tolerance the one in effect.
	configured, ownTolerance, tolerance, interval time.Duration
	// peerInterval is the longest regular time between two heartbeats from a peer.
	peerInterval time.Duration
	grace        time.Duration
	self         uint64 // this node's incarnation
	peers        map[uint32]*peerState
	byID         []*peerState // the monitored peers, sorted by id
	// lastCheck is the time of the last Check, or negative before the first. A long gap reveals that this node was stalled.
	lastCheck time.Duration
	// suspendedUntil is the time before which Check declares no peer lost. It is set after a late Check, a stall or a
	// change of the settings. It does not affect the lease.
	suspendedUntil time.Duration
	// lastDelayAt is the time of the last scheduling delay of at least notableDelay.
	lastDelayAt time.Duration
	// jitter is the maximum recent delay of the peers' heartbeats.
	jitter slidingMax
	lease  *lease.Holder
	// loopDeadline is the time by which LoopRan must be called again. It is 0 if the loop is not monitored.
	loopDeadline time.Duration
}

// peerState is the detector's state for one peer. The fields from firstHeard to hearsUs describe the incarnation inc,
// and are reset when it changes. During a restart of the peer, inc can be newer than up.
type peerState struct {
	id uint32
	// tolerance is the tolerance that the peer announced last, or 0.
	tolerance time.Duration
	// lastSent is when this node last sent a heartbeat to the peer.
	lastSent time.Duration
	// inc is the incarnation that was heard last.
	inc uint64
	// firstHeard and heard are the arrival times of the first and the last heartbeat of the incarnation inc.
	firstHeard time.Duration
	heard      time.Duration
	// sent is the send time of the newest heartbeat of inc, by the peer's clock. Older heartbeats are ignored.
	sent time.Duration
	// acked is the time at which this node sent the newest heartbeat that the peer has acknowledged.
	acked time.Duration
	// droppedAt is the time at which markDown declared the incarnation lost. It is reset to 0 when the peer acknowledges a
	// later heartbeat or when a heartbeat arrives one tolerance later. The peer cannot come up while it is set.
	droppedAt time.Duration
	// hearsUs is true if the last heartbeat reported that the peer hears this node's incarnation.
	hearsUs bool
	// grants is true if the last heartbeat granted this node a lease.
	grants bool
	// grantLength is the length of the last grant from the peer, which was its tolerance in effect, or 0.
	grantLength time.Duration
	// connected is the incarnation with which a stream was last established. markDown resets it to 0, so a lost peer needs
	// a new stream.
	connected uint64
	// up is the incarnation of the last Up event. markUp sets it, and markDown resets it to 0.
	up uint64
	// upHeard and upAcked are the values of heard and acked for the incarnation in the field up. They determine when
	// that incarnation is declared lost.
	upHeard time.Duration
	upAcked time.Duration
	// streamClosedAt is the time at which the incarnation in the field up closed its stream, or 0. The grace time
	// starts then. A new stream, markUp and markDown clear it.
	streamClosedAt time.Duration
	// refusedAt is the last time at which the peer's host refused a connection, which proves that the host is up and the
	// daemon is not.
	refusedAt time.Duration
	// jitter is the maximum heartbeat delay that the peer has reported.
	jitter time.Duration
}

// DetectorConfig holds the parameters of NewDetector.
type DetectorConfig struct {
	Self  membership.Peer
	Peers []uint32
	// Tolerance applies until the first call of SetTerms.
	Tolerance time.Duration
	// Grace is how long a peer's daemon may take to restart while its host is up, if that is longer than the tolerance.
	Grace time.Duration
	// InheritedGrant is the length of the longest lease that an earlier daemon on this node may have granted.
	InheritedGrant time.Duration
}

// NewDetector returns a detector that starts at the time now.
func NewDetector(cfg DetectorConfig, now time.Duration) *Detector {
	j := &Detector{configured: cfg.Tolerance, ownTolerance: cfg.Tolerance, tolerance: cfg.Tolerance, grace: cfg.Grace, self: cfg.Self.Incarnation,
		peers: map[uint32]*peerState{}, lastCheck: -1, lease: lease.New(cfg.Self.ID, cfg.Tolerance, cfg.InheritedGrant, now)}
	for _, id := range cfg.Peers {
		j.Add(id)
	}
	j.updateTolerance(now)
	return j
}

// Add starts monitoring a peer.
func (j *Detector) Add(id uint32) {
	j.peers[id] = &peerState{id: id}
	j.sort()
}

func (j *Detector) sort() {
	j.byID = slices.SortedFunc(maps.Values(j.peers), func(a, b *peerState) int { return cmp.Compare(a.id, b.id) })
}

// Remove stops monitoring a peer without a Down event. This node must still have quorum when its new votes apply,
// because membership checks a change of votes only on a quorate node; see membership/vote_change.go.
func (j *Detector) Remove(id uint32) {
	delete(j.peers, id)
	j.sort()
}

// Reconfigured sets the grace time after a reload. No peer is declared lost for one tolerance, because the nodes do not
// switch to a new key or new addresses at the same moment.
func (j *Detector) Reconfigured(grace, now time.Duration) {
	j.grace, j.suspendedUntil = grace, max(j.suspendedUntil, now+j.tolerance)
}

// Expel declares an incarnation of a peer lost without waiting for the tolerance. It returns a Down event if that
// incarnation was up. If ifSilent is true, it does nothing unless the peer has been silent for SuspectSilence.
func (j *Detector) Expel(p membership.Peer, ifSilent bool, now time.Duration) []Event {
	if s := j.peers[p.ID]; s != nil && s.up != 0 && s.up == p.Incarnation && (!ifSilent || now-s.heard >= SuspectSilence(j.interval)) {
		return j.markDown(s, now)
	}
	return nil
}

// acceptsIncarnation reports whether a datagram from the given incarnation should be processed. An older incarnation is
// accepted only if the current one is silent, because the peer's clock may have been set back. The older incarnation is
// declared up only if it also hears this node, which rules out a replay.
func (j *Detector) acceptsIncarnation(id uint32, inc uint64, now time.Duration) bool {
	s := j.peers[id]
	return s != nil && inc != 0 && (inc >= s.inc || now-s.heard > j.tolerance)
}

// Heartbeat holds the fields of a heartbeat that the detector sends and receives.
type Heartbeat struct {
	Hears uint64        // incarnation of the receiver that the sender hears, or 0
	Sent  time.Duration // send time by the sender's clock
	Acked time.Duration // Sent field of the newest heartbeat from the receiver
	Grant lease.Grant
	// Jitter is the maximum delay of the heartbeats that the sender has received.
	Jitter time.Duration
	// Tolerance is what the sender's settings give, or 0 if that is unknown.
	Tolerance time.Duration
}

// notableSilence is the shortest silence that causes a Resumed event.
const notableSilence = time.Second

// ReceiveHeartbeat processes a heartbeat and returns the resulting events. If reply is true, the caller should send a
// heartbeat to the peer at once, so that both sides agree after one round trip.
func (j *Detector) ReceiveHeartbeat(from membership.Peer, b Heartbeat, now time.Duration) (events []Event, reply bool) {
	if !j.acceptsIncarnation(from.ID, from.Incarnation, now) {
		return nil, false
	}
	s, inc := j.peers[from.ID], from.Incarnation
	if s.inc != inc || s.heard == 0 {
		s.inc, s.firstHeard, s.hearsUs, s.sent, s.acked, s.droppedAt, s.tolerance = inc, now, false, 0, 0, 0, 0
	}
	if b.Sent < s.sent {
		return nil, false // reordered or replayed; its Hears field may be out of date
	}
	reply = !s.hearsUs || s.droppedAt != 0 || b.Tolerance != 0 && b.Tolerance < j.tolerance && b.Tolerance != s.tolerance
	s.heard, s.sent, s.hearsUs, s.jitter, s.grants = now, b.Sent, b.Hears == j.self, b.Jitter, !b.Grant.Ballot.IsZero()
	if s.tolerance = cmp.Or(b.Tolerance, s.tolerance); s.hearsUs { // otherwise Acked may refer to another incarnation of this node
		s.acked = max(s.acked, min(b.Acked, now), s.firstHeard)
		s.grantLength = cmp.Or(b.Grant.For, s.grantLength)
		j.lease.Receive(from, b.Grant, min(b.Acked, now))
		if b.Tolerance != 0 {
			j.lease.Announce(from.ID, b.Tolerance, now)
		}
	}
	if s.droppedAt != 0 && (b.Acked > s.droppedAt || now-s.droppedAt >= j.tolerance) {
		s.droppedAt = 0
	}
	if s.up == inc {
		if !s.hearsUs {
			return j.markDown(s, now), reply
		}
		if s.acked > s.upAcked {
			j.recordJitter(now-min(s.upHeard, s.upAcked), now)
		} else { // an acknowledgement that never comes is not a delay
			j.recordJitter(now-s.upHeard, now)
		}
		if silent := now - s.upHeard; silent >= notableSilence+j.peerInterval {
			events = append(events, Resumed{from, silent})
		}
		s.upHeard, s.upAcked = now, s.acked // keep streamClosedAt, because a heartbeat can arrive after the close
	}
	return append(events, j.markUp(s)...), reply
}

// NextHeartbeat returns the heartbeat to send to a peer now, and records the lease grant in it.
func (j *Detector) NextHeartbeat(id uint32, now time.Duration) Heartbeat {
	b := Heartbeat{Hears: j.HeardIncarnation(id, now), Sent: now, Jitter: j.jitter.get(), Tolerance: j.ownTolerance}
	if s := j.peers[id]; s != nil {
		b.Acked, b.Grant = s.sent, j.lease.Give(membership.Peer{ID: id, Incarnation: b.Hears}, s.heard, now)
		s.lastSent = now
	}
	return b
}

// StreamConnected records that a stream with a peer was established. It returns an Up event if the peer now meets
// all conditions for being up.
func (j *Detector) StreamConnected(p membership.Peer) []Event {
	s := j.peers[p.ID]
	if s == nil {
		return nil
	}
	s.connected = p.Incarnation
	if s.up == p.Incarnation {
		s.streamClosedAt = 0
	}
	return j.markUp(s)
}

// StreamClosed records that a peer has closed its end of the stream. Either its daemon has exited, or it has declared
// this node lost. Only a refused connection proves that the daemon has exited.
func (j *Detector) StreamClosed(p membership.Peer, now time.Duration) {
	if s := j.peers[p.ID]; s != nil && s.up == p.Incarnation {
		s.streamClosedAt, s.refusedAt = now, 0
	}
}

// ConnectionRefused records that a peer's host has refused a connection, which shows that the host is up.
func (j *Detector) ConnectionRefused(id uint32, now time.Duration) {
	if s := j.peers[id]; s != nil {
		s.refusedAt = now
	}
}

// AwaitsRestart reports whether a peer that is still up has closed its stream, so that its daemon may be restarting.
func (j *Detector) AwaitsRestart(id uint32) bool {
	s := j.peers[id]
	return s != nil && s.up != 0 && s.streamClosedAt != 0
}

// markUp declares the peer's current incarnation up if it is not up yet, is connected, and has recently heard this node.
func (j *Detector) markUp(s *peerState) []Event {
	if s.up == s.inc || !s.hearsUs || s.droppedAt != 0 || s.connected != s.inc || j.lastCheck-s.heard >= j.tolerance {
		return nil
	}
	s.up, s.upHeard, s.upAcked, s.streamClosedAt = s.inc, s.heard, s.acked, 0
	return []Event{Up{membership.Peer{ID: s.id, Incarnation: s.up}}}
}

// markDown declares the peer's incarnation s.up lost.
func (j *Detector) markDown(s *peerState, now time.Duration) []Event {
	if s.inc == s.up {
		s.droppedAt = now
	}
	lost := Down{membership.Peer{ID: s.id, Incarnation: s.up}}
	s.up, s.streamClosedAt, s.connected = 0, 0, 0
	return []Event{lost}
}

// Check renews the lease, detects a stall of this node, and declares silent peers lost. It must be called at least once
// per interval; see Next.
func (j *Detector) Check(now time.Duration) []Event {
	out := j.checkLease(now)
	alone := len(j.byID) == 0 // without peers, no other node can have declared this node lost
	if gap := now - j.lastCheck; j.lastCheck >= 0 && gap >= j.tolerance && !alone {
		out = append(out, Stalled{})
		j.suspendedUntil = now + j.tolerance
	} else if j.lastCheck >= 0 && gap > j.interval+j.delayTolerance() {
		j.suspendedUntil = max(j.suspendedUntil, now+j.catchUpDelay())
		j.RecordDelay(j.suspendedUntil-j.lastCheck-j.interval, now)
	}
	j.lastCheck = now
	j.updateTolerance(now)
	if now < j.suspendedUntil {
		return out
	}
	for _, s := range j.byID {
		if s.up != 0 && now >= j.deadline(s) {
			out = append(out, j.markDown(s, now)...)
		}
	}
	return out
}

// deadline returns the time at which a peer is declared lost if it stays silent.
func (j *Detector) deadline(s *peerState) time.Duration {
	d := min(s.upHeard, s.upAcked) + j.tolerance
	if s.streamClosedAt != 0 {
		d = max(d, min(s.refusedAt+j.tolerance, s.streamClosedAt+j.grace))
	}
	// If the peer has restarted, its new incarnation is about to come up. An older incarnation may be a replay, so it
	// counts only if the peer has closed its stream.
	if s.inc > s.up || s.inc != s.up && s.streamClosedAt != 0 {
		d = max(d, s.firstHeard+j.tolerance)
	}
	return d
}

// Next returns the latest time at which Check must be called again.
func (j *Detector) Next(now time.Duration) time.Duration {
	at := now + j.interval
	for _, s := range j.byID {
		if s.up != 0 {
			at = min(at, max(j.deadline(s), j.suspendedUntil))
		}
		if j.isOverdue(s, now) {
			at = min(at, max(s.lastSent+j.overdueInterval(), now+minInterval/2))
		}
	}
	if j.lease.Held() {
		at = min(at, j.lease.Expiry())
	}
	return max(at, now+time.Millisecond)
}

// HeardIncarnation returns the incarnation of a peer that this node currently hears. It returns 0 if the peer is
// silent, or if it was declared lost and may not know that yet.
func (j *Detector) HeardIncarnation(id uint32, now time.Duration) uint64 {
	s := j.peers[id]
	if s == nil || s.heard == 0 || now-s.heard >= j.tolerance || (s.droppedAt != 0 && now-s.droppedAt < j.tolerance) {
		return 0
	}
	return s.inc
}

// LastHeard returns when a peer was last heard, or 0 if it never was.
func (j *Detector) LastHeard(id uint32) time.Duration {
	if s := j.peers[id]; s != nil {
		return s.heard
	}
	return 0
}

// IsUp returns a peer's incarnation, and reports whether the last event for the peer was Up.
func (j *Detector) IsUp(id uint32) (incarnation uint64, up bool) {
	if s := j.peers[id]; s != nil {
		return s.up, s.up != 0
	}
	return 0, false
}

// IsGranting reports whether a peer is up and its last heartbeat granted this node a lease.
func (j *Detector) IsGranting(id uint32) bool {
	s := j.peers[id]
	return s != nil && s.up != 0 && s.grants
}
