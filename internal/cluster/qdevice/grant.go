package qdevice

import (
	"errors"
	"io"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qnetd/wire"
)

// grant tracks the server's decisions about the vote.
type grant struct {
	// held is true if the server has granted the vote to this node for heldRing. The vote is valid only until
	// voteExpiry. A NACK, the end of the lease, Leave and most connection failures clear held.
	held bool
	// heldRing is the ring of the last vote that this node acquired. It differs from Core.ring after a membership
	// change, and it is kept when held is cleared.
	heldRing wire.Ring
	// isExclusive is true if the server marked its last ACK for heldRing with wire.Exclusive. It has no meaning unless
	// held is true.
	isExclusive bool
	// verdict is the server's ACK or NACK for the current ring. A new ring or a lost connection makes it undecided.
	verdict wire.Vote
	// lastVerdictAt is when the last ACK or NACK arrived, for any ring.
	lastVerdictAt time.Duration

	// usableAt is when an ACK that has already arrived takes effect, or 0 if no ACK is waiting.
	usableAt time.Duration
	// renewBy is when the vote expires unless the server confirms it again, or 0 if no confirmation is needed. It is
	// used only with the lms algorithm of corosync-qnetd.
	renewBy time.Duration
	// othersReleasedAt is the time by which other nodes have released any vote that the server granted before it
	// restarted. See serverForgets.
	othersReleasedAt time.Duration
	// heldAtDisconnect is true if this node held the vote when a connection broke. It lets the node use the next ACK
	// for the same ring without waiting. A NACK clears it, and so does reconnecting after the lease has ended.
	heldAtDisconnect bool
	// releasedAt is when this node last published that it no longer has the vote.
	releasedAt time.Duration

	// replySeq is the sequence number of the VoteInfo that still needs a reply, or 0. The reply is due at replyAt.
	replySeq uint32
	replyAt  time.Duration
	// replyAwaitsLease is true if that reply must also wait for the end of the stored lease; see promise.go.
	replyAwaitsLease bool
}

// undecided is the value of grant.verdict until the server has sent an ACK or a NACK for the current ring.
const undecided wire.Vote = 0

// unsolicited is the time of the request for a vote that the server has sent of its own accord.
const unsolicited time.Duration = 0

// releaseTime returns the time that a node is allowed for stopping its resources after it loses the vote.
func (c *Core) releaseTime() time.Duration { return c.cfg.Token / 4 }

// stoppedBy returns the time by which this node has stopped its resources after it last released the vote.
func (c *Core) stoppedBy() time.Duration { return c.releasedAt + c.releaseTime() }

// holdsVoteForRing reports whether this node holds the vote for its current ring, and not only for an earlier one.
func (c *Core) holdsVoteForRing() bool { return c.held && c.heldRing == c.ring }

// allNodesPresent reports whether all configured nodes are members of the ring.
func (c *Core) allNodesPresent() bool { return len(c.members) >= len(c.cfg.Nodes) }

// serverForgets reports whether the server uses ffsplit and forgets the vote holders when it restarts, as
// corosync-qnetd does.
//
// After such a restart, other nodes may still hold the old vote. Nodes that depend on it keep it for a whole lease,
// while nodes that are quorate without it drop it at once. A node that has just connected therefore waits for one lease
// before it uses the vote. The wait is shorter if all nodes have since been in the same ring.
func (c *Core) serverForgets() bool { return !c.gpcsServer && !c.usesLMS() }

// handleVote processes a vote from the server. sentAt is when the corresponding request was sent, or unsolicited. For
// an earlier ring, a NACK takes effect but an ACK does not. The server may give the vote to other nodes after any NACK,
// whereas its ACK says nothing about the current members.
func (c *Core) handleVote(now, sentAt time.Duration, v wire.Vote, ring wire.Ring) {
	wasRefused := c.verdict == wire.NACK
	if v == wire.ACK || v == wire.NACK {
		c.lastVerdictAt = now
		if ring == c.ring {
			c.verdict = v
		}
	}
	switch {
	case v == wire.NACK:
		c.held = false
		c.heldAtDisconnect = false
		c.usableAt = 0
		c.publishVote(now) // sets releasedAt, which scheduleVoteReply needs
	case ring != c.ring, v == wire.NoChange:
	case v != wire.ACK:
		c.usableAt = 0 // the server is deciding again, so an ACK that has not taken effect yet is void
	case !c.contested():
		c.handleUncontestedACK(now, wasRefused)
	case sentAt > 0:
		c.handleContestedACK(now, sentAt)
	default:
		// A contested vote lasts from the request that it answers, and this one answers none.
		c.lastRequestAt = 0 // request a confirmation immediately
	}
}

// handleUncontestedACK acquires the vote as soon as no node outside the ring can still be using it. That is at once,
// unless serverForgets is true. wasRefused is true if the server's previous decision for this ring was a NACK.
func (c *Core) handleUncontestedACK(now time.Duration, wasRefused bool) {
	c.renewBy = 0
	if c.allNodesPresent() {
		// All nodes are now quorate without the device, so they use the short lease.
		shortLease := c.fastHeartbeat() * 3 / 2
		c.othersReleasedAt = min(c.othersReleasedAt, now+shortLease+c.releaseTime())
	}
	if wasRefused && c.serverForgets() {
		// The previous holder's connection may have broken. The holder notices the failure only when it sends its next
		// heartbeat, after a quarter of its lease.
		c.othersReleasedAt = max(c.othersReleasedAt, now+c.slowHeartbeat()*3/8+c.releaseTime())
	}
	continuesVote := (c.held || c.heldAtDisconnect) && c.heldRing == c.ring
	if now >= c.othersReleasedAt || c.allNodesPresent() || continuesVote {
		c.acquireVote()
	} else {
		c.usableAt = c.othersReleasedAt
	}
}

// acquireVote begins to use the vote for the current ring.
func (c *Core) acquireVote() {
	c.held = true
	c.heldRing = c.ring
	c.isExclusive = false
	c.usableAt = 0
}

// scheduleVoteReply schedules the reply to a VoteInfo. The server grants the vote to other nodes only after the reply,
// so the reply to a NACK is delayed until this node has had time to stop its resources.
func (c *Core) scheduleVoteReply(now time.Duration, v wire.Vote, seq uint32) {
	c.replySeq = seq
	c.replyAt = now
	c.replyAwaitsLease = v == wire.NACK && c.gpcsServer && c.makesPromises()
	if v == wire.NACK && c.releasedAt > 0 {
		c.replyAt = c.stoppedBy()
	}
	c.sendVoteReplyIfDue(now)
}

// sendVoteReplyIfDue sends the reply that scheduleVoteReply has scheduled, once its time has come.
func (c *Core) sendVoteReplyIfDue(now time.Duration) {
	// A restarted daemon cannot withdraw the lease that it has inherited, although it has never held the vote.
	awaitsLease := c.replyAwaitsLease && c.hasStoredLease(now)
	if c.replySeq > 0 && now >= c.replyAt && !awaitsLease {
		c.send(wire.New(wire.VoteInfoReply, c.replySeq))
		c.replySeq = 0
	}
}

// tickVote handles the vote's timers: a delayed reply, an ACK that takes effect, and the end of the vote.
func (c *Core) tickVote(now time.Duration) {
	if c.phase == established {
		c.sendVoteReplyIfDue(now)
	}
	isACKDue := c.usableAt > 0 && now >= c.usableAt
	if isACKDue && !c.contested() { // a contested vote needs another ACK after the wait
		c.acquireVote()
	}
	if c.hasVoteLapsed(now) {
		c.held = false
		c.renewBy = 0
	}
}

// hasVoteLapsed reports whether this node must give up the vote until the server grants it again.
func (c *Core) hasVoteLapsed(now time.Duration) bool {
	switch {
	case c.renewBy > 0 && now >= c.renewBy:
		return true
	case c.phase == established:
		return false // publishVote only suspends an expired vote, because a late reply can still extend the lease
	case now >= c.voteExpiry():
		return true
	}
	return c.serverForgets() && c.quorateWithoutDevice() // the other nodes rely on this; see serverForgets
}

// handleDisconnect updates the vote after an established connection was lost. The node normally keeps the vote until
// the lease ends. It drops the vote at once if serverForgets is true and the server did not shut down cleanly. Such a
// server may have lost only this connection, and may grant the vote to other nodes immediately.
func (c *Core) handleDisconnect(now time.Duration, cause error) {
	c.replySeq = 0
	c.usableAt = 0
	c.verdict = undecided
	if c.held {
		c.heldAtDisconnect = true
	}
	serverMayReassign := c.serverForgets() && !errors.Is(cause, io.EOF)
	if serverMayReassign || now >= c.voteExpiry() {
		c.held = false
	}
	if c.usesCorosyncLMS() && c.renewBy == 0 {
		c.renewBy = c.leaseEnd // a new connection extends the lease, but must not extend the vote without an ACK
	}
}

// voteExpiry returns when this node must release the vote unless the server responds again. The result includes a
// margin of one tick, because the expiry may be noticed that much later.
func (c *Core) voteExpiry() time.Duration {
	end := c.leaseEnd - c.releaseTime()
	switch {
	case c.contested() && c.heldRing == c.ring:
		end = c.renewBy // any other node that gets the vote waits until after this time; see handleContestedACK
	case c.renewBy > 0:
		end = min(end, c.renewBy)
	}
	return end - c.cfg.Tick
}

// publishVote emits a Vote effect if the state of the vote or its expiry time has changed.
func (c *Core) publishVote(now time.Duration) {
	c.checkVote(now)
	d := membership.Device{
		Decides: c.awaitsVote(now),
		Refused: c.verdict == wire.NACK && !c.usesLMS(), // lms decides for each node, not for the whole view
	}
	until := time.Duration(0)
	if c.held && now < c.voteExpiry() {
		until = c.voteExpiry()
		d.Votes = true
		d.Exclusive = c.isExclusive
		d.Confirmed = c.isProbing && !c.owesProbe()
		d.Ring = membership.Ballot{Counter: c.heldRing.Seq, Node: c.heldRing.Node}
	}
	if c.published.Votes && !d.Votes {
		c.releasedAt = now
	}
	if d == c.published && until == c.publishedExpiry {
		return
	}
	c.published = d
	c.publishedExpiry = until
	if d.Votes {
		d.For = until - now + c.cfg.Tick // voteExpiry leaves one tick of margin
	}
	c.emit(Vote{d})
}

// awaitsVote reports whether the membership should wait for the device's vote in this view. That requires that the
// server has not refused the vote, and has either granted it or may still do so within sync_timeout.
func (c *Core) awaitsVote(now time.Duration) bool {
	switch {
	case c.left, c.verdict == wire.NACK, c.cfg.Algorithm == wire.Test:
		return false
	case c.verdict == wire.ACK:
		return true
	}
	mayReachServer := c.phase == established || c.firstAttempt || c.held
	return mayReachServer && now < c.ringChangedAt+c.cfg.Sync
}
