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
	held     bool
	heldRing wire.Ring
	// verdict is the server's ACK or NACK for the current ring. It is reset to 0 by a new ring or a lost connection.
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
}

// releaseTime returns the time that a node is allowed for stopping its resources after it loses the vote.
func (c *Core) releaseTime() time.Duration { return c.cfg.Token / 4 }

// allNodesPresent reports whether all configured nodes are members of the ring.
func (c *Core) allNodesPresent() bool { return len(c.members) >= len(c.cfg.Nodes) }

// serverForgets reports whether the server uses ffsplit and forgets the vote holders when it restarts, as
// corosync-qnetd does.
//
// After such a restart, other nodes may still hold the old vote. Nodes that depend on it keep it for a whole lease,
// while nodes that are quorate without it drop it at once. A node that has just connected therefore waits for one lease
// before it uses the vote. The wait is shorter if all nodes have since been in the same ring.
func (c *Core) serverForgets() bool { return !c.gpcsServer && !c.lms() }

// handleVote processes a vote from the server. sentAt is when the corresponding request was sent, or 0 if the vote is
// unsolicited. For an earlier ring, a NACK takes effect but an ACK does not.
func (c *Core) handleVote(now, sentAt time.Duration, v wire.Vote, ring wire.Ring) {
	refused := c.verdict == wire.NACK
	if v == wire.ACK || v == wire.NACK {
		c.lastVerdictAt = now
		if ring == c.ring {
			c.verdict = v
		}
	}
	switch {
	case v == wire.NACK:
		c.held, c.heldAtDisconnect, c.usableAt = false, false, 0
		c.publishVote(now)
	case ring != c.ring:
	case v == wire.ACK && !c.contested():
		if c.renewBy = 0; c.allNodesPresent() {
			c.othersReleasedAt = min(c.othersReleasedAt, now+c.fastHeartbeat()*3/2+c.releaseTime())
		}
		// The previous holder's connection may have broken. The holder notices the failure only when it sends its next
		// heartbeat.
		if refused && c.serverForgets() {
			c.othersReleasedAt = max(c.othersReleasedAt, now+c.slowHeartbeat()*3/8+c.releaseTime())
		}
		if c.usableAt = c.othersReleasedAt; now >= c.othersReleasedAt || c.allNodesPresent() || (c.held || c.heldAtDisconnect) && c.heldRing == c.ring {
			c.acquireVote()
		}
	case v == wire.ACK && sentAt > 0:
		c.handleContestedACK(now, sentAt)
	case v == wire.ACK:
		c.lastRequestAt = 0 // request a confirmation immediately
	case v != wire.NoChange:
		c.usableAt = 0
	}
}

func (c *Core) acquireVote() { c.held, c.heldRing, c.usableAt = true, c.ring, 0 }

// scheduleVoteReply schedules the reply to a VoteInfo. The server grants the vote to other nodes only after the reply,
// so the reply to a NACK is delayed until this node has had time to stop its resources.
func (c *Core) scheduleVoteReply(now time.Duration, v wire.Vote, seq uint32) {
	c.replySeq, c.replyAt = seq, now
	if v == wire.NACK && c.releasedAt > 0 {
		c.replyAt = c.releasedAt + c.releaseTime()
	}
	c.sendVoteReplyIfDue(now)
}

func (c *Core) sendVoteReplyIfDue(now time.Duration) {
	if c.replySeq > 0 && now >= c.replyAt {
		c.send(wire.New(wire.VoteInfoReply, c.replySeq))
		c.replySeq = 0
	}
}

func (c *Core) tickVote(now time.Duration) {
	if c.phase == established {
		c.sendVoteReplyIfDue(now)
	}
	if c.usableAt > 0 && now >= c.usableAt && !c.contested() {
		c.acquireVote()
	}
	if c.renewBy > 0 && now >= c.renewBy || c.phase != established && (now >= c.voteExpiry() || c.serverForgets() && c.quorateWithoutDevice()) {
		c.held, c.renewBy = false, 0
	}
}

// handleDisconnect updates the vote after an established connection was lost. The node normally keeps the vote until
// the lease ends. It drops the vote at once if serverForgets is true and the server did not shut down cleanly. Such a
// server may have lost only this connection, and may grant the vote to other nodes immediately.
func (c *Core) handleDisconnect(now time.Duration, cause error) {
	c.replySeq, c.usableAt, c.verdict = 0, 0, 0
	c.heldAtDisconnect = c.heldAtDisconnect || c.held
	if c.serverForgets() && !errors.Is(cause, io.EOF) || now >= c.voteExpiry() {
		c.held = false
	}
	if c.lms() && !c.gpcsServer && c.renewBy == 0 {
		c.renewBy = c.leaseEnd
	}
}

// voteExpiry returns when this node must release the vote unless the server responds again. The result includes a
// margin of one tick, because the expiry may be noticed that much later.
func (c *Core) voteExpiry() time.Duration {
	end := c.leaseEnd - c.releaseTime()
	switch {
	case c.contested() && c.heldRing == c.ring:
		end = c.renewBy
	case c.renewBy > 0:
		end = min(end, c.renewBy)
	}
	return end - c.cfg.Tick
}

// publishVote emits a Vote effect if the state of the vote or its expiry time has changed.
func (c *Core) publishVote(now time.Duration) {
	d := membership.Device{Decides: c.awaitsVote(now), Refused: c.verdict == wire.NACK && !c.lms()}
	until := time.Duration(0)
	if c.held && now < c.voteExpiry() {
		until = c.voteExpiry()
		d.Votes, d.Ring = true, membership.Ballot{Counter: c.heldRing.Seq, Node: c.heldRing.Node}
	}
	if c.published.Votes && !d.Votes {
		c.releasedAt = now
	}
	if d == c.published && until == c.publishedExpiry {
		return
	}
	c.published, c.publishedExpiry = d, until
	if d.Votes {
		d.For = until - now + c.cfg.Tick // voteExpiry leaves one tick of margin
	}
	c.emit(Vote{d})
}

// awaitsVote reports whether the membership should wait for the device's vote in this view. That requires that the
// server has not refused the vote, and has either granted it or may still do so within sync_timeout.
func (c *Core) awaitsVote(now time.Duration) bool {
	switch {
	case c.left || c.verdict == wire.NACK || c.cfg.Algorithm == wire.Test:
		return false
	case c.verdict == wire.ACK:
		return true
	}
	return (c.phase == established || c.firstAttempt || c.held) && now < c.ringChangedAt+c.cfg.Sync
}
