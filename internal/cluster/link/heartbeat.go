package link

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"syscall"
	"time"

	"gpcs/internal/base/priority"
	"gpcs/internal/cluster/membership"
)

// runHeartbeats is the heartbeat thread. It reads the pending datagrams, checks for silent peers, renews the lease and
// sends heartbeats. It has its own OS thread, with real-time priority if that is permitted, so that load on this
// machine is not mistaken for a failure of other nodes.
//
// In an idle cluster, the thread wakes once per interval. That is enough because the kernel timestamps each datagram,
// and all datagrams are read before the check. While peers are coming up or going down, the thread polls more often.
func (m *Mesh) runHeartbeats(ctx context.Context) error {
	runtime.LockOSThread()
	thread, err := priority.EnterRealTime(1)
	if err != nil {
		m.opt.Log.Debug("heartbeats run without real-time priority", "err", err)
	}
	defer thread.Stop()
	defer m.alarm.close()
	defer context.AfterFunc(ctx, m.alarm.ring)()
	var due, wake, expiry time.Duration
	leaseLeft := func() time.Duration { return expiry - m.now() }
	exact := true
	buf := make([]byte, maxDatagram)
	for {
		rung := m.alarm.wait(wake-m.now(), exact)
		if ctx.Err() != nil {
			return nil
		}
		if rung {
			due = 0
		}
		m.mu.Lock() // only once per iteration, because each wait for the lock can be long; see published.go
		m.applyLoopDeadlineLocked()
		events := m.readAllLocked(buf)
		now := m.now()
		if !rung && wake != 0 {
			m.detector.RecordDelay(now-wake, now)
		}
		events = append(events, m.detector.Check(now)...)
		expiry = m.detector.lease.Expiry()
		if now >= due {
			due = now + m.UntilBeat(m.interval)
			for id := range m.detector.Beat() {
				m.sendHeartbeat(m.peers[id], now)
			}
			m.superviseLinksLocked(now)
		}
		wake, exact = min(m.detector.Next(now), m.nextRead(now), due), !m.detector.IsIdle(now)
		m.mu.Unlock()
		if expiry != 0 && m.opt.StoreLease != nil {
			m.opt.StoreLease(leaseLeft)
		}
		if len(events) > 0 {
			thread.Lower() // handling events allocates memory; see alarm
			m.deliver(events)
		}
		thread.Progress()
	}
}

// nextRead returns the latest time at which the sockets must be read again. The limit also applies if heartbeats are
// infrequent, because roster datagrams arrive on the same sockets. The caller must hold m.mu.
func (m *Mesh) nextRead(now time.Duration) time.Duration {
	if now < m.fastPollUntil && !m.detector.lease.Starting() {
		if len(m.opt.Nodes) > fewNodes {
			return now + m.interval/4
		}
		return now + m.interval/10
	}
	return now + m.UntilBeat(min(m.interval, maxReadDelay))
}

// fewNodes is the largest cluster size at which the nodes stagger their heartbeats within the interval; see phaseOf.
const fewNodes = 8

// maxReadDelay is the longest period between two reads of the sockets.
const maxReadDelay = 100 * time.Millisecond

// phaseOf returns the offset within the interval at which a node sends its heartbeats. If all nodes sent at the same
// moment, each acknowledgement would be one interval older than necessary. Clusters with more than fewNodes nodes use
// one phase anyway, because staggered stream traffic would wake each node constantly. Only their grantors have a
// second phase.
func phaseOf(id uint32, nodes int, grantor bool, interval time.Duration) time.Duration {
	eighths := [fewNodes]time.Duration{0, 4, 2, 6, 1, 5, 3, 7} // consecutive ids get distant phases
	switch {
	case grantor:
		return interval / 2
	case nodes > fewNodes:
		return 0
	}
	return interval * eighths[id%8] / 8
}

// sendHeartbeat sends a heartbeat to a peer on all links, unless the membership loop has hung. The caller must hold
// m.mu.
func (m *Mesh) sendHeartbeat(p *peer, now time.Duration) {
	if !m.detector.Responsive(now) {
		return
	}
	b := m.detector.NextHeartbeat(p.ID, now)
	for i := range p.links() {
		h := heartbeat{sent: uint64(b.Sent), hears: b.Hears, acked: uint64(b.Acked), jitter: b.Jitter, grant: b.Grant, relaxed: b.Relaxed,
			postpones: b.Postpones}
		if path := &p.paths[i]; path.echo != 0 {
			h.echo, h.held = path.echo, uint64(now-path.heard)
		}
		m.buffers.body = h.append(m.buffers.body[:0])
		m.transmit(p, i, m.buffers.body)
	}
}

// transmit seals and sends one datagram. It ignores send errors, which the peer detects like any other packet loss. The
// caller must hold m.mu.
func (m *Mesh) transmit(p *peer, link int, body []byte) {
	if b := m.sealLocked(p, link, body); b != nil {
		_ = m.sockets[link].send(b, p.addrs[link])
	}
}

// sealLocked returns the next datagram for a peer on a link, or nil if the link is unusable. The result is valid until
// the next call.
func (m *Mesh) sealLocked(p *peer, link int, body []byte) []byte {
	if link >= len(m.sockets) || m.sockets[link] == nil || link >= len(p.addrs) || !p.addrs[link].IsValid() {
		return nil
	}
	path := &p.paths[link]
	path.seq++
	h := header{from: m.opt.Self, to: p.ID, link: uint8(link), seq: firstSeq(p.ID) + path.seq, approved: p.cipherSupport.useApproved(m.opt.FIPS)}
	return m.buffers.seal(m.ownCiphers, h, body)
}

// SendPacket sends a roster datagram on the best link, or on all links in active mode.
func (m *Mesh) SendPacket(to uint32, body []byte) {
	type datagram struct {
		from socketSet
		to   netip.AddrPort
		data []byte
	}
	var out []datagram
	const prefixSize = 1 + 8 // kind and sequence number
	packet := append(make([]byte, prefixSize, prefixSize+len(body)), body...)
	m.mu.Lock()
	if p := m.peers[to]; p != nil {
		p.rosterSeq++
		packet[0] = kindRoster
		binary.BigEndian.PutUint64(packet[1:], p.rosterSeq)
		best := m.bestLinkLocked(p, m.now())
		for link := range p.links() {
			if link != best && !m.opt.Active {
				continue
			}
			if b := m.sealLocked(p, link, packet); b != nil {
				out = append(out, datagram{m.sockets[link], p.addrs[link], slices.Clone(b)})
			}
		}
	}
	m.mu.Unlock()
	for _, d := range out {
		_ = d.from.send(d.data, d.to) // gossip tolerates lost packets
	}
}

// readAllLocked processes the pending datagrams on all links, and returns the resulting events.
func (m *Mesh) readAllLocked(buf []byte) (events []Event) {
	for link, conn := range m.sockets {
		// Read at most about one receive buffer. The limit keeps a flood of datagrams from blocking the heartbeat thread.
		for range 4096 {
			if conn == nil {
				break
			}
			n, ago, local, err := conn.receive(buf)
			if errors.Is(err, syscall.EAGAIN) || errors.Is(err, net.ErrClosed) {
				break
			}
			if err == nil { // ignore other errors, such as an ICMP error for an earlier send
				m.arrivedOn = local
				events = append(events, m.handleDatagramLocked(link, buf[:n], arrivalTime(ago, m.lastRead, m.now()))...)
			}
		}
	}
	m.lastRead = m.now()
	return events
}

// arrivalTime returns when a datagram arrived, given its age by the wall clock. The result is clamped between the
// previous read and now, because the wall clock may have been set.
func arrivalTime(ago, before, now time.Duration) time.Duration { return min(max(now-ago, before), now) }

// handleDatagramLocked processes one datagram that arrived at the time now, and returns the resulting events. It drops
// datagrams that fail authentication or are replays.
func (m *Mesh) handleDatagramLocked(link int, b []byte, now time.Duration) []Event {
	h, err := parseHeader(b)
	if err != nil || h.to != m.opt.Self.ID || int(h.link) != link {
		return nil
	}
	p, body := m.unseal(h, b, now)
	if p == nil {
		return nil
	}
	switch body[0] {
	case kindHeartbeat:
		m.followIPVersionLocked(p, link)
		return m.handleHeartbeat(p, h, body, now)
	case kindProbe, kindProbeQuery, kindProbeReply:
		m.handleProbeLocked(p, link, body, now)
	case kindLastMessage:
		return []Event{Frame{h.from, slices.Clone(body[1:])}}
	case kindRoster:
		fresh := len(body) >= 9 && p.rosterWindow.Accept(binary.BigEndian.Uint64(body[1:])) // false for a duplicate from another link
		if fresh && m.roster.Packet != nil {
			m.roster.Packet(p.ID, slices.Clone(body[9:]), time.Now())
		}
	}
	return nil
}

// unseal authenticates and decrypts a datagram, and returns its sender and body. It returns nil for a datagram that is
// invalid or a replay. The caller must hold m.mu.
func (m *Mesh) unseal(h header, b []byte, now time.Duration) (*peer, []byte) {
	p := m.peers[h.from.ID]
	if p == nil || int(h.link) >= len(p.addrs) || p.Addresses[h.link] == "" || !m.detector.acceptsIncarnation(p.ID, h.from.Incarnation, now) {
		return nil, nil
	}
	opener := p.opener
	if p.inc != h.from.Incarnation {
		opener = m.keys.ciphersFor(h.from)
	}
	body, err := m.buffers.open(opener, h, b)
	if err != nil || len(body) == 0 {
		m.recordKeyMismatch(p, now)
		return nil, nil
	}
	p.keyMismatch = keyMismatch{}
	if p.inc != h.from.Incarnation {
		p.switchIncarnation(h.from.Incarnation, opener)
	}
	path := &p.paths[h.link]
	highest := path.window.highest
	if !path.window.Accept(h.seq) {
		return nil, nil
	}
	path.packets.add(highest, h.seq)
	return p, body
}

// handleHeartbeat updates the link's measurements, passes a heartbeat to the detector, and returns the resulting
// events. The caller must hold m.mu.
func (m *Mesh) handleHeartbeat(p *peer, h header, body []byte, now time.Duration) []Event {
	beat, err := parseHeartbeat(body)
	if err != nil {
		return nil
	}
	p.cipherSupport = cipherSupportOf(h, body)
	path := &p.paths[h.link]
	if path.heard == 0 || now-path.heard >= m.linkTimeout()+path.slack {
		path.since = now
	}
	path.heard, path.echo = now, beat.sent
	if held := time.Duration(beat.held); beat.echo != 0 && held >= 0 && held < now {
		path.acked = now - held
	}
	if rtt := int64(now) - int64(beat.echo) - int64(beat.held); beat.echo != 0 && beat.hears == m.opt.Self.Incarnation && rtt > 0 {
		path.rtt = smooth(path.rtt, time.Duration(rtt))
	}
	b := Heartbeat{Hears: beat.hears, Sent: time.Duration(beat.sent), Acked: time.Duration(beat.acked), Jitter: beat.jitter, Grant: beat.grant, Relaxed: beat.relaxed,
		Postpones: beat.postpones}
	events, reply := m.detector.ReceiveHeartbeat(h.from, b, now)
	if reply {
		m.sendHeartbeat(p, m.now())
	}
	// A reply to a member of a large cluster is routine while the grantors renew this node's lease.
	if reply && m.detector.lease.NeedsHeartbeats(h.from, now) || len(events) > 0 || m.detector.peers[p.ID].up != h.from.Incarnation {
		m.fastPollUntil = m.now() + m.opt.Token
	}
	if m.detector.StreamPostponed(p.ID) {
		return events
	}
	if p.stream == nil || p.stream.peer != (membership.Peer{ID: p.ID, Incarnation: h.from.Incarnation}) || m.needsNewStreamLocked(p, now) {
		poke(p.wake)
	}
	return events
}

func smooth(old, new time.Duration) time.Duration {
	if old == 0 {
		return new
	}
	return old + (new-old)/8
}

// poke wakes the goroutine that waits on a channel of capacity 1. It never blocks.
func poke(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
