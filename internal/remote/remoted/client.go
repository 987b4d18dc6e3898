package remoted

import (
	"crypto/rand"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/remote/wire"
)

const (
	// backlog is the maximum number of messages queued for a client, and writeTimeout limits the write of one message.
	// A client that exceeds either is disconnected.
	backlog      = 4096
	writeTimeout = 30 * time.Second
)

// client is an authenticated connection. Host.mu guards its boolean fields.
type client struct {
	conn net.Conn
	id   string
	// out queues messages for the write goroutine. removeClient closes it.
	out chan *cib.Element
	// registered is set by a successful registration. Only registered clients receive notifications.
	registered bool
	// provider is true if the client registered as an IPC provider, that is, as a cluster node. The newest provider
	// serves proxied requests and shutdown requests.
	provider bool
	// refused is set if this host cannot meet the client's stonith-watchdog-timeout. Its further messages are ignored.
	refused bool
	// removed is set when out is closed. Later messages are discarded.
	removed bool
	// broken receives the first write error.
	broken chan error
}

func newClient(conn net.Conn) *client {
	return &client{conn: conn, id: rand.Text(), out: make(chan *cib.Element, backlog), broken: make(chan error, 1)}
}

// send queues a message without blocking, and disconnects the client if the queue is full. The caller must hold
// Host.mu.
func (c *client) send(m *cib.Element) {
	if c.removed {
		return
	}
	select {
	case c.out <- m:
	default:
		_ = c.conn.SetDeadline(time.Now()) // ends reading and writing
	}
}

// write writes the queued messages until c.out is closed. After an error, it discards them.
func (c *client) write() {
	number, broken := uint64(0), false
	for m := range c.out {
		if broken {
			continue
		}
		number++
		_ = c.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
		if err := wire.Write(c.conn, number, m); err != nil {
			broken = true
			c.broken <- err
			_ = c.conn.SetDeadline(time.Now())
		}
	}
}

// broadcast sends a message to all registered clients. The caller must hold h.mu.
func (h *Host) broadcast(m *cib.Element) {
	for _, c := range h.clients {
		if c.registered {
			c.send(m)
		}
	}
}

// cluster returns the newest client that is an IPC provider, or nil. The caller must hold h.mu.
func (h *Host) cluster() *client {
	for _, c := range slices.Backward(h.clients) {
		if c.provider {
			return c
		}
	}
	return nil
}

// removeClient removes a disconnected client and closes its sessions.
func (h *Host) removeClient(c *client) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clients = slices.DeleteFunc(h.clients, func(other *client) bool { return other == c })
	for _, s := range h.sessions {
		if s.to == c {
			h.removeSession(s)
		}
	}
	c.removed = true
	close(c.out)
	if !h.hasRegisteredClient() {
		if c.registered {
			h.exec.SnapshotMonitors()
		}
		h.orders.LastClientGone()
	}
	h.signalChange()
}

// disconnectReason describes why the connection ended. An earlier write error takes precedence over the read error err.
func (c *client) disconnectReason(err error) string {
	select {
	case err = <-c.broken:
	default:
	}
	if errors.Is(err, io.EOF) {
		return "connection closed by the cluster"
	}
	return err.Error()
}

// hasRegisteredClient reports whether a cluster node is connected. The caller must hold h.mu.
func (h *Host) hasRegisteredClient() bool {
	return slices.ContainsFunc(h.clients, func(c *client) bool { return c.registered })
}
