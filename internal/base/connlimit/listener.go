package connlimit

import (
	"log/slog"
	"net"
	"runtime"
	"slices"
	"sync"
	"time"
)

// warnInterval is the minimum time between two log messages about evictions.
const warnInterval = time.Minute

// Listener is a net.Listener that enforces Limits on the connections that it accepts.
type Listener struct {
	net.Listener
	log *slog.Logger

	mu              sync.Mutex // guards the pools, and the pool and key fields of all connections
	others, root    waitingPools
	user, superuser pool
	evictions       int // number of evictions since the last warning
	lastWarning     time.Time
}

// waitingPools holds unauthenticated connections.
type waitingPools struct{ fresh, answered *pool }

// pool is a set of connections under one quota.
type pool struct {
	Quota
	conns []*conn // oldest first
}

// withKey returns the connections of one source or user, oldest first.
func (p *pool) withKey(key string) []*conn {
	var list []*conn
	for _, c := range p.conns {
		if c.key == key {
			list = append(list, c)
		}
	}
	return list
}

// busiestKey returns the source that has the most connections. In a tie, it returns the source with the oldest
// connection.
func (p *pool) busiestKey() (key string) {
	counts := map[string]int{}
	for _, c := range p.conns {
		counts[c.key]++
	}
	for _, c := range p.conns {
		if counts[c.key] > counts[key] {
			key = c.key
		}
	}
	return key
}

// victim returns the connection to evict before adding one with this key, or nil if the pool has spare capacity.
func (p *pool) victim(key string) *conn {
	candidates := p.withKey(key)
	if len(candidates) < p.PerSource {
		if len(p.conns) < p.Total {
			return nil
		}
		candidates = p.withKey(p.busiestKey())
	}
	// A connection with unread input is waiting for the server, so it is not idle.
	oldestIdle := slices.IndexFunc(candidates, func(c *conn) bool { return !hasUnreadInput(c.Conn) })
	return candidates[max(0, oldestIdle)]
}

// New wraps a listener. The limits are scaled down if the process may open few files.
func New(inner net.Listener, limits Limits, log *slog.Logger) *Listener {
	limits = limits.within(descriptorLimit())
	others, root := waitingPools{&pool{Quota: limits.Unauthenticated}, &pool{Quota: limits.Unauthenticated}}, &pool{Quota: limits.Root}
	return &Listener{Listener: inner, log: log, others: others, root: waitingPools{root, root},
		user: pool{Quota: limits.User}, superuser: pool{Quota: limits.Superuser}}
}

// Accept returns the next connection. If a quota is exhausted, it closes an older unauthenticated connection.
func (l *Listener) Accept() (net.Conn, error) {
	// Yield, so that the server can start reading the previous connection. Otherwise, with a long backlog, new
	// connections would evict earlier ones before they are read.
	runtime.Gosched()
	inner, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: inner, listener: l, waiting: &l.others, source: sourceOf(inner)}
	if c.source == rootSource && l.root.fresh.Total > 0 {
		c.waiting = &l.root
	}
	l.demote(c, c.waiting.fresh, nil)
	return c, nil
}

// demote moves c to a pool of unauthenticated connections, and evicts another connection if that pool is full. It does
// nothing unless c is currently in one of the pools listed in from.
func (l *Listener) demote(c *conn, to *pool, from ...*pool) {
	l.mu.Lock()
	if c.pool == to || !slices.Contains(from, c.pool) {
		l.mu.Unlock()
		return
	}
	victim, evictions := to.victim(c.source), 0
	c.moveLocked(to, c.source)
	if victim != nil {
		victim.moveLocked(nil, "")
		victim.evicted.Store(true)
		if l.evictions++; time.Since(l.lastWarning) >= warnInterval {
			evictions, l.evictions, l.lastWarning = l.evictions, 0, time.Now()
		}
	}
	l.mu.Unlock()
	if victim != nil {
		_ = victim.Conn.Close() // the goroutine that serves the connection gets an error and cleans up
	}
	if evictions > 0 {
		l.log.Warn("too many unauthenticated connections; closing the oldest",
			"listener", l.Addr().String(), "source", victim.source, "closed", evictions)
	}
}
