package link

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// quicPacketSize is the minimum that QUIC allows. With the tunnel's header and IPv6, a packet has 1269 bytes, which
// is below the minimum MTU of IPv6.
const quicPacketSize = 1200

// quicLinger is how long a closed stream may take to deliver what was written to it.
const quicLinger = time.Second

func quicConfig() *quic.Config {
	return &quic.Config{
		InitialPacketSize: quicPacketSize, DisablePathMTUDiscovery: true,
		HandshakeIdleTimeout: helloTimeout,
		// Heartbeats detect a dead peer. The idle timeout only frees connections that were never closed.
		MaxIdleTimeout: 2 * time.Minute, KeepAlivePeriod: 30 * time.Second,
		MaxIncomingStreams: 1, MaxIncomingUniStreams: -1,
	}
}

// quicEndpoint dials and accepts QUIC connections in the tunnel. Each connection carries one stream.
type quicEndpoint struct {
	tunnel    *tunnel
	transport *quic.Transport
	listener  *quic.Listener
	closing   context.Context // done when all connections are to be closed
	closeAll  context.CancelFunc

	mu    sync.Mutex // ensures that nothing is added to conns once close waits for it
	conns sync.WaitGroup
}

func listenQUIC(t *tunnel) (*quicEndpoint, error) {
	// As with TCP, peers authenticate with the cluster key, so the certificate is not verified.
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate QUIC key: %w", err)
	}
	template := &x509.Certificate{}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create QUIC certificate: %w", err)
	}
	e := &quicEndpoint{tunnel: t, transport: &quic.Transport{Conn: t}}
	e.listener, err = e.transport.Listen(&tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		NextProtos:   []string{ALPN}, SessionTicketsDisabled: true,
	}, quicConfig())
	if err != nil {
		return nil, fmt.Errorf("listen for QUIC connections: %w", err)
	}
	e.closing, e.closeAll = context.WithCancel(context.Background())
	return e, nil
}

// close ends all connections. It must be called while the sockets are open: a peer grants this node the grace period
// for a restart only if it has seen the stream end.
func (e *quicEndpoint) close() {
	_ = e.listener.Close()
	e.mu.Lock()
	e.closeAll()
	e.mu.Unlock()
	e.conns.Wait()
	_ = e.tunnel.Close()
	_ = e.transport.Close()
}

// serve calls handle in a new goroutine for each incoming stream, until the endpoint is closed.
func (e *quicEndpoint) serve(handle func(net.Conn)) {
	var handlers sync.WaitGroup
	defer handlers.Wait()
	for {
		conn, err := e.listener.Accept(e.closing)
		if err != nil {
			return
		}
		handlers.Go(func() {
			ctx, cancel := context.WithTimeout(e.closing, helloTimeout)
			defer cancel()
			if stream, err := e.wrap(ctx, conn, conn.AcceptStream); err == nil {
				handle(stream)
			}
		})
	}
}

func (e *quicEndpoint) dial(ctx context.Context, to tunnelAddr) (secureConn, error) {
	conn, err := e.transport.Dial(ctx, to, clientTLSConfig(), quicConfig())
	if err != nil {
		return nil, fmt.Errorf("QUIC to %s: %w", to, err)
	}
	return e.wrap(ctx, conn, conn.OpenStreamSync)
}

// wrap opens the stream of a connection and arranges for the connection to be closed after the stream.
func (e *quicEndpoint) wrap(ctx context.Context, conn *quic.Conn, open func(context.Context) (*quic.Stream, error)) (secureConn, error) {
	stream, err := open(ctx)
	e.mu.Lock()
	defer e.mu.Unlock()
	if err == nil {
		err = e.closing.Err()
	}
	if err != nil {
		_ = conn.CloseWithError(0, "")
		return nil, err
	}
	c := &quicConn{Stream: stream, conn: conn, closeRequested: make(chan struct{}, 1)}
	e.conns.Go(func() { c.awaitClose(e.closing) })
	return c, nil
}

// quicConn is a QUIC connection and its only stream, as a secureConn.
type quicConn struct {
	*quic.Stream
	conn           *quic.Conn
	closeRequested chan struct{}
}

func (c *quicConn) LocalAddr() net.Addr                  { return c.conn.LocalAddr() }
func (c *quicConn) RemoteAddr() net.Addr                 { return c.conn.RemoteAddr() }
func (c *quicConn) ConnectionState() tls.ConnectionState { return c.conn.ConnectionState().TLS }

// HandshakeContext returns nil, because QUIC completes the handshake before a stream exists.
func (c *quicConn) HandshakeContext(context.Context) error { return nil }

// Close does not block. awaitClose delivers the remaining data and closes the connection.
func (c *quicConn) Close() error {
	poke(c.closeRequested)
	return nil
}

// awaitClose closes the connection after Close was called, or immediately when the closing context is cancelled.
func (c *quicConn) awaitClose(closing context.Context) {
	defer func() { _ = c.conn.CloseWithError(0, "") }()
	select {
	case <-c.conn.Context().Done():
		return
	case <-closing.Done():
		return
	case <-c.closeRequested:
	}
	_ = c.SetDeadline(time.Now()) // interrupts Read and Write
	_ = c.Stream.Close()
	select {
	case <-c.conn.Context().Done():
	case <-closing.Done():
	case <-time.After(quicLinger):
	}
}
