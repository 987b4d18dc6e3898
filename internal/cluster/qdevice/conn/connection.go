package conn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/base/sourceaddr"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/wire"
)

// Connection timeouts. A write or TLS handshake that takes longer than writeTimeout closes the connection. After
// hangUp, queued messages are still sent for up to drainTimeout.
const (
	writeTimeout = 10 * time.Second
	drainTimeout = 300 * time.Millisecond
)

// connection is one connection to the qnetd server.
type connection struct {
	number    int
	root      paths.Root
	ops       *queue.Queue[any] // *wire.Message, qdevice.Secure or qdevice.HangUp
	post      func(Event)
	cancel    context.CancelFunc
	abandoned atomic.Bool // set when the connection is abandoned; suppresses further events
	// address is the server's IP address and port, or nil until the connection is open.
	address atomic.Pointer[string]
	// secured passes the connection to use after the PreinitReply from the writer goroutine to the reader goroutine. A
	// TLS handshake may follow that reply, so the reader must not consume any bytes until the writer provides the
	// stream.
	secured chan net.Conn
}

// dial starts a new connection in the background.
func (c *Client) dial(e qdevice.Dial) {
	ctx, cancel := context.WithCancel(c.ctx)
	l := &connection{
		number:  e.Conn,
		root:    c.root,
		ops:     queue.New[any](),
		post:    c.post,
		cancel:  cancel,
		secured: make(chan net.Conn, 1),
	}
	c.current = l
	c.work.Go(func() {
		defer cancel()
		conn, err := connect(ctx, c.machine, e)
		if err == nil {
			l.address.Store(new(conn.RemoteAddr().String()))
		}
		l.postIfActive(func(core Core, now time.Duration) []qdevice.Effect { return core.Dialed(now, l.number, err) })
		if err != nil {
			return
		}
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		s := &socket{Conn: conn}
		c.work.Go(func() { l.read(ctx, s) })
		l.write(ctx, s)
		_ = conn.Close()
	})
}

// hangUp closes the current connection after its queued messages have been sent.
func (c *Client) hangUp() {
	if l := c.current; l != nil {
		l.abandoned.Store(true)
		l.ops.Put(qdevice.HangUp{})
		time.AfterFunc(drainTimeout, l.cancel)
		c.current = nil
	}
}

// connect opens the TCP connection to the qnetd server.
func connect(ctx context.Context, m machine.Network, e qdevice.Dial) (net.Conn, error) {
	network := "tcp"
	if e.IPVersion != 0 {
		network += strconv.Itoa(e.IPVersion)
	}
	conn, err := m.Dial(ctx, &net.Dialer{Timeout: e.Timeout, Control: sourceaddr.Bind}, network, e.Host)
	return conn, stableError(err)
}

// stableError removes the ports and addresses that vary between attempts from err, so that a recurring failure is
// reported only once.
func stableError(err error) error {
	var dns *net.DNSError
	if errors.As(err, &dns) {
		if dns.IsNotFound {
			return fmt.Errorf("host name %s not found", dns.Name)
		}
		return fmt.Errorf("DNS lookup of %s failed", dns.Name)
	}
	var operation *net.OpError
	if errors.As(err, &operation) {
		return operation.Err
	}
	return err
}

// read passes the server's messages to the core until the connection ends.
func (l *connection) read(ctx context.Context, s *socket) {
	var stream net.Conn = s
	for {
		m, err := wire.Read(stream)
		if err != nil {
			l.end(s.classifyError(err))
			return
		}
		l.postIfActive(func(core Core, now time.Duration) []qdevice.Effect { return core.Received(now, l.number, m) })
		if m.Type != wire.PreinitReply {
			continue
		}
		select {
		case stream = <-l.secured:
		case <-ctx.Done():
			return
		}
	}
}

// write executes the queued operations in order until the connection ends.
func (l *connection) write(ctx context.Context, conn net.Conn) {
	stream := conn
	for {
		ops := l.ops.Wait(ctx)
		if ops == nil {
			return
		}
		for _, op := range ops {
			switch o := op.(type) {
			case qdevice.HangUp:
				return
			case qdevice.Secure:
				secured, err := l.startTLS(ctx, conn)
				l.postIfActive(func(core Core, now time.Duration) []qdevice.Effect {
					return core.Secured(now, l.number, err)
				})
				if err != nil {
					return
				}
				stream = secured
			case *wire.Message:
				if o.Type == wire.Init {
					l.secured <- stream // Init is the first message after the TLS handshake, if there is one
				}
				if err := send(stream, o); err != nil {
					l.end(err)
					return
				}
			}
		}
	}
}

// send writes one message, and fails if that takes longer than writeTimeout.
func send(stream net.Conn, m *wire.Message) error {
	if err := stream.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := stream.Write(m.Bytes())
	return err
}

// startTLS performs the TLS handshake on conn.
func (l *connection) startTLS(ctx context.Context, conn net.Conn) (net.Conn, error) {
	config, err := loadTLSConfig(ctx, l.root)
	if err != nil {
		return nil, err
	}
	stream := tls.Client(conn, config)
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if err := stream.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("TLS: %w", stableError(err))
	}
	return stream, nil
}

// end reports the loss of the connection to the core and stops its goroutines.
func (l *connection) end(err error) {
	l.postIfActive(func(core Core, now time.Duration) []qdevice.Effect {
		return core.Lost(now, l.number, stableError(err))
	})
	l.abandoned.Store(true)
	l.cancel()
}

// postIfActive passes an event to the core, unless the connection has been abandoned.
func (l *connection) postIfActive(event Event) {
	if !l.abandoned.Load() {
		l.post(event)
	}
}
