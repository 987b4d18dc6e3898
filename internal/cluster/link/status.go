package link

import (
	"slices"
	"time"
)

// Status is the state of one link to one peer.
type Status struct {
	Peer    uint32
	Link    int
	Address string
	Up      bool
	Used    bool          // the link carries traffic; in active mode, all working links do
	RTT     time.Duration // 0 until it is measured
	Packets PacketCounts
	// Reason is why the link does not carry the cluster's traffic, and Detail describes the fault and its remedy. Both
	// are empty if the link works or if the cause is not known yet.
	Reason Reason
	Detail string
	QUIC   bool // the link is in use, and the stream with the peer runs over QUIC instead of TCP
}

// PacketCounts counts the datagrams that a peer has sent on one link. Neither count ever decreases.
type PacketCounts struct {
	Received uint64
	// Lost counts the datagrams that had not arrived when a later one did. It includes those that arrive out of order.
	Lost uint64
	// recentSent and recentLost are halved whenever recentSent reaches lossWindow. They omit outages.
	recentSent, recentLost uint64
}

const (
	lossWindow    = 400 // datagrams
	minLossSample = 30
	// maxLossBurst is the number of consecutive lost datagrams above which the link counts as having been down.
	maxLossBurst = 8
)

// LossPercent returns the share of the recent datagrams that were lost while the link worked, or 0 if that is unknown.
func (c PacketCounts) LossPercent() int {
	if c.recentSent < minLossSample {
		return 0
	}
	return int(100 * c.recentLost / c.recentSent)
}

// add counts a new datagram. highest is the highest earlier sequence number of the peer's incarnation, or 0 if there is
// none.
func (c *PacketCounts) add(highest, seq uint64) {
	if seq < highest {
		return // already counted as lost
	}
	c.Received++
	if highest == 0 {
		return
	}
	lost := seq - highest - 1
	if c.Lost += lost; lost <= maxLossBurst {
		c.recentSent, c.recentLost = c.recentSent+lost+1, c.recentLost+lost
	}
	if c.recentSent >= lossWindow {
		c.recentSent, c.recentLost = c.recentSent/2, c.recentLost/2
	}
}

// Addresses returns this node's address on each link. An entry is empty if the link is not configured, and holds the
// configured name if that does not resolve.
func (m *Mesh) Addresses() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := slices.Clone(m.hosts)
	for i, s := range m.sockets {
		if s != nil {
			out[i] = s[0].own.String()
		}
	}
	return out
}

// Jitter returns the heartbeat delays that were measured across the cluster.
func (m *Mesh) Jitter() Jitter {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.detector.Jitter(m.now())
}

// LastAcknowledged returns when this node sent the newest heartbeat that a peer has acknowledged on any link. It
// returns the zero time if there is none.
func (m *Mesh) LastAcknowledged(id uint32) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s := m.detector.peers[id]; s != nil && s.acked != 0 {
		return time.Now().Add(s.acked - m.now())
	}
	return time.Time{}
}

// MayJoin reports whether the roster should try to join a peer. It waits for the first view, so that its connections do
// not slow down the start of a cluster.
func (m *Mesh) MayJoin(id uint32) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.peers[id] != nil && m.detector.HeardIncarnation(id, m.now()) != 0 && m.detector.lease.Terms().View != nil
}

// LastGranted returns the time since this node sent the newest heartbeat for which a peer granted it a lease. The result
// is false if there is none.
func (m *Mesh) LastGranted() (ago time.Duration, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sent := m.detector.lease.LastGranted()
	return m.now() - sent, sent != 0
}

// Status returns the state of all links, by peer and link.
func (m *Mesh) Status() []Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	var out []Status
	for _, n := range m.opt.Nodes {
		p := m.peers[n.ID]
		if p == nil {
			continue
		}
		for i := range p.links() {
			path := p.paths[i]
			up := path.works(now, m.linkDownAfter())
			used := up && (m.opt.Active || i == m.bestLinkLocked(p, now))
			address := n.Addresses[i]
			if p.addrs[i].IsValid() {
				address = p.addrs[i].Addr().String()
			}
			problem := m.linkProblemLocked(p, i, now)
			out = append(out, Status{Peer: n.ID, Link: i, Address: address, Up: up, Used: used, RTT: path.rtt, Packets: path.packets,
				Reason: problem.reason, Detail: problem.text, QUIC: used && p.usesQUIC()})
		}
	}
	return out
}

// keyMismatch records the first and last time at which a peer's datagrams failed authentication. Such datagrams were
// sealed with another key, or for a cluster with another name.
type keyMismatch struct{ since, last time.Duration }

// recordKeyMismatch records a datagram that failed authentication. The caller must hold m.mu.
func (m *Mesh) recordKeyMismatch(p *peer, now time.Duration) {
	m.rejected++
	if p.keyMismatch.last == 0 || now-p.keyMismatch.last > m.reportAfter() {
		p.keyMismatch.since = now
	}
	p.keyMismatch.last = now
}

// KeyMismatches returns the sorted ids of the peers that are sending datagrams with a different cluster key.
func (m *Mesh) KeyMismatches() []uint32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	var out []uint32
	for id, p := range m.peers {
		if m.hasKeyMismatchLocked(p, now) {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}

// hasKeyMismatchLocked reports whether a peer's datagrams have been failing authentication for some time.
func (m *Mesh) hasKeyMismatchLocked(p *peer, now time.Duration) bool {
	f := p.keyMismatch
	return f.last != 0 && f.last-f.since >= m.reportAfter() && now-f.last < 2*m.reportAfter()
}
