package router

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/sourceaddr"
	"gpcs/internal/cib"
	"gpcs/internal/remote/connection"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/wire"
)

const (
	// backlog is the maximum number of messages queued for a remote node, and writeTimeout limits the write of one
	// message. A connection that exceeds either is closed.
	backlog      = 4096
	writeTimeout = 30 * time.Second
	// deadPeerTimeout is how long a host may be unresponsive at the TCP level before its connection is lost. The
	// recurring monitor, which runs every minute by default, would detect the loss much later.
	deadPeerTimeout = 6 * time.Second
	// drainTimeout limits the writing of the remaining messages after the core has closed a connection.
	drainTimeout = time.Second
)

// conn is a connection that is open or being opened.
type conn struct {
	id     int
	node   string
	ctx    context.Context // canceling it closes the socket
	cancel context.CancelFunc

	// Router.mu guards the fields below.

	net net.Conn // nil until the TLS handshake has completed
	// out holds the messages that have not been written yet.
	out []*cib.Element
	// writing is true while a write goroutine exists. There is at most one. send sets the flag, and the goroutine
	// clears it when out is empty.
	writing bool
	// closing is set by closeAfterWrite. The write goroutine then closes the connection when out is empty.
	closing bool
	number  uint64 // frame number of the last message written
}

// open dials the remote node, passes the result to the core, and starts reading.
func (r *Router) open(c *conn, d connection.Dial) {
	secured, err := r.dial(c.ctx, d)
	if err != nil {
		r.log.Debug("cannot connect to a remote node", "node", c.node, "address", d.Address, "port", d.Port, "err", err)
		c.cancel()
		r.step(func(core *connection.Core, now time.Time) []connection.Effect {
			delete(r.conns, c.id)
			return core.Dialed(now, c.id, err)
		})
		return
	}
	r.log.Info("connected to a remote node", "node", c.node, "address", secured.RemoteAddr())
	context.AfterFunc(c.ctx, func() { _ = secured.Close() })
	r.step(func(core *connection.Core, now time.Time) []connection.Effect {
		c.net = secured
		return core.Dialed(now, c.id, nil)
	})
	// The handshake has grown this goroutine's stack, so read in a new goroutine to save memory.
	r.work.Go(func() { r.read(c) })
}

// read passes received messages to the core until the connection ends. An idle connection needs only this goroutine,
// and no timer.
func (r *Router) read(c *conn) {
	for {
		m, err := wire.Read(c.net)
		if err != nil {
			r.lost(c, err)
			return
		}
		r.step(func(core *connection.Core, now time.Time) []connection.Effect { return core.Received(now, c.id, m) })
	}
}

func (r *Router) lost(c *conn, err error) {
	if c.ctx.Err() == nil {
		r.log.Warn("lost the connection to a remote node", "node", c.node, "err", err)
	}
	c.cancel()
	r.step(func(core *connection.Core, now time.Time) []connection.Effect {
		delete(r.conns, c.id)
		return core.Lost(now, c.id, classifyError(err))
	})
}

// dial opens a TCP connection and performs the TLS handshake.
func (r *Router) dial(ctx context.Context, d connection.Dial) (net.Conn, error) {
	ctx, cancel := context.WithDeadline(ctx, d.Until)
	defer cancel()
	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: deadPeerTimeout / 3, Interval: deadPeerTimeout / 6}}
	dialer.Control = func(network, address string, c syscall.RawConn) error {
		return errors.Join(sourceaddr.Bind(network, address, c), setUserTimeout(network, address, c))
	}
	plain, err := machine.Or(r.opts.Machine).Dial(ctx, &dialer, "tcp", net.JoinHostPort(d.Address, strconv.Itoa(d.Port)))
	if err != nil {
		return nil, classifyError(err)
	}
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })()
	secured, err := r.opts.Secure(plain)
	switch {
	case ctx.Err() != nil: // the deadline or a cancellation closed the socket
		return nil, connection.ErrNoResponse
	case err != nil:
		return nil, classifyError(err)
	}
	return secured, nil
}

// setUserTimeout makes the kernel close the connection if data or keepalive probes stay unacknowledged for
// deadPeerTimeout.
func setUserTimeout(_, _ string, c syscall.RawConn) (err error) {
	if failed := c.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(deadPeerTimeout.Milliseconds()))
	}); failed != nil {
		return failed
	}
	return err
}

// classifyError maps a network or TLS error to an error of package connection, if one applies.
func classifyError(err error) error {
	var dnsErr *net.DNSError
	var netErr net.Error
	switch {
	case errors.Is(err, psktls.ErrNoKey):
		return connection.ErrNoKey
	case errors.Is(err, psktls.ErrKey):
		return connection.ErrKey
	case errors.Is(err, psktls.ErrCertificate):
		return fmt.Errorf("%w (%w)", connection.ErrCertificate, err)
	case errors.As(err, &dnsErr):
		return connection.ErrName
	case errors.Is(err, syscall.ECONNREFUSED):
		return connection.ErrClosed
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return connection.ErrNoRoute
	case errors.As(err, &netErr) && netErr.Timeout(), errors.Is(err, context.DeadlineExceeded):
		return connection.ErrNoResponse
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
		return connection.ErrHungUp
	}
	return err
}

// send queues a message without blocking. The caller must hold r.mu.
func (r *Router) send(c *conn, m *cib.Element) {
	if len(c.out) >= backlog {
		r.log.Warn("send queue for a remote node is full; closing the connection", "node", c.node)
		c.cancel()
		return
	}
	c.out = append(c.out, m)
	if !c.writing {
		c.writing = true
		r.work.Go(func() { r.write(c) })
	}
}

// closeAfterWrite closes the connection once the queued messages are written. The caller must hold Router.mu.
func (c *conn) closeAfterWrite() {
	c.closing = true
	if c.writing {
		_ = c.net.SetWriteDeadline(time.Now().Add(drainTimeout))
	} else {
		c.cancel()
	}
}

// write writes the queued messages until the queue is empty.
func (r *Router) write(c *conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(c.out) > 0 {
		m := c.out[0]
		c.out = c.out[1:]
		if !c.closing {
			_ = c.net.SetWriteDeadline(time.Now().Add(writeTimeout))
		}
		c.number++
		r.mu.Unlock()
		err := wire.Write(c.net, c.number, m)
		r.mu.Lock()
		if err != nil {
			r.log.Warn("cannot write to a remote node", "node", c.node, "err", err)
		}
		if err != nil && !errors.Is(err, wire.ErrTooLarge) { // an oversized message is skipped without writing anything
			c.cancel() // also stops the reader
			c.out = nil
		}
	}
	c.writing, c.out = false, nil
	if c.closing {
		c.cancel()
		return
	}
	_ = c.net.SetWriteDeadline(time.Time{}) // an idle connection needs no timer
}
