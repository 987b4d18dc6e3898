package link

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"gpcs/internal/cluster/membership"
)

// The first byte of a frame on a peer stream is its kind.
const (
	frameMessage = 1
	frameApp     = 2 // sequence u64, length of kind u8, kind, payload
	frameSeen    = 3 // sequence u64 of the last App message that was received
)

// maxUnconfirmed limits the App messages that a peer has not confirmed. It is far above the number of actions that a
// transition has in flight.
const maxUnconfirmed = 16 * queueLength

// outbox holds the App messages for one incarnation of a peer until the peer confirms them. A broken stream therefore
// neither loses nor duplicates messages. It is guarded by Mesh.mu.
type outbox struct {
	// inc is the peer's incarnation. setIncarnation resets all other fields when it changes.
	inc uint64
	// lastSent is the sequence number of the last message that was queued.
	lastSent uint64
	// waiting holds the unconfirmed frames, which have consecutive sequence numbers that end at lastSent. Each new stream
	// retransmits them.
	waiting [][]byte
	// seen is the sequence number of the last message from the peer. Messages up to that number are duplicates.
	seen uint64
}

func (o *outbox) setIncarnation(inc uint64) {
	if o.inc != inc {
		*o = outbox{inc: inc}
	}
}

func (o *outbox) confirm(seq uint64) {
	if first := o.lastSent - uint64(len(o.waiting)) + 1; seq >= first && seq <= o.lastSent {
		o.waiting = o.waiting[seq-first+1:]
	}
}

// drop discards the unconfirmed messages, so that they cannot be delivered late.
func (o *outbox) drop() { o.waiting = nil }

// maintainStream keeps a working stream with a peer until ctx is cancelled. The node with the lower id dials, and
// retries as long as it hears the peer. If the peer's daemon may have exited, maintainStream probes whether its host is
// up.
//
// It uses no timer while there is nothing to do. It is woken by the end of the stream, and by heartbeats from a peer
// that has no good stream.
func (m *Mesh) maintainStream(ctx context.Context, p *peer) error {
	const shortest, longest = 10 * time.Millisecond, 250 * time.Millisecond
	pause := shortest
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-p.wake:
		}
		m.mu.Lock()
		now := m.now()
		heard, awaitsRestart := m.detector.HeardIncarnation(p.ID, now), m.detector.AwaitsRestart(p.ID)
		streamOK := p.stream != nil && (heard == 0 || p.stream.peer.Incarnation == heard) && !m.needsNewStreamLocked(p, now) ||
			m.detector.StreamPostponed(p.ID)
		m.mu.Unlock()
		var err error
		switch {
		case streamOK || (heard == 0 && !awaitsRestart):
			pause = shortest
			continue
		case m.opt.Self.ID < p.ID && heard != 0:
			err = m.dial(ctx, p, heard)
		case awaitsRestart:
			m.sendStallNotice(p)
			err = m.probeHost(ctx, p)
		default:
			m.sendStallNotice(p)
			continue // the peer has the lower id, so it dials this node
		}
		if err == nil {
			pause = shortest
			continue
		}
		m.opt.Log.Debug("cannot connect to node yet", "node", p.Name, "err", err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
		pause = min(2*pause, longest)
		poke(p.wake)
	}
}

// dial opens a new stream to the given incarnation of a peer. The new stream replaces any existing one.
func (m *Mesh) dial(ctx context.Context, p *peer, incarnation uint64) error {
	defer m.awaitStartSlot(ctx)()
	m.mu.Lock()
	old := p.stream
	if old != nil && old.isStalled() && old.transport == overTCP && old.link >= 0 && old.link < len(p.paths) {
		p.paths[old.link].recordTCPFailure(m.now())
		p.paths[old.link].probe.next = 0 // probe the path now, because an MTU black hole may have broken the stream
	}
	m.mu.Unlock()
	conn, via, hello, err := m.connect(ctx, p, purposePeer, func(now time.Duration) []route { return m.peerRoutesLocked(p, incarnation, now) })
	m.mu.Lock()
	switch {
	case err == nil && via.transport == overQUIC:
		p.paths[via.link].recordTCPFailure(m.now())
	case err != nil && p.usesQUIC() && p.stream.link >= 0 && p.stream.link < len(p.paths):
		p.paths[p.stream.link].recordTCPFailure(m.now())
	}
	m.mu.Unlock()
	if err != nil {
		return err
	}
	m.installStream(p, conn, hello, via)
	return nil
}

// probeHost checks whether the peer's host responds on TCP. dialTCP reports a refusal to the detector. probeHost always
// returns an error, so that the caller tries again.
func (m *Mesh) probeHost(ctx context.Context, p *peer) error {
	ctx, cancel := context.WithTimeout(ctx, m.token()/2)
	defer cancel()
	conn, err := m.dialTCP(ctx, p, m.bestLink(p))
	if err != nil {
		return err
	}
	_ = conn.Close()
	return errors.New("the host responds, but its cluster services are not responding yet")
}

// installStream installs an authenticated connection as the peer's current stream, and retransmits the unconfirmed
// messages.
// via.link is -1 if the peer dialled.
func (m *Mesh) installStream(p *peer, conn net.Conn, hello greeting, via route) {
	id := streamIDOf(conn)
	m.mu.Lock()
	if m.stopped.Err() != nil || m.peers[p.ID] != p {
		m.mu.Unlock()
		_ = conn.Close()
		return
	}
	p.app.setIncarnation(hello.From.Incarnation)
	p.app.confirm(hello.AppSeen)
	// The queue must have space for all unconfirmed messages. An overflow here would close this stream and every later
	// one.
	s := &stream{peer: hello.From, conn: conn, link: via.link, transport: via.transport, wrote: make(chan struct{}, 1),
		queued: make(chan struct{}, 1), limit: queueLength + len(p.app.waiting), done: make(chan struct{})}
	old := p.stream
	p.stream, p.lastStreamID = s, id
	wasQUIC := old != nil && old.transport == overQUIC
	if tcp := tcpSocketOf(conn); tcp != nil {
		// Heartbeats detect a dead peer. Keepalive traffic on all streams would grow with the square of the cluster size.
		_ = tcp.SetKeepAlive(false)
		m.background(func() { m.watchProgress(p, s, tcp) })
	}
	for _, frame := range p.app.waiting {
		s.put(frame)
	}
	events := m.detector.StreamConnected(hello.From)
	m.group.Add(2)
	m.mu.Unlock()
	if old != nil {
		old.close()
	}
	if via.transport == overQUIC && !wasQUIC {
		m.opt.Log.Info("TCP connection to node failed; using QUIC on the link's UDP port", "node", p.Name)
	}
	m.opt.Deliver(Connected{hello.From})
	m.deliver(events)
	go func() { defer m.group.Done(); s.write() }()
	go func() { defer m.group.Done(); m.receive(p, s) }()
}

func (m *Mesh) receive(p *peer, s *stream) {
	for {
		frame, err := readFrame(s.conn, maxFrame) // TLS and QUIC buffer their input
		if err == nil && len(frame) == 0 {
			err = errors.New("empty frame")
		}
		if err != nil {
			break
		}
		m.handleFrame(p, s, frame)
	}
	closedByPeer := s.close()
	m.mu.Lock()
	if p.stream == s {
		p.stream, p.streamEndedAt = nil, m.now()
		if closedByPeer {
			m.detector.StreamClosed(s.peer, m.now())
		}
	}
	m.mu.Unlock()
	poke(p.wake)
}

func (m *Mesh) handleFrame(p *peer, s *stream, frame []byte) {
	body := frame[1:]
	switch frame[0] {
	case frameMessage:
		m.opt.Deliver(Frame{s.peer, body})
	case frameApp:
		m.handleAppFrame(p, s, body)
	case frameSeen:
		if len(body) == 8 {
			m.mu.Lock()
			if p.stream == s {
				p.app.confirm(binary.BigEndian.Uint64(body))
			}
			m.mu.Unlock()
		}
	}
}

func (m *Mesh) handleAppFrame(p *peer, s *stream, body []byte) {
	if len(body) < 9 || len(body) < 9+int(body[8]) {
		return
	}
	seq := binary.BigEndian.Uint64(body)
	kind, payload := string(body[9:9+int(body[8])]), body[9+int(body[8]):]
	m.mu.Lock()
	fresh := p.stream == s && seq > p.app.seen
	if fresh {
		p.app.seen = seq
	}
	m.mu.Unlock()
	if fresh {
		m.opt.Deliver(App{s.peer, kind, payload})
	}
	s.put(binary.BigEndian.AppendUint64([]byte{frameSeen}, seq))
}

// Send queues a message on the stream with a peer's incarnation. The message is lost if the stream is missing or
// breaks, so the caller must retransmit if necessary.
func (m *Mesh) Send(to membership.Peer, payload []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[to.ID]; p != nil && p.stream != nil && p.stream.peer == to {
		p.stream.put(append([]byte{frameMessage}, payload...))
	}
}

// SendApp queues a message for a reachable peer. The message is delivered exactly once and in order, unless Forget is
// called or the peer restarts. SendApp returns an error if the peer is currently unreachable or has too many
// unconfirmed messages.
func (m *Mesh) SendApp(to uint32, kind string, payload []byte) error {
	if len(kind) > 255 {
		return fmt.Errorf("message kind is too long (%d bytes)", len(kind))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.peers[to]
	if p == nil {
		return fmt.Errorf("node %d is not in corosync.conf", to)
	}
	s := m.detector.peers[to]
	if s.up != 0 && p.app.inc == 0 { // the first stream was postponed
		p.app.setIncarnation(s.up)
		m.detector.NeedStream(to)
		poke(p.wake)
	}
	if s.up == 0 || s.up != p.app.inc {
		return fmt.Errorf("node %s cannot be reached", p.Name)
	}
	if len(p.app.waiting) >= maxUnconfirmed {
		return fmt.Errorf("node %s has not acknowledged the last %d messages", p.Name, maxUnconfirmed)
	}
	p.app.lastSent++
	frame := binary.BigEndian.AppendUint64([]byte{frameApp}, p.app.lastSent)
	frame = append(append(append(frame, byte(len(kind))), kind...), payload...)
	p.app.waiting = append(p.app.waiting, frame)
	if p.stream != nil {
		p.stream.put(frame)
	}
	return nil
}

// StreamPostponed reports whether the stream to a peer is not needed yet; see Detector.StreamPostponed.
func (m *Mesh) StreamPostponed(id uint32) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.detector.StreamPostponed(id)
}

// Forget discards the messages that a peer has not confirmed. Call it when a view without the peer is installed, not
// when the peer goes down. A peer that only this node considers down can return without a view change, and the loss of
// messages would then go unnoticed.
func (m *Mesh) Forget(id uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[id]; p != nil {
		p.app.drop()
	}
}

// DialRoster opens a stream for the roster.
func (m *Mesh) DialRoster(ctx context.Context, to uint32) (net.Conn, error) {
	m.mu.Lock()
	p := m.peers[to]
	m.mu.Unlock()
	if p == nil {
		return nil, fmt.Errorf("node %d is not in corosync.conf", to)
	}
	conn, _, _, err := m.connect(ctx, p, purposeRoster, func(now time.Duration) []route { return m.rosterRoutesLocked(p, now) })
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// Flush waits until all queued frames are written, for a maximum of d.
func (m *Mesh) Flush(d time.Duration) {
	deadline := time.Now().Add(d)
	for time.Now().Before(deadline) {
		m.mu.Lock()
		left := 0
		for _, p := range m.peers {
			if p.stream != nil {
				left += p.stream.pending()
			}
		}
		m.mu.Unlock()
		if left == 0 {
			time.Sleep(5 * time.Millisecond) // give the writer goroutines time for their last flush
			return
		}
		time.Sleep(time.Millisecond)
	}
}
