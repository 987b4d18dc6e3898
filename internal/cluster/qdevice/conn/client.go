package conn

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/wire"
)

// Core receives the results of effects. *qdevice.Core implements it.
type Core interface {
	Dialed(now time.Duration, conn int, err error) []qdevice.Effect
	Secured(now time.Duration, conn int, err error) []qdevice.Effect
	Received(now time.Duration, conn int, m *wire.Message) []qdevice.Effect
	Lost(now time.Duration, conn int, err error) []qdevice.Effect
	Checked(now time.Duration, number int, pass bool) []qdevice.Effect
}

// Event passes one result to the core. The goroutine that drives the core must call it.
type Event func(core Core, now time.Duration) []qdevice.Effect

// Client executes the effects of a core. Its methods must be called from a single goroutine.
type Client struct {
	Commands Commands // changes take effect at the next heuristics run

	machine machine.Machine
	root    paths.Root // locates the certificates
	log     *slog.Logger
	post    func(Event)
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup

	current     *connection        // the current connection, or nil
	cancelCheck context.CancelFunc // cancels the latest heuristics run; nil before the first run
}

// New returns a client that runs until ctx is done. The client calls post from arbitrary goroutines, and post must not
// block.
func New(ctx context.Context, m machine.Machine, root paths.Root, log *slog.Logger, post func(Event)) *Client {
	c := &Client{machine: m, root: root, log: log, post: post}
	c.ctx, c.cancel = context.WithCancel(ctx)
	return c
}

// Close closes the connection, cancels the heuristics, and waits for all goroutines to exit.
func (c *Client) Close() {
	c.cancel()
	c.work.Wait()
}

// ServerAddress returns the IP address and port of the current connection's server, or "" if no connection is open.
func (c *Client) ServerAddress() string {
	if c.current == nil || c.current.address.Load() == nil {
		return ""
	}
	return *c.current.address.Load()
}

// Do executes an effect. It ignores qdevice.Vote and qdevice.Warning, which the caller handles.
func (c *Client) Do(e qdevice.Effect) {
	switch e := e.(type) {
	case qdevice.Dial:
		c.hangUp()
		c.dial(e)
	case qdevice.Secure:
		c.enqueue(e.Conn, e)
	case qdevice.Send:
		c.enqueue(e.Conn, e.Message)
	case qdevice.HangUp:
		if c.current != nil && c.current.number == e.Conn {
			c.hangUp()
		}
	case qdevice.Check:
		c.check(e)
	}
}

// enqueue queues an operation for connection conn, unless that connection has been closed.
func (c *Client) enqueue(conn int, op any) {
	if c.current != nil && c.current.number == conn {
		c.current.ops.Put(op)
	}
}
