package qnetd

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"gpcs/internal/base/connlimit"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/vote"
	"gpcs/internal/cluster/qnetd/wire"
)

// conn is a connection from a cluster node.
type conn struct {
	number      vote.Conn
	plain       net.Conn
	host        string // host part of the peer's address
	peer        vote.Peer
	initialized bool // the client has completed Init; guarded by Server.mu
	queue       chan *wire.Message
	first       *wire.Message // the client's first message, or nil before it has arrived
	// withheld holds the messages that wait until a grant of the client's cluster is saved. Server.mu guards it.
	withheld []*wire.Message
}

// send queues a message. If the queue is full because the client is not reading, it closes the connection.
func (c *conn) send(m *wire.Message) {
	select {
	case c.queue <- m:
	default:
		_ = c.plain.Close()
	}
}

// serveNode serves the connection of one cluster node.
func (s *Server) serveNode(ctx context.Context, plain net.Conn) {
	c := &conn{
		plain: plain,
		peer:  vote.Peer{Address: plain.RemoteAddr().String()},
		queue: make(chan *wire.Message, maxQueue),
	}
	c.host, _, _ = net.SplitHostPort(c.peer.Address)
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })()
	s.register(c)
	err := s.serveStreams(c)
	if errors.Is(err, errNonceConnection) {
		s.unregister(ctx, c, err)
		s.serveNonce(ctx, plain, c.first)
		return
	}
	_ = plain.Close()
	if ctx.Err() == nil { // do not log every connection when the server shuts down
		s.logDisconnect(c, err)
	}
	s.unregister(ctx, c, err)
}

// serveStreams handles the messages of a connection, first without TLS and then with it, and returns why it has ended.
func (s *Server) serveStreams(c *conn) error {
	if err := s.exchange(c, c.plain); err != nil {
		return err
	}
	secured, err := s.startTLS(c)
	if err != nil {
		return err
	}
	return s.exchange(c, secured)
}

// logDisconnect logs why a connection has ended.
func (s *Server) logDisconnect(c *conn, err error) {
	s.mu.Lock()
	cluster, node := s.core.Identify(c.number)
	s.mu.Unlock()
	log := s.Log.With("from", c.peer.Address)
	if node != 0 {
		log = log.With("cluster", cluster, "node", node)
	}
	switch {
	case node == 0 && (errors.Is(err, io.EOF) || connlimit.Evicted(c.plain)):
		log.Debug("connection closed before initialization")
	case errors.Is(err, io.EOF):
		log.Info("node disconnected")
	case errors.Is(err, os.ErrDeadlineExceeded) && node != 0:
		log.Warn("node timed out")
	case node != 0:
		log.Warn("node connection lost", "err", err)
	default:
		log.Warn("connection rejected", "cluster", cluster, "err", err)
	}
}

// register assigns a number to a connection and adds it to the server.
func (s *Server) register(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastConn++
	c.number = s.lastConn
	s.conns[c.number] = c
}

// unregister reports the end of a connection to the core. It then waits until the node can no longer be using the vote,
// and removes the node.
func (s *Server) unregister(ctx context.Context, c *conn, cause error) {
	byClient := errors.Is(cause, io.EOF) || errors.Is(cause, io.ErrUnexpectedEOF) ||
		errors.Is(cause, syscall.ECONNRESET)
	s.mu.Lock()
	delete(s.conns, c.number)
	remaining := s.core.Disconnected(time.Since(s.startedAt), c.number, byClient)
	s.mu.Unlock()
	if remaining > 0 {
		wait, stop := context.WithTimeout(ctx, remaining)
		defer stop()
		<-wait.Done()
	}
	if ctx.Err() != nil {
		return // on shutdown, keep the vote holders so that they are restored after a restart
	}
	s.step(func(now time.Duration) []vote.Send { return s.core.Remove(now, c.number) })
}

// Reasons for rejecting a node.
var (
	errTooMany            = errors.New("maximum number of clients (option -m) reached")
	errTooManyWithoutCert = errors.New("too many clients without a certificate")
)

// exchange handles messages until the connection ends. It returns nil if the client has requested TLS. The writer
// goroutine has exited by then, so the TLS handshake has the stream to itself.
func (s *Server) exchange(c *conn, stream net.Conn) error {
	done, written := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(written)
		c.write(stream, done)
	}()
	defer func() {
		close(done)
		<-written
	}()
	for {
		m, err := s.readMessage(c, stream)
		if err != nil {
			return err
		}
		if c.first == nil {
			c.first = m
			if s.opensNonceConnection(m) {
				return errNonceConnection
			}
		}
		if wantsTLS, err := s.handleMessage(c, m); err != nil || wantsTLS {
			return err
		}
	}
}

// readMessage waits for the client's next message, for as long as the client may be silent. If the message is
// malformed, it queues an error reply.
func (s *Server) readMessage(c *conn, stream net.Conn) (*wire.Message, error) {
	s.mu.Lock()
	timeout := s.core.ReadTimeout(c.number)
	s.mu.Unlock()
	if err := stream.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	m, err := wire.Read(stream)
	if code, ok := errors.AsType[wire.Code](err); ok {
		c.send(vote.ErrorReply(m, code))
	}
	return m, err
}

// handleMessage passes a message to the core. It reports whether the core has accepted a request for TLS. After an
// error, the caller must close the connection.
func (s *Server) handleMessage(c *conn, m *wire.Message) (wantsTLS bool, err error) {
	s.noteIgnoredNonce(c, m)
	s.step(func(now time.Duration) (out []vote.Send) {
		if m.Type == wire.Init {
			err = s.checkLimitsLocked(c)
		}
		if err != nil {
			return nil
		}
		out, err = s.core.Receive(now, c.number, c.peer, m)
		wantsTLS = m.Type == wire.StartTLS && len(out) == 0 // only a refusal has a reply
		s.markInitializedLocked(c)
		return out
	})
	return wantsTLS, err
}

// checkLimitsLocked returns an error if accepting c as a node would exceed a client limit.
func (s *Server) checkLimitsLocked(c *conn) error {
	var nodes, withoutCert, sameSource int // sameSource counts the nodes without a certificate on the host of c
	for _, o := range s.conns {
		if o.initialized {
			nodes++
		}
		if o.initialized && o.peer.Name == "" {
			withoutCert++
			if o.host == c.host {
				sameSource++
			}
		}
	}
	switch {
	case s.MaxClients > 0 && nodes >= s.MaxClients:
		return errTooMany
	case c.peer.Name == "" && (withoutCert >= maxWithoutCert || sameSource >= maxWithoutCertPerSource):
		return errTooManyWithoutCert
	}
	return nil
}

// markInitializedLocked exempts c from the connection quotas once the core has accepted it as a node.
func (s *Server) markInitializedLocked(c *conn) {
	if c.initialized {
		return
	}
	if cluster, node := s.core.Identify(c.number); node != 0 {
		c.initialized = true
		connlimit.Protect(c.plain)
		s.Log.Info("node connected", "cluster", cluster, "node", node, "from", c.peer.Address)
	}
}

// write sends queued messages until done is closed, and then drains the queue.
func (c *conn) write(stream net.Conn, done <-chan struct{}) {
	put := func(m *wire.Message) {
		_ = stream.SetWriteDeadline(time.Now().Add(writeTimeout))
		if _, err := stream.Write(m.Bytes()); errors.Is(err, os.ErrDeadlineExceeded) {
			_ = c.plain.Close() // the reader goroutine detects all other errors
		}
	}
	for {
		select {
		case m := <-c.queue:
			put(m)
		case <-done:
			for len(c.queue) > 0 {
				put(<-c.queue)
			}
			return
		}
	}
}

// startTLS performs the TLS handshake, records the client's identity, and returns the TLS connection.
func (s *Server) startTLS(c *conn) (net.Conn, error) {
	secured := tls.Server(c.plain, s.Secure)
	if err := secured.SetDeadline(time.Now().Add(writeTimeout)); err != nil {
		return nil, err
	}
	if err := secured.Handshake(); err != nil {
		return nil, err
	}
	s.mu.Lock() // checkLimitsLocked reads c.peer from other goroutines
	defer s.mu.Unlock()
	c.peer.Secure = true
	c.peer.Name = certs.Name(secured.ConnectionState())
	return secured, nil
}
