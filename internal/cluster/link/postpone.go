package link

import (
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// This file decides which streams can wait when a large cluster starts. Connecting all pairs costs n² TLS handshakes,
// but the first view needs only the streams of its proposer and its grantors. These are normally the *hubs*, the
// configured nodes with the lowest ids. Two other nodes that both start *postpone* their stream, and count as reachable
// on their heartbeats alone.
//
// Either node can cancel the postponement by a flag in its heartbeats. It does so as soon as anything could depend on
// the stream, and otherwise within about n token timeouts of its first view. Messages are lost meanwhile, as they are
// while a stream is broken.

// postponement is the part of peerState that decides whether the stream can wait.
type postponement struct {
	// needsStream is set once this node needs a stream with the peer, or has had one. It is never cleared, not even for a
	// new incarnation.
	needsStream bool
	// peerPostpones is true if the peer's last heartbeat said that it needs no stream yet. sentPostpones is the same
	// flag in this node's last heartbeat.
	peerPostpones, sentPostpones bool
}

// settleTokens is the number of token timeouts from the first view to the first postponed connection.
const settleTokens = 5

// StreamPostponed reports whether the stream to a peer is postponed, because neither end needs it yet. If it is true,
// the peer's daemon has never had a stream with this node.
func (j *Detector) StreamPostponed(id uint32) bool {
	s := j.peers[id]
	return s != nil && s.isPostponed()
}

func (p *postponement) isPostponed() bool { return !p.needsStream && p.peerPostpones }

// NeedStream ends the postponement of the stream with a peer.
func (j *Detector) NeedStream(id uint32) {
	if s := j.peers[id]; s != nil {
		s.needsStream = true
	}
}

// updatePostponement sets s.needsStream if the stream with a peer cannot wait any longer.
func (j *Detector) updatePostponement(s *peerState, now time.Duration) {
	if !s.needsStream && !j.canPostpone(s, now) {
		s.needsStream = true
	}
}

func (j *Detector) canPostpone(s *peerState, now time.Duration) bool {
	if j.lease.Starting() {
		hubs := j.hubs()
		if len(hubs) < j.lease.Hubs() || slices.Contains(hubs, s) {
			return false
		}
		wait := membership.HubWait(j.token)
		if slices.ContainsFunc(hubs, func(hub *peerState) bool { return hub.hearsUs && j.HeardIncarnation(hub.id, now) != 0 }) {
			wait += time.Duration(len(j.byID)) * j.token // the wait stays limited, because the hub may be unable to form a view
		}
		return now-j.startedAt < wait
	}
	if !j.lease.ReliesOnGrantors(membership.Peer{ID: s.id, Incarnation: s.up}) ||
		!slices.ContainsFunc(j.byID, func(p *peerState) bool { return p.up != 0 && j.lease.IsGrantor(p.id) }) {
		return false
	}
	turn := (uint64(j.selfID) + uint64(s.id)) % uint64(len(j.byID)+1) // both nodes compute the same value
	return now-j.firstViewAt < time.Duration(settleTokens+turn)*j.token
}

// lacksFirstStream reports whether the peer is up although it has never had a stream.
func (s *peerState) lacksFirstStream() bool { return s.up != 0 && s.connected == 0 }

// detectExit treats the silence of a peer without a stream like a closed stream. The peer's daemon would otherwise get
// no grace period for a restart.
func (j *Detector) detectExit(s *peerState, now time.Duration) {
	if s.lacksFirstStream() && s.streamClosedAt == 0 && now-s.silentSince(s.heard, now) >= j.token/2 {
		s.needsStream, s.streamClosedAt, s.refusedAt = true, now, 0
	}
}

// lastMessageCopies is how often SendLast sends a datagram, because nothing retransmits it.
const lastMessageCopies = 3

// SendLast is like Send, but for the short message that announces that this node is leaving. If the peer's first stream
// is still missing, the message is sent in datagrams, and may arrive more than once. Connecting instead would cost n²
// handshakes when a whole cluster stops.
func (m *Mesh) SendLast(to membership.Peer, payload []byte) {
	m.Send(to, payload)
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.peers[to.ID]
	if p == nil || p.stream != nil || !m.detector.peers[to.ID].lacksFirstStream() {
		return
	}
	body := append([]byte{kindLastMessage}, payload...)
	for link := range p.links() {
		for range lastMessageCopies {
			m.transmit(p, link, body)
		}
	}
}

// trackStart advances j.firstViewAt while a large cluster is starting.
func (j *Detector) trackStart(now time.Duration) {
	if j.lease.Starting() {
		j.firstViewAt = now
	}
}

// hasSettled reports whether this node has finished the startup phase of a large cluster. The nodes reach that point
// one after another. It is always true in a small cluster.
func (j *Detector) hasSettled(now time.Duration) bool {
	turn := time.Duration(j.selfID % uint32(len(j.byID)+1))
	return !j.lease.Starting() && (j.firstViewAt == 0 || now-j.firstViewAt >= settleTokens*j.token+turn*j.token/4)
}

// hubs returns the peers that are hubs. It returns fewer than lease.Holder.Hubs if this node is a hub.
func (j *Detector) hubs() []*peerState {
	n := min(j.lease.Hubs(), len(j.byID))
	if n > 0 && j.selfID < j.byID[n-1].id {
		n--
	}
	return j.byID[:n]
}

// upWithoutStream reports whether a peer counts as reachable although it has no stream. A hub must be up first, because
// only a hub could propose a view.
func (j *Detector) upWithoutStream(s *peerState) bool {
	return s.isPostponed() && slices.ContainsFunc(j.hubs(), func(hub *peerState) bool { return hub.up != 0 })
}
