package link

import (
	"cmp"
	"time"
)

// works reports whether heartbeats have arrived in both directions on the path within the given time.
func (p *path) works(now, within time.Duration) bool {
	return p.heard != 0 && p.acked != 0 && now-min(p.heard, p.acked) < within
}

// linkTimeout returns how long a link may be silent before traffic moves to another link. It allows up to three
// intervals for an acknowledgement, plus a margin for a lost heartbeat that is smaller in active mode. It is well below
// the tolerance, so that a failover between links finishes before any node is declared lost.
func (m *Mesh) linkTimeout() time.Duration {
	if m.opt.Active {
		return m.detector.peerInterval * 7 / 2
	}
	return m.detector.peerInterval * 5
}

// linkDownAfter returns how long a link must be silent to be reported as down. It is independent of a long tolerance.
func (m *Mesh) linkDownAfter() time.Duration { return min(10*m.detector.peerInterval, m.Tolerance()) }

// priority returns a link's knet_link_priority. In active mode, all links have the same priority.
func (m *Mesh) priority(link int) int {
	if m.opt.Active || link >= len(m.opt.Priorities) {
		return 1
	}
	return m.opt.Priorities[link]
}

// compareLinks orders two working links to a peer, the better one first. A link that loses large frames comes last,
// whatever its priority.
func (m *Mesh) compareLinks(p *peer, a, b int) int {
	switch lossyA, lossyB := p.paths[a].losesLargeFrames(), p.paths[b].losesLargeFrames(); {
	case lossyA && !lossyB:
		return 1
	case lossyB && !lossyA:
		return -1
	}
	return cmp.Compare(m.priority(b), m.priority(a))
}

// bestLinkLocked returns the working link to a peer that compareLinks ranks first, preferring the lower link number. If
// no link works, it returns the link on which the peer was heard last. The caller must hold m.mu.
func (m *Mesh) bestLinkLocked(p *peer, now time.Duration) int {
	works, heard := -1, -1
	for i := range p.links() {
		if p.paths[i].works(now, m.linkTimeout()) && (works < 0 || m.compareLinks(p, i, works) < 0) {
			works = i
		}
		if heard < 0 || p.paths[i].heard > p.paths[heard].heard+2*m.detector.peerInterval {
			heard = i
		}
	}
	if works >= 0 {
		return works
	}
	return max(heard, 0)
}

// streamOnWrongLinkLocked reports whether this node should redial its stream with a peer on another link. That is the
// case if the stream's link has failed while another link works, or if a better link has worked for one
// tolerance. It is always false for a stream that the peer dialled. The caller must hold m.mu.
func (m *Mesh) streamOnWrongLinkLocked(p *peer, now time.Duration) bool {
	s := p.stream
	if s == nil || s.link < 0 {
		return false
	}
	best := m.bestLinkLocked(p, now)
	if best == s.link || !p.paths[best].works(now, m.linkTimeout()) {
		return false
	}
	if s.link < len(p.addrs) && p.Addresses[s.link] != "" && p.paths[s.link].works(now, m.linkTimeout()) {
		return m.compareLinks(p, best, s.link) < 0 && now-p.paths[best].since >= m.Tolerance()
	}
	return true
}

// bestLink is bestLinkLocked for callers that do not hold m.mu.
func (m *Mesh) bestLink(p *peer) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.bestLinkLocked(p, m.now())
}

// superviseLinksLocked runs the periodic link checks after the heartbeats were sent. It runs in the
// heartbeat thread, which is awake anyway, so it must not block or allocate.
func (m *Mesh) superviseLinksLocked(now time.Duration) {
	m.scheduleResolveLocked(now)
	m.trackStreamsLocked(now)
	m.sendProbesLocked(now)
}
