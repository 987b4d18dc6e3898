package connlimit

import (
	"errors"
	"net"
	"slices"
	"sync/atomic"
)

// conn is a connection that a Listener has accepted.
type conn struct {
	net.Conn
	listener *Listener
	waiting  *waitingPools // the pools that hold the connection while it is unauthenticated
	source   string
	answered atomic.Bool
	evicted  atomic.Bool

	// pool becomes nil when the connection is closed, evicted or protected, and then stays nil.
	pool *pool
	key  string // quota key: the user name between Hold and Release, otherwise the source
}

// moveLocked makes c the newest connection of a pool, or removes it from all pools if to is nil.
func (c *conn) moveLocked(to *pool, key string) {
	if c.pool != nil {
		c.pool.conns = slices.DeleteFunc(c.pool.conns, func(other *conn) bool { return other == c })
	}
	if c.pool, c.key = to, key; to != nil {
		to.conns = append(to.conns, c)
	}
}

func (c *conn) leavePools() {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.moveLocked(nil, "")
}

// Write sends data. The first call moves a new connection to the pool of answered connections.
func (c *conn) Write(p []byte) (int, error) {
	if !c.answered.Swap(true) {
		c.listener.demote(c, c.waiting.answered, c.waiting.fresh)
	}
	return c.Conn.Write(p)
}

// Close closes the connection and releases its share of the quota.
func (c *conn) Close() error {
	c.leavePools()
	return c.Conn.Close()
}

// CloseWrite shuts down the sending side. net/http uses it to deliver an error response before it closes.
func (c *conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// NetConn returns the underlying connection, as tls.Conn does.
func (c *conn) NetConn() net.Conn { return c.Conn }

// find returns the conn under any layers of TLS, or nil if the connection did not come from a Listener.
func find(c net.Conn) *conn {
	for {
		switch layer := c.(type) {
		case *conn:
			return layer
		case interface{ NetConn() net.Conn }:
			c = layer.NetConn()
		default:
			return nil
		}
	}
}

// Socket returns the connection that the wrapped listener accepted, or c if c did not come from a Listener.
func Socket(c net.Conn) net.Conn {
	if limited := find(c); limited != nil {
		return limited.Conn
	}
	return c
}

// Protect exempts a connection from all quotas for the rest of its life.
func Protect(c net.Conn) {
	if limited := find(c); limited != nil {
		limited.leavePools()
	}
}

// Hold shields a connection from eviction until Release is called, and counts it against the quota of a user.
// If that quota is exhausted, the connection still counts as unauthenticated.
func Hold(c net.Conn, user string, superuser bool) {
	limited := find(c)
	if limited == nil {
		return
	}
	l := limited.listener
	to := &l.user
	if superuser {
		to = &l.superuser
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if limited.pool != nil && len(to.conns) < to.Total && len(to.withKey(user)) < to.PerSource {
		limited.moveLocked(to, user)
	}
}

// Release ends the effect of Hold.
func Release(c net.Conn) {
	if limited := find(c); limited != nil {
		l := limited.listener
		l.demote(limited, limited.waiting.answered, &l.user, &l.superuser)
	}
}

// Evicted reports whether the listener closed a connection in order to admit another one.
func Evicted(c net.Conn) bool {
	limited := find(c)
	return limited != nil && limited.evicted.Load()
}
