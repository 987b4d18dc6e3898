package link

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"gpcs/internal/cluster/membership"
)

// ALPN is the TLS application protocol that distinguishes cluster streams from HTTPS on pcsd's port.
const ALPN = "gpcs-cluster/1"

const (
	maxFrame     = 256 << 20
	maxHello     = 4096
	frameStep    = 64 << 10 // maximum allocation for a frame before its bytes have arrived
	helloTimeout = 5 * time.Second
)

// Stream purposes, which the dialling node states in its greeting.
const (
	purposePeer   = "peer"
	purposeRoster = "roster"
)

// greeting is the first message from each end of a stream. It identifies the sender and proves that it has the cluster
// key, bound to this TLS session.
type greeting struct {
	From    membership.Peer `json:"from"`
	To      uint32          `json:"to"`
	Purpose string          `json:"purpose"`
	AppSeen uint64          `json:"app_seen"` // sequence number of the last App message that the sender received
	Proof   []byte          `json:"proof"`
}

var errNoEndpoints = errors.New("the link's local or remote address is unknown")

var errProof = errors.New("the other end does not have this cluster's key")

// connect dials a peer on one of the routes that plan returns (see dialFirst) and verifies that both ends have the
// cluster key. Only one of the dialled connections is authenticated, so both nodes use the same connection as the stream.
func (m *Mesh) connect(ctx context.Context, p *peer, purpose string, plan func(now time.Duration) []route) (secureConn, route, greeting, error) {
	// Use a short timeout. A connection that was started during a partition would otherwise delay the next attempt
	// until the kernel's retries have ended.
	ctx, cancel := context.WithTimeout(ctx, min(helloTimeout, 2*m.Tolerance()))
	defer cancel()
	conn, via, err := m.dialFirst(ctx, p, plan)
	if err != nil {
		return nil, via, greeting{}, err
	}
	hello, err := m.authenticateOutgoing(conn, p, purpose)
	if err != nil {
		_ = conn.Close()
		return nil, via, greeting{}, err
	}
	return conn, via, hello, nil
}

// authenticateOutgoing exchanges greetings on a connection that this node has dialled, and returns the peer's greeting.
func (m *Mesh) authenticateOutgoing(conn secureConn, p *peer, purpose string) (greeting, error) {
	if got := conn.ConnectionState().NegotiatedProtocol; got != ALPN {
		return greeting{}, fmt.Errorf("the peer does not support protocol %s", ALPN)
	}
	_ = conn.SetDeadline(time.Now().Add(helloTimeout))
	if err := m.sendGreeting(conn, p.ID, purpose, "dialler"); err != nil {
		return greeting{}, err
	}
	hello, err := m.readGreeting(conn, "listener")
	if err == nil && hello.From.ID != p.ID {
		err = fmt.Errorf("node %d responded at the address of node %d", hello.From.ID, p.ID)
	}
	_ = conn.SetDeadline(time.Time{})
	return hello, err
}

func (m *Mesh) sendGreeting(conn secureConn, to uint32, purpose, role string) error {
	exporter, err := exporterOf(conn)
	if err != nil {
		return err
	}
	g := greeting{From: m.opt.Self, To: to, Purpose: purpose, Proof: m.currentKeys().proof(exporter, role+purpose, m.opt.Self, to)}
	if p := m.published.Load().peers[to]; p != nil {
		g.AppSeen = p.app.lastSeen()
	}
	data, err := json.Marshal(g)
	if err != nil {
		return err
	}
	return writeFrame(conn, data)
}

func (m *Mesh) readGreeting(conn secureConn, role string) (greeting, error) {
	data, err := readFrame(conn, maxHello)
	if err != nil {
		return greeting{}, err
	}
	g, err := parseGreeting(data)
	if err != nil {
		return greeting{}, err
	}
	exporter, err := exporterOf(conn)
	if err != nil {
		return greeting{}, err
	}
	if !g.verify(m.currentKeys(), exporter, role, m.opt.Self.ID) {
		return greeting{}, errProof
	}
	return g, nil
}

func parseGreeting(data []byte) (greeting, error) {
	var g greeting
	err := json.Unmarshal(data, &g)
	return g, err
}

// verify reports whether a greeting is addressed to self and proves possession of the cluster key in the given TLS
// session.
func (g greeting) verify(ring keyring, exporter []byte, role string, self uint32) bool {
	return g.To == self && hmac.Equal(g.Proof, ring.proof(exporter, role+g.Purpose, g.From, g.To))
}

func exporterOf(conn secureConn) ([]byte, error) {
	state := conn.ConnectionState()
	return state.ExportKeyingMaterial("EXPORTER-gpcs-cluster", nil, 32)
}

// secureConn is a TLS or QUIC connection. It is an interface because the server wraps *tls.Conn to learn when it is
// closed.
type secureConn interface {
	net.Conn
	HandshakeContext(ctx context.Context) error
	ConnectionState() tls.ConnectionState
}

// HandleStream takes ownership of a connection that was accepted on pcsd's port with the protocol ALPN. It returns when
// the other end has proved that it has the cluster key, or has failed to.
func (m *Mesh) HandleStream(c net.Conn) error {
	conn, ok := c.(secureConn)
	if !ok {
		_ = c.Close()
		return errors.New("cluster stream does not use TLS")
	}
	hello, err := m.authenticateIncoming(conn)
	if err != nil {
		_ = conn.Close()
		return fmt.Errorf("stream from %s refused: %w", c.RemoteAddr(), err)
	}
	p := m.published.Load().peers[hello.From.ID]
	if p == nil {
		_ = conn.Close()
		return fmt.Errorf("node %d was just removed from corosync.conf", hello.From.ID)
	}
	if hello.Purpose == purposeRoster && m.roster.Stream != nil {
		m.roster.Stream(p.ID, conn)
		return nil
	}
	via := route{link: -1}
	if _, ok := conn.(*quicConn); ok {
		via.transport = overQUIC
	}
	m.installStream(p, conn, hello, via)
	return nil
}

// authenticateIncoming exchanges greetings on an accepted connection, and returns the peer's greeting.
func (m *Mesh) authenticateIncoming(conn secureConn) (greeting, error) {
	_ = conn.SetDeadline(time.Now().Add(helloTimeout))
	if err := conn.HandshakeContext(context.Background()); err != nil {
		return greeting{}, err
	}
	hello, err := m.readGreeting(conn, "dialler")
	if err != nil {
		return greeting{}, err
	}
	if m.published.Load().peers[hello.From.ID] == nil {
		return greeting{}, fmt.Errorf("node %d is not in this node's corosync.conf", hello.From.ID)
	}
	if hello.Purpose != purposePeer && hello.Purpose != purposeRoster {
		return greeting{}, fmt.Errorf("unknown purpose %q", hello.Purpose)
	}
	if err := m.sendGreeting(conn, hello.From.ID, hello.Purpose, "listener"); err != nil {
		return greeting{}, err
	}
	return hello, conn.SetDeadline(time.Time{})
}

// appendFrame appends a frame, preceded by its length, to b.
func appendFrame(b, frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(frame))), frame...)
}

func writeFrame(w io.Writer, frame []byte) error {
	_, err := w.Write(appendFrame(nil, frame))
	return err
}

func readFrame(r io.Reader, limit uint32) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > limit {
		return nil, fmt.Errorf("frame of %d bytes is larger than the limit of %d", n, limit)
	}
	if n <= frameStep {
		frame := make([]byte, n)
		_, err := io.ReadFull(r, frame)
		return frame, err
	}
	var frame bytes.Buffer
	if _, err := io.CopyN(&frame, r, int64(n)); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	return frame.Bytes(), nil
}
