package link

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/base/machine"
)

// The tunnel carries QUIC packets, stall notices and the roster's datagrams on the links' UDP ports. The kernel steers these datagrams to a
// socket of their own (see openTunnelSocket), so they never reach the heartbeat thread or fill its receive buffer.
//
//	kind u8 | sender u32 | tag, 16 bytes | payload
//
// The tag is an HMAC under the cluster key, so QUIC never parses a packet from outside the cluster. The payload is
// not encrypted again and may be replayed: QUIC has its own protection, a stall notice is idempotent, and the
// roster holds no secret and decides nothing.
const (
	tunnelQUIC        = 3
	tunnelStallNotice = 4 // the payload is a streamID
	tunnelQUICPiece   = 5 // see pieces.go
	tunnelRoster      = 6

	tunnelTagSize    = 16
	tunnelHeaderSize = 1 + 4 + tunnelTagSize
)

// tunnelAddr is a peer on a link. QUIC uses it in place of an IP address, so replies always go to the configured
// address and connections do not depend on a particular socket.
type tunnelAddr struct {
	node uint32
	link int
}

func (tunnelAddr) Network() string  { return "gpcs-link" }
func (a tunnelAddr) String() string { return fmt.Sprintf("node %d on link %d", a.node, a.link) }

// tunnelTable is an immutable copy of the mesh state that the tunnel needs. It lets stream traffic avoid the mesh's
// lock, which the heartbeat thread needs.
type tunnelTable struct {
	key     []byte
	links   int // number of links, including unused ones
	targets map[tunnelAddr]tunnelTarget
	// authkey and byAddress let corosyncSender recognize a peer's Corosync.
	authkey   []byte
	byAddress map[netip.Addr]*peer
}

type tunnelTarget struct {
	from   machine.DatagramSender
	to     netip.AddrPort
	pieces *pieceControl
}

type tunnelPacket struct {
	from    tunnelAddr
	payload []byte
}

// tunnel is the net.PacketConn under QUIC, for all links and peers.
type tunnel struct {
	self       uint32
	table      atomic.Pointer[tunnelTable]
	splitCount atomic.Uint32 // numbers the packets that are sent in pieces
	incoming   chan tunnelPacket
	closed     chan struct{}
	once       sync.Once
}

func newTunnel(self uint32) *tunnel {
	t := &tunnel{self: self, incoming: make(chan tunnelPacket, 256), closed: make(chan struct{})}
	t.table.Store(&tunnelTable{})
	return t
}

func (t *tunnelTable) tag(kind byte, from, to uint32, link int, payload []byte) []byte {
	mac := hmac.New(sha256.New, t.key)
	mac.Write(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32([]byte{kind, byte(link)}, from), to))
	mac.Write(payload)
	return mac.Sum(nil)[:tunnelTagSize]
}

// send sends one datagram without blocking. A datagram that cannot be sent counts as lost in the network.
func (t *tunnel) send(kind byte, to tunnelAddr, payload []byte) {
	table := t.table.Load()
	if target, ok := table.targets[to]; ok {
		head := binary.BigEndian.AppendUint32([]byte{kind}, t.self)
		_ = target.from.Send(slices.Concat(head, table.tag(kind, t.self, to.node, to.link, payload), payload), target.to)
	}
}

// open authenticates a datagram that arrived on a link. The payload aliases b.
func (t *tunnel) open(link int, b []byte) (kind byte, packet tunnelPacket, ok bool) {
	if len(b) < tunnelHeaderSize {
		return 0, packet, false
	}
	table := t.table.Load()
	packet = tunnelPacket{tunnelAddr{binary.BigEndian.Uint32(b[1:]), link}, b[tunnelHeaderSize:]}
	_, known := table.targets[packet.from]
	return b[0], packet, known && hmac.Equal(b[5:tunnelHeaderSize], table.tag(b[0], packet.from.node, t.self, link, packet.payload))
}

// ReadFrom returns the next QUIC packet of any peer.
func (t *tunnel) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case packet := <-t.incoming:
		return copy(b, packet.payload), packet.from, nil
	case <-t.closed:
		return 0, nil, net.ErrClosed
	}
}

// WriteTo sends a QUIC packet to a tunnelAddr.
func (t *tunnel) WriteTo(b []byte, to net.Addr) (int, error) {
	addr := to.(tunnelAddr)
	if target, ok := t.table.Load().targets[addr]; ok && len(b) > maxPieceSize {
		if target.pieces.split.Load() {
			for _, piece := range splitPacket(uint16(t.splitCount.Add(1)), b) {
				t.send(tunnelQUICPiece, addr, piece)
			}
			return len(b), nil
		}
		target.pieces.sentLarge.Store(true)
	}
	t.send(tunnelQUIC, addr, b)
	return len(b), nil
}

// Close makes ReadFrom fail. The sockets belong to the mesh.
func (t *tunnel) Close() error {
	t.once.Do(func() { close(t.closed) })
	return nil
}

// LocalAddr returns this node's tunnel address, which is the same for all links.
func (t *tunnel) LocalAddr() net.Addr { return tunnelAddr{node: t.self} }

// The tunnel has no deadlines: writes never block, and Close interrupts reads.

func (t *tunnel) SetDeadline(time.Time) error      { return os.ErrNoDeadline }
func (t *tunnel) SetReadDeadline(time.Time) error  { return os.ErrNoDeadline }
func (t *tunnel) SetWriteDeadline(time.Time) error { return os.ErrNoDeadline }

// SetReadBuffer and SetWriteBuffer do nothing, but quic-go logs a warning if they are missing. openTunnelSocket sizes
// the buffers of the real sockets.

func (t *tunnel) SetReadBuffer(int) error  { return nil }
func (t *tunnel) SetWriteBuffer(int) error { return nil }

// updateTunnelLocked gives the tunnel the current key, sockets and addresses, and starts a reader for each new
// socket. It must be called after any of them has changed.
func (m *Mesh) updateTunnelLocked() {
	table := &tunnelTable{key: m.keys.derive("tunnel"), links: len(m.sockets), targets: map[tunnelAddr]tunnelTarget{},
		authkey: m.keys.authkey, byAddress: map[netip.Addr]*peer{}}
	for _, p := range m.peers {
		for link, to := range p.addrs {
			if to.IsValid() {
				table.byAddress[plainAddr(to.Addr())] = p
			}
			if s := socketsOf(m.sockets, link).forPeer(to.Addr()); to.IsValid() && s != nil && s.tunnel != nil {
				table.targets[tunnelAddr{p.ID, link}] = tunnelTarget{s.tunnel.writer, to, p.paths[link].pieces}
			}
		}
	}
	m.tunnel.table.Store(table)
	for link, set := range m.sockets {
		for _, s := range set {
			if m.running && s.tunnel != nil && !s.tunnel.hasReader {
				s.tunnel.hasReader = true
				m.background(func() { m.readTunnel(link, s.port, s.tunnel.reader) })
				if s.group != nil {
					m.background(func() { m.readTunnel(link, s.port, s.group) })
				}
			}
		}
	}
}

// readTunnel dispatches the datagrams of a tunnel or group socket until the socket is closed.
func (m *Mesh) readTunnel(link, port int, conn machine.DatagramReader) {
	buf := make([]byte, tunnelHeaderSize+quicPacketSize)
	partial := map[uint32]reassembly{} // by sender
	for {
		n, from, err := conn.ReadFromUDPAddrPort(buf)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		switch kind, packet, ok := m.tunnel.open(link, buf[:max(n, 0)]); {
		case !ok:
			if p := m.corosyncSender(buf[:max(n, 0)], from, port, true); p != nil {
				m.opt.Deliver(Corosync{p.ID})
			}
		case kind == tunnelStallNotice && len(packet.payload) == len(streamID{}):
			m.handleStallNotice(packet.from.node, streamID(packet.payload))
		case kind == tunnelRoster && m.roster.Packet != nil:
			m.roster.Packet(packet.from.node, slices.Clone(packet.payload), time.Now())
		case kind == tunnelQUIC:
			m.tunnel.deliver(tunnelPacket{packet.from, slices.Clone(packet.payload)})
		case kind == tunnelQUICPiece:
			pieces := partial[packet.from.node]
			if whole := pieces.add(packet.payload); whole != nil {
				m.tunnel.deliver(tunnelPacket{packet.from, whole})
			}
			partial[packet.from.node] = pieces
		}
	}
}

// MaxPacketSize is the largest datagram that SendPacket can carry over any link.
const MaxPacketSize = maxPieceSize

// SendPacket sends a roster datagram on all links, so that the failure of one link does not look like that of a node.
func (m *Mesh) SendPacket(to uint32, body []byte) {
	for link := range m.tunnel.table.Load().links {
		m.tunnel.send(tunnelRoster, tunnelAddr{to, link}, body)
	}
}

// deliver queues a packet for ReadFrom.
func (t *tunnel) deliver(packet tunnelPacket) {
	select {
	case t.incoming <- packet:
	case <-t.closed:
	}
}
