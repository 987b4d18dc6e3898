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

// usesLMS reports whether the algorithm is lms or 2nodelms. It is also true for the test algorithm, with which the
// client never connects.
func (c *Core) usesLMS() bool { return c.cfg.Algorithm != wire.FFSplit }

// usesCorosyncLMS reports whether corosync-qnetd runs that algorithm, or no server has identified itself yet.
func (c *Core) usesCorosyncLMS() bool { return c.usesLMS() && !c.gpcsServer }

// contested reports whether the server could grant the vote to nodes outside this ring without revoking it from this
// node. That cannot happen with a gpcs server, which revokes the vote from its holders first, as with ffsplit.
func (c *Core) contested() bool { return c.usesCorosyncLMS() && !c.allNodesPresent() }

// handleContestedACK handles an ACK for a contested vote. sentAt is when the corresponding request was sent.
//
// The first ACK starts a wait in which any other holder's vote ends. The node acquires the vote with the first ACK
// after that wait. Each ACK is valid for one long lease from its request.
func (c *Core) handleContestedACK(now, sentAt time.Duration) {
	switch {
	case c.holdsVoteForRing(): // the ACK only renews the vote
	case c.usableAt > 0: // the wait has already begun
	case c.held: // some of the nodes that shared the vote are now missing
		c.usableAt = now + c.gracePeriod() + c.releaseTime()
	default:
		c.usableAt = now + c.longLease() + c.releaseTime()
	}
	if now >= c.usableAt {
		c.held = true
		c.heldRing = c.ring
		c.isExclusive = false
	}
	c.renewBy = sentAt + c.longLease()
}

// reportRing schedules the lists for a new ring, or postpones them if a split has healed.
//
// The lms algorithm of corosync-qnetd compares a new ring with the rings that the clients reported before, so it
// answers the first report of the reunited ring with a NACK. The holder of the vote would lose its membership lease,
// because the other members have not renewed that yet. The delay gives them the time. It is as safe as slow heuristics:
// renewBy still ends the vote.
func (c *Core) reportRing(now time.Duration) {
	heldContestedVote := c.held && c.renewBy > 0
	if c.phase == established && heldContestedVote && c.allNodesPresent() {
		c.listsPending = true
		c.postponedUntil = now + c.releaseTime()
		return
	}
	c.scheduleLists(now)
}
