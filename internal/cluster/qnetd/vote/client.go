package vote

import (
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// Client is a cluster node and the state that it last reported.
type Client struct {
	Peer
	Cluster    string // cluster name
	ID         uint32
	Heartbeat  time.Duration
	Silence    time.Duration // time without messages after which the client releases the vote; 0 if not announced
	MaxSilence time.Duration // longest silence timeout that any client of this cluster announces
	// KeepActive requests that the partition that last held the vote win a tie.
	KeepActive bool

	// Config holds the configured nodes, sorted by ID. It is nil until the client has sent that list.
	Config        []uint32
	ConfigVersion uint64 // 0 if not reported
	// Ring and Members come from the client's last membership list, and are zero before the first. Members is sorted,
	// and contains the client.
	Ring    wire.Ring
	Members []uint32
	// Heuristics is the latest heuristics result: Regular if there is one, and otherwise AtMembership.
	Heuristics, AtMembership, Regular wire.Heuristics

	LastVote     wire.Vote // the last vote of any kind sent to the client
	LastDecision wire.Vote // the last ACK or NACK sent to the client; 0 if none

	conn Conn
	// cluster is nil until Init succeeds, and again after the client has been replaced or evicted.
	cluster        *Cluster
	connectedAt    time.Duration // when Init succeeded on this connection
	lastReceivedAt time.Duration // when the last message arrived
	disconnected   bool          // the connection has ended, but the client has not been removed yet
	// earlierDeadline is when the connection that this one has replaced would have been considered lost, or 0. resume
	// sets it, and a SetOption with a silence timeout clears it.
	earlierDeadline time.Duration
	// seq is the sequence number of the last VoteInfo. Replies to earlier ones are ignored.
	seq uint32
	// awaitingReply is set with each VoteInfo. The client's reply clears it, and so does a new decision of ffsplit.
	awaitingReply bool

	// isRevoked is true if the last VoteInfo was a NACK and no ACK has been sent since. Only then does the reply to
	// that VoteInfo prove that the client has released the vote.
	isRevoked bool
	// holdsACK is true from an ACK until such a reply. The client may be using the vote meanwhile. Only the checks in
	// invariants.go read it.
	holdsACK bool

	// The remaining fields are used only by lms.

	// released is set when the client replies while isRevoked is true, and cleared when it is sent an ACK.
	released bool
	// mustRevoke is set by freeVoteFor if this client must release the vote before another ring can get it.
	// revokeVotes sends the NACK and clears it.
	mustRevoke bool
	// ranked is true if the ranking of partitions has decided this client's vote since it connected. A client that is
	// not ranked yet cannot displace a partition that holds the vote.
	ranked bool
	// recheckAt is when tick must decide the client's vote again, or 0. Each decision replaces it.
	recheckAt time.Duration
}

func usesTLS(c *Client) bool { return c.Secure }

// recordVote records that v is being sent to the client.
func (c *Client) recordVote(v wire.Vote) {
	c.LastVote = v
	switch v {
	case wire.ACK:
		c.LastDecision = v
		c.holdsACK = true
		c.isRevoked = false
		c.released = false
	case wire.NACK:
		c.LastDecision = v
	}
}

// voteInfo returns a VoteInfo message, which sends the client an unsolicited vote.
func (c *Client) voteInfo(v wire.Vote) Send {
	c.seq++
	c.awaitingReply = true
	c.isRevoked = v == wire.NACK
	c.recordVote(v)
	return Send{c.conn, wire.New(wire.VoteInfo, c.seq).U8(wire.VoteKey, uint8(v)).Ring(c.Ring)}
}
