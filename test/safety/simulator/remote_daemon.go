package simulator

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/orders"
	"gpcs/internal/remote/wire"
)

// remoteDaemon is the daemon of a remote node. It runs the operations that cluster nodes request over their
// connections. It models package remote/remoted.
type remoteDaemon struct {
	process
	orders          *orders.Core
	executor        *executor
	results         []ophistory.Result
	clients         []*remoteClient // in the order in which they connected
	reportsIdentity bool            // whether it reports its ophistory.RemoteProgress, unlike pacemaker-remoted
}

// remoteClient is the remote node's side of a connection from a cluster node.
type remoteClient struct {
	s                    *remoteDaemon
	conn                 *conn
	registered, provider bool
}

func newRemoteDaemon(h *host) *remoteDaemon {
	s := &remoteDaemon{process: process{h: h, began: h.w.now}, reportsIdentity: h.w.now/time.Microsecond%2 == 0}
	s.executor = &executor{process: &s.process, core: lrm.NewRemote(), aborted: map[int]bool{}, results: func(r ophistory.Result) {
		s.results = append(s.results, r)
		s.after(0, timer, s.orders.Flush)
	}}
	s.orders = orders.New(s, s.broadcast)
	return s
}

func (s *remoteDaemon) Do(op ophistory.Op) int { return s.executor.do(op) }

func (s *remoteDaemon) Cancel(rsc, operation string, intervalMS int64) bool {
	return s.executor.cancel(rsc, operation, intervalMS)
}

func (s *remoteDaemon) Take() []ophistory.Result {
	list := s.results
	s.results = nil
	return list
}

func (s *remoteDaemon) broadcast(m *cib.Element) {
	for _, c := range s.clients {
		if c.registered {
			c.send(m)
		}
	}
}

// accept adds an authenticated connection.
func (s *remoteDaemon) accept(c *remoteClient) {
	s.broadcast(wire.Notify(wire.NewClient))
	s.clients = append(s.clients, c)
}

// terminate kills the daemon. If closeConns is true, the host is still running and closes the daemon's connections.
// Otherwise, the cluster nodes are not notified.
func (s *remoteDaemon) terminate(closeConns bool) {
	s.h.remoted, s.dead = nil, true
	for _, c := range s.clients {
		if closeConns {
			c.conn.close(c)
		}
	}
}

func (c *remoteClient) program() *process { return &c.s.process }

func (c *remoteClient) send(m *cib.Element) { c.conn.send(c, frame{kind: frameRemote, wire: m}) }

func (c *remoteClient) handleFrame(_ *conn, f frame) {
	if f.kind == frameEnd {
		c.disconnect()
		return
	}
	switch m := f.wire; wire.Attr(m, wire.Op) {
	case wire.Register:
		c.registered, c.provider = true, true
		attrs := []string{"lrmd_clientid", "c", wire.Version, wire.Protocol, "uptime", strconv.Itoa(int((c.s.h.w.now - c.s.began) / time.Second))}
		if c.s.reportsIdentity {
			attrs = append(attrs, wire.RemoteProgress, ophistory.RemoteProgress{Daemon: fmt.Sprint(int64(c.s.began)), Call: c.s.orders.LastCall()}.String())
		}
		c.send(wire.Reply(m, 0, attrs...))
	case wire.Forward:
		c.send(wire.Reply(m, 0))
	case wire.Exec:
		if later := slices.Index(c.s.clients, c) + 1; slices.ContainsFunc(c.s.clients[later:], func(c *remoteClient) bool { return c.provider }) {
			c.send(wire.Reply(m, wire.Unsupported)) // as in package remoted
			return
		}
		c.s.orders.Handle(m, c.send)
	default:
		c.s.orders.Handle(m, c.send)
	}
}

func (c *remoteClient) disconnect() {
	c.conn.close(c)
	s := c.s
	s.clients = slices.DeleteFunc(s.clients, func(other *remoteClient) bool { return other == c })
	if !slices.ContainsFunc(s.clients, func(c *remoteClient) bool { return c.registered }) {
		s.orders.LastClientGone()
	}
}
