package link

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
)

// streamID names a stream in stall notices. Both ends derive it from the TLS session.
type streamID [8]byte

func streamIDOf(conn net.Conn) (id streamID) {
	if secure, ok := conn.(secureConn); ok {
		state := secure.ConnectionState()
		// This cannot fail, because keying material was already exported from this session for the key proof.
		exported, _ := state.ExportKeyingMaterial("EXPORTER-gpcs-stream-id", nil, len(id))
		copy(id[:], exported)
	}
	return id
}

// tcpSocketOf returns the socket under the TLS layer of a connection, or nil if it has none.
func tcpSocketOf(conn net.Conn) *net.TCPConn {
	for {
		switch c := conn.(type) {
		case *net.TCPConn:
			return c
		case interface{ NetConn() net.Conn }:
			conn = c.NetConn()
		default:
			return nil
		}
	}
}

// sendProgress is a snapshot of the kernel's send state for a TCP connection.
type sendProgress struct {
	waiting    bool // true if data is held up by the network, and not by a slow reader
	ackedBytes uint64
	rtt        time.Duration
}

func sampleProgress(conn syscall.Conn) (sample sendProgress) {
	_ = machine.Control(conn, func(fd int) error { // on a closed connection, the sample stays zero, which means that no data is waiting
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil {
			// Data stays unsent despite an open window if a local firewall drops it or the route is gone.
			waiting := info.Unacked > 0 || info.Notsent_bytes > 0 && info.Snd_wnd >= info.Snd_mss
			sample = sendProgress{waiting, info.Bytes_acked, time.Duration(info.Rtt) * time.Microsecond}
		}
		return err
	})
	return sample
}

// stallTimeout returns how long sent data may remain unacknowledged by the peer's kernel before the stream is replaced.
// The minimum is above TCP's delayed ACK.
func stallTimeout(connectTimeout, rtt time.Duration) time.Duration {
	return max(connectTimeout*3/20, 100*time.Millisecond) + 2*rtt
}

// watchProgress marks a TCP stream as stalled while the data that this node sends is not acknowledged.
// It relies on the kernel's acknowledgements, so a peer that is merely busy does not look stalled. It runs only after
// a write, and aligns its checks with the heartbeats to avoid extra wakeups.
func (m *Mesh) watchProgress(p *peer, s *stream, conn syscall.Conn) {
	for {
		select {
		case <-s.done:
			return
		case <-s.wrote:
		}
		for last, since := sampleProgress(conn), m.now(); last.waiting; {
			select {
			case <-s.done:
				return
			case <-time.After(m.UntilBeat(m.Interval())):
			}
			now := m.now()
			sample := sampleProgress(conn)
			if !sample.waiting || sample.ackedBytes != last.ackedBytes {
				since = now
			}
			last = sample
			stalled := now-since >= stallTimeout(m.connectTimeout(), sample.rtt)
			if s.stalled.Store(stalled); stalled {
				poke(p.wake)
			}
		}
	}
}

// sendStallNotice asks a peer to replace its most recent stream to this node. It is used if the peer is the dialling
// end. While the peer has nothing to send, it cannot detect by itself that the stream has stalled or broken.
func (m *Mesh) sendStallNotice(p *peer) {
	m.mu.Lock()
	id, link := p.lastStreamID, m.bestLinkLocked(p, m.now())
	broken := p.stream == nil || p.stream.isStalled()
	m.mu.Unlock()
	if broken && id != (streamID{}) {
		m.tunnel.send(tunnelStallNotice, tunnelAddr{p.ID, link}, id[:])
	}
}

func (m *Mesh) handleStallNotice(from uint32, id streamID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[from]; p != nil && p.stream != nil && p.lastStreamID == id {
		p.stream.peerStalled.Store(true)
		poke(p.wake)
	}
}

func (s *stream) isStalled() bool { return s.stalled.Load() || s.peerStalled.Load() }
