package link

import (
	"context"
	"errors"
	"net"
	"runtime"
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
	var thread *priority.RealTime
	hasKernel := m.opt.Machine.HasKernel()
	if hasKernel {
		runtime.LockOSThread()
		var err error
		if thread, err = priority.EnterRealTime(1); err != nil {
			m.opt.Log.Debug("heartbeats run without real-time priority", "err", err)
		}
	}
	defer thread.Stop()
	defer m.alarm.close()
	defer context.AfterFunc(ctx, m.alarm.ring)()
	var due, wake, expiry time.Duration
	leaseLeft := func() time.Duration { return expiry - m.now() }
	exact := true
	buf := make([]byte, maxDatagram)
	for {
		sleep := wake - m.now()
		if !hasKernel { // a virtual clock advances only while this goroutine waits for a Go timer
			sleep, exact = max(sleep, time.Microsecond), false
		}
		rung := m.alarm.wait(sleep, exact)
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
		if m.detector.tolerance > m.Tolerance() {
			due = 0 // a start may be waiting for the longer grants; see AgreedTolerance
		}
		m.publishTimingLocked()
		if interval := m.detector.interval; now >= due || due > now+2*interval {
			due = now + m.UntilBeat(interval)
			for _, s := range m.detector.byID {
				m.sendHeartbeat(m.peers[s.id], now)
			}
			m.superviseLinksLocked(now)
		}
		for id := range m.detector.Overdue(now) {
			m.sendHeartbeat(m.peers[id], now)
		}
		wake, exact = min(m.detector.Next(now), m.nextRead(now, due)), !m.detector.IsIdle(now)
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

// fastPollTime is how long the heartbeat thread reads its sockets more often after a peer has changed its state.
const fastPollTime = time.Second

// nextRead returns the latest time at which the sockets must be read again. due is the time of the next heartbeats. The
// caller must hold m.mu.
func (m *Mesh) nextRead(now, due time.Duration) time.Duration {
	switch {
	case now >= m.fastPollUntil:
		return due
	case len(m.opt.Nodes) > fewNodes:
		return min(due, now+m.detector.interval/4)
	}
	return min(due, now+10*time.Millisecond)
}

// fewNodes is the largest cluster size at which the nodes stagger their heartbeats within the interval; see phaseOf.
const fewNodes = 8

// phaseOf returns the offset within the interval at which a node sends its heartbeats. If all nodes sent at the same
// moment, each acknowledgement would be one interval older than necessary. Clusters with more than fewNodes nodes use
// one phase anyway, because staggered stream traffic would wake each node constantly.
func phaseOf(id uint32, nodes int, interval time.Duration) time.Duration {
	eighths := [fewNodes]time.Duration{0, 4, 2, 6, 1, 5, 3, 7} // consecutive ids get distant phases
	if nodes > fewNodes {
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
		h := heartbeat{sent: uint64(b.Sent), hears: b.Hears, acked: uint64(b.Acked), jitter: b.Jitter, grant: b.Grant, tolerance: b.Tolerance}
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
	h := header{from: m.opt.Self, to: p.ID, link: uint8(link), seq: firstSeq(p.ID) + path.seq, approved: m.opt.FIPS || p.usesApproved}
	return m.buffers.seal(m.ownCiphers, h, body)
}

// readAllLocked processes the pending datagrams on all links, and returns the resulting events.
func (m *Mesh) readAllLocked(buf []byte) (events []Event) {
	for link, conn := range m.sockets {
		// Read at most about one receive buffer. The limit keeps a flood of datagrams from blocking the heartbeat thread.
		for range 4096 {
			if conn == nil {
				break
			}
			n, ago, on, err := conn.receive(buf)
			if errors.Is(err, syscall.EAGAIN) || errors.Is(err, net.ErrClosed) {
				break
			}
			if err == nil { // ignore other errors, such as an ICMP error for an earlier send
				m.arrivedOn = on.own
				if p := m.corosyncSender(buf[:n], on.LastSource(), on.port, false); p != nil {
					events = append(events, Corosync{p.ID})
				}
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
	if err != nil || int(h.link) != link {
		return nil
	}
	if h.to != m.opt.Self.ID || m.peers[h.from.ID] == nil {
		return m.handleOtherNodeIDsLocked(h, b, now)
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
	}
	return nil
}

// otherNodeIDsInterval is the minimum time between two checks of datagrams with unknown node IDs. Each check derives a
// key, which is too slow for every datagram.
const otherNodeIDsInterval = 250 * time.Millisecond

// handleOtherNodeIDsLocked returns OtherNodeIDs if a datagram with unknown node IDs is authentic. The datagram may be a
// replay, so it changes nothing else.
func (m *Mesh) handleOtherNodeIDsLocked(h header, b []byte, now time.Duration) []Event {
	if now < m.nextNodeIDsCheck {
		return nil
	}
	m.nextNodeIDsCheck = now + otherNodeIDsInterval
	if _, err := m.buffers.open(m.keys.ciphersFor(h.from), h, b); err != nil {
		return nil
	}
	return []Event{OtherNodeIDs{}}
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
	p.usesApproved = h.approved
	p.spokeGpcs.Store(true)
	path := &p.paths[h.link]
	if path.heard == 0 || now-path.heard >= m.linkTimeout() {
		path.since = now
	}
	path.heard, path.echo = now, beat.sent
	if held := time.Duration(beat.held); beat.echo != 0 && held >= 0 && held < now {
		path.acked = now - held
	}
	if rtt := int64(now) - int64(beat.echo) - int64(beat.held); beat.echo != 0 && beat.hears == m.opt.Self.Incarnation && rtt > 0 {
		path.rtt = smooth(path.rtt, time.Duration(rtt))
	}
	b := Heartbeat{Hears: beat.hears, Sent: time.Duration(beat.sent), Acked: time.Duration(beat.acked), Jitter: beat.jitter, Grant: beat.grant,
		Tolerance: beat.tolerance}
	events, reply := m.detector.ReceiveHeartbeat(h.from, b, now)
	if reply {
		m.sendHeartbeat(p, m.now())
	}
	if reply || len(events) > 0 || m.detector.peers[p.ID].up != h.from.Incarnation {
		m.fastPollUntil = m.now() + fastPollTime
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
