package qdevice

import (
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// gracePeriod returns how long a contested vote stays valid after a membership change.
//
// The lms algorithm of corosync-qnetd decides for each node separately when that node sends a request, and does not
// inform the other nodes. While some nodes are missing, the remaining nodes therefore keep asking for the vote. Unless
// it is confirmed, a holder releases the vote one grace period after it loses members, or otherwise after one lease. A
// node that receives the vote waits for the same period before using it. The grace period is at least as long as the
// silence timeout of any of these nodes.
func (c *Core) gracePeriod() time.Duration { return max(c.slowHeartbeat()/4, c.fastHeartbeat()*3/2) }

// longLease returns the silence timeout that corosync-qnetd applies if the client uses the slow heartbeat interval.
func (c *Core) longLease() time.Duration { return c.slowHeartbeat() * 3 / 2 }

func (c *Core) lms() bool { return c.cfg.Algorithm != wire.FFSplit }

// contested reports whether the server could grant the vote to nodes outside this ring without revoking it from this
// node. That cannot happen with a gpcs server, which revokes the vote from its holders first, as with ffsplit.
func (c *Core) contested() bool { return c.lms() && !c.gpcsServer && !c.allNodesPresent() }

// handleContestedACK handles an ACK for a contested vote. sentAt is when the corresponding request was sent.
func (c *Core) handleContestedACK(now, sentAt time.Duration) {
	switch {
	case c.held && c.heldRing == c.ring, c.usableAt > 0:
	case c.held: // some of the nodes that shared the vote are now missing
		c.usableAt = now + c.gracePeriod() + c.releaseTime()
	default:
		c.usableAt = now + c.longLease() + c.releaseTime()
	}
	if now >= c.usableAt {
		c.held, c.heldRing = true, c.ring
	}
	c.renewBy = sentAt + c.longLease()
}

// reportRing schedules the lists for a new ring, or postpones them if a split has healed.
//
// The lms algorithm of corosync-qnetd compares a new ring with the rings that the clients reported before, so it answers
// the first report of the reunited ring with a NACK. The holder of the vote would lose its membership lease, because the
// other members have not renewed that yet. The delay gives them the time. It is as safe as slow heuristics: renewBy
// still ends the vote.
func (c *Core) reportRing(now time.Duration) {
	if c.phase == established && c.held && c.renewBy > 0 && c.allNodesPresent() {
		c.configPending = c.listsPending && c.configPending
		c.listsPending, c.postponedUntil = true, now+c.releaseTime()
		return
	}
	c.scheduleLists(now, false)
}
