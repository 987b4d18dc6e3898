package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cluster/membership"
)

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
		streamOK := p.stream != nil && (heard == 0 || p.stream.peer.Incarnation == heard) && !m.needsNewStreamLocked(p, now)
		m.mu.Unlock()
		var err error
		switch {
		case streamOK || (heard == 0 && !awaitsRestart) || heard != 0 && heard == p.left.Load():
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
		if !ctxtime.Sleep(ctx, pause) {
			return nil
		}
		pause = min(2*pause, longest)
		poke(p.wake)
	}
}

// dial opens a new stream to the given incarnation of a peer. The new stream replaces any existing one.
func (m *Mesh) dial(ctx context.Context, p *peer, incarnation uint64) error {
	defer m.awaitDialTurn(ctx, p)()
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
	ctx, cancel := context.WithTimeout(ctx, m.connectTimeout()/2)
	defer cancel()
	conn, err := m.dialTCP(ctx, p, m.bestLink(p))
	if err != nil {
		return err
	}
	_ = conn.Close()
	return errors.New("the host responds, but its cluster services are not responding yet")
}

// installStream installs an authenticated connection as the peer's current stream, and retransmits the unconfirmed
// messages. via.link is -1 if the peer dialled.
func (m *Mesh) installStream(p *peer, conn net.Conn, hello greeting, via route) {
	id, tcp := streamIDOf(conn), tcpSocketOf(conn)
	s := &stream{peer: hello.From, conn: conn, link: via.link, transport: via.transport, wrote: make(chan struct{}, 1),
		queued: make(chan struct{}, 1), done: make(chan struct{})}
	p.app.mu.Lock()
	m.mu.Lock()
	if m.stopped.Err() != nil || m.peers[p.ID] != p {
		m.mu.Unlock()
		p.app.mu.Unlock()
		_ = conn.Close()
		return
	}
	old := p.stream
	p.stream, p.lastStreamID = s, id
	p.app.attachLocked(s, hello.AppSeen)
	events := m.detector.StreamConnected(hello.From)
	m.group.Add(1)
	m.mu.Unlock()
	p.app.mu.Unlock()
	defer m.group.Done()
	if old != nil {
		old.close()
	}
	if via.transport == overQUIC && (old == nil || old.transport != overQUIC) {
		m.opt.Log.Info("TCP connection to node failed; using QUIC on the link's UDP port", "node", p.Name)
	}
	m.opt.Deliver(Connected{hello.From})
	m.deliver(events)
	if tcp != nil {
		// Heartbeats detect a dead peer. Keepalive traffic on all streams would grow with the square of the cluster size.
		_ = tcp.SetKeepAlive(false)
		m.group.Go(func() { m.watchProgress(p, s, tcp) })
	}
	m.group.Go(s.write)
	m.group.Go(func() { m.receive(p, s) })
}

// receive processes the frames of a stream until the stream ends, and then closes its connection.
func (m *Mesh) receive(p *peer, s *stream) {
	defer s.conn.Close()
	for {
		frame, err := readFrame(s.conn, maxFrame) // TLS and QUIC buffer their input
		if err != nil || len(frame) == 0 {
			break
		}
		m.handleFrame(p, s, frame)
	}
	closedByPeer := s.close()
	p.app.stream.CompareAndSwap(s, nil)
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

// MarkLeft records that a peer has announced its departure. The mesh does not dial that incarnation again. When a
// whole cluster stops, each node would otherwise dial every peer that has left before it.
func (m *Mesh) MarkLeft(peer membership.Peer) {
	if p := m.published.Load().peers[peer.ID]; p != nil {
		p.left.Store(peer.Incarnation)
	}
}

// DialRoster opens a stream for the roster.
func (m *Mesh) DialRoster(ctx context.Context, to uint32) (net.Conn, error) {
	p := m.published.Load().peers[to]
	if p == nil {
		return nil, fmt.Errorf("node %d is not in corosync.conf", to)
	}
	conn, _, _, err := m.connect(ctx, p, purposeRoster, func(now time.Duration) []route { return m.rosterRoutesLocked(p, now) })
	if err != nil {
		return nil, err
	}
	return conn, nil
}
