package qdevice

import (
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// A node of a pair promises the server that its stored membership lease ends with the vote; see wire.LeasePromise. The
// server can then mark the peer's vote as exclusive, and the peer need not wait for that lease.
//
// The promise is about the lease file, because the watchdog is fed by that file, also after this daemon was killed.
// test/safety/models/vote.pml checks the rules.

// makesPromises reports whether the server could use a promise from this node.
func (c *Core) makesPromises() bool { return c.cfg.Algorithm == wire.FFSplit && len(c.cfg.Nodes) == 2 }

// hasStoredLease reports whether the lease file shows a remaining lease.
func (c *Core) hasStoredLease(now time.Duration) bool { return c.storedLeaseEnd() > now }

// canPromise reports whether the stored lease ends within a silence timeout that is announced now. The lease may come
// from a longer timeout of an earlier daemon or an earlier run of the server. It can also be renewed for one tolerance
// until the heartbeat thread learns of the new timeout.
func (c *Core) canPromise(now, silence time.Duration) bool {
	return c.makesPromises() && silence >= c.cfg.Tolerance && c.storedLeaseEnd() <= now+silence
}

// addPromise adds the promise to a SetOption that announces a silence timeout, if this node can keep it. leaseEnd must
// already be within that timeout. The vote is published first, so that no longer lease is stored after m was sent.
func (c *Core) addPromise(now time.Duration, m *wire.Message, silence time.Duration) {
	c.publishVote(now)
	c.hasPromised = c.canPromise(now, silence)
	m.Flag(wire.LeasePromise, c.hasPromised)
}
