package vote

import (
	"slices"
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

	Config        []uint32 // configured nodes
	ConfigVersion uint64   // 0 if not reported
	Ring          wire.Ring
	Members       []uint32
	// Heuristics is the latest heuristics result: Regular if there is one, and otherwise AtMembership.
	Heuristics, AtMembership, Regular wire.Heuristics

	LastVote     wire.Vote // the last vote of any kind sent to the client
	LastDecision wire.Vote // the last ACK or NACK sent to the client; 0 if none

	conn Conn
	// cluster is nil until Init succeeds, and again after the client has been replaced or evicted.
	cluster        *Cluster
	lastReceivedAt time.Duration // when the last message arrived
	disconnected   bool          // the connection has ended, but the client has not been removed yet
	// seq is the sequence number of the last VoteInfo. awaitingReply is true until the client replies to it.
	seq           uint32
	awaitingReply bool

	// The remaining fields are used only by lms.

	// released is set when the client replies to a NACK, and cleared when it is sent an ACK.
	released bool
	// mustRevoke is set by whenVoteIsFree if this client must release the vote before another ring can get it.
	// revokeVotes sends the NACK and clears it.
	mustRevoke bool
	// ranked is true if the ranking of partitions has decided this client's vote since it connected. A client that is
	// not ranked yet cannot displace a partition that holds the vote.
	ranked bool
	// recheckAt is when tick must decide the client's vote again, or 0.
	recheckAt time.Duration
}

// Cluster is the voting state of a cluster that has at least one client.
type Cluster struct {
	Name       string
	Algorithm  wire.Algorithm
	TieBreaker wire.TieBreaker
	Clients    []*Client // sorted by ID

	forceKeepActive bool // copied from Core.KeepActive
	skipStartupWait bool // copied from Core.SkipStartupWait

	// grantPending is true while ffsplit waits for the replies to its NACKs. decideFFSplit sets it, and grantVote
	// clears it when it sends the ACKs.
	grantPending    bool
	winner          []uint32 // the nodes that ffsplit has selected to get the vote
	holders         []uint32 // the nodes that were last granted the vote
	previousHolders []uint32 // the nodes that held the vote when the previous run of the server ended
	seen            []uint32 // the nodes that have connected since this Cluster was created
	// recheckAt is when tick must run ffsplit again, or 0.
	recheckAt time.Duration
}

func usesTLS(c *Client) bool { return c.Secure }

// evictInsecure removes the clients without TLS and returns the number of remaining clients. All nodes of a cluster
// share one configuration, so if one node uses TLS, clients without it do not belong to the cluster.
func (c *Cluster) evictInsecure() int {
	c.Clients = slices.DeleteFunc(c.Clients, func(o *Client) bool {
		if !o.Secure {
			o.cluster = nil // its next message is refused
		}
		return !o.Secure
	})
	return len(c.Clients)
}

func (c *Cluster) client(id uint32) *Client {
	if i := slices.IndexFunc(c.Clients, func(o *Client) bool { return o.ID == id }); i >= 0 {
		return c.Clients[i]
	}
	return nil
}

// keepsActive reports whether the partition that last held the vote wins a tie.
func (c *Cluster) keepsActive() bool {
	return c.forceKeepActive || !slices.ContainsFunc(c.Clients, func(o *Client) bool { return !o.KeepActive })
}

// receive handles a message from a client that has completed Init.
func (c *Cluster) receive(now time.Duration, from *Client, m *wire.Message) []Send {
	switch m.Type {
	case wire.EchoRequest:
		return []Send{{from.conn, &wire.Message{Type: wire.EchoReply, Options: m.Options}}}
	case wire.SetOption:
		return c.handleSetOption(from, m)
	case wire.NodeList:
		return c.handleNodeList(now, from, m)
	case wire.AskForVote:
		if c.Algorithm == wire.FFSplit {
			return refuse(from, m, wire.NotInThisAlgorithm)
		}
		vote := from.recordVote(c.decideLMS(now, from))
		return append([]Send{{from.conn, reply(wire.AskForVoteReply, m).U8(wire.VoteKey, uint8(vote)).Ring(from.Ring)}}, c.revokeVotes()...)
	case wire.VoteInfoReply:
		return c.handleVoteInfoReply(now, from, uint32(m.Number(wire.Seq)))
	case wire.HeuristicsChange:
		from.Regular = wire.Heuristics(m.Number(wire.HeuristicsKey))
		from.Heuristics = from.Regular
		vote, out := wire.NoChange, []Send(nil)
		if c.Algorithm == wire.FFSplit {
			vote, out = c.decideFFSplit(now)
		}
		answer := reply(wire.HeuristicsChangeReply, m).U8(wire.VoteKey, uint8(from.recordVote(vote))).Ring(from.Ring)
		return append([]Send{{from.conn, answer.U8(wire.HeuristicsKey, uint8(from.Regular))}}, out...)
	}
	return refuse(from, m, wire.Unexpected)
}

func (c *Cluster) handleSetOption(from *Client, m *wire.Message) []Send {
	if !validSilence(m) {
		return refuse(from, m, wire.InvalidHeartbeat)
	}
	out := reply(wire.SetOptionReply, m)
	if _, ok := m.Get(wire.Heartbeat); ok {
		interval := milliseconds(m, wire.Heartbeat)
		if interval < minHeartbeat || interval > maxHeartbeat {
			return refuse(from, m, wire.InvalidHeartbeat)
		}
		from.Heartbeat = interval
		out.U32(wire.Heartbeat, uint32(interval.Milliseconds()))
	}
	if value, ok := m.Get(wire.KeepActivePartition); ok {
		from.KeepActive = value[0] != 0
		out.Add(wire.KeepActivePartition, value)
	}
	if value, ok := m.Get(wire.Silence); ok {
		from.Silence = milliseconds(m, wire.Silence)
		out.Add(wire.Silence, value)
	}
	return []Send{{from.conn, out}}
}

// handleNodeList stores a node list and replies with the vote.
func (c *Cluster) handleNodeList(now time.Duration, from *Client, m *wire.Message) []Send {
	kind, nodes := wire.ListType(m.Number(wire.ListTypeKey)), m.GetNodes()
	ring, hasRing := m.GetRing()
	includesSender := slices.Contains(nodes, from.ID)
	switch {
	case kind <= wire.ChangedConfig && !includesSender:
		return refuse(from, m, wire.InvalidConfigList)
	case kind <= wire.ChangedConfig && c.Algorithm == wire.TwoNodeLMS && len(nodes) != 2:
		return refuse(from, m, wire.UnsupportedAlgorithm)
	case kind <= wire.ChangedConfig:
		from.Config, from.ConfigVersion = nodes, m.Number(wire.ConfigVersion)
	case kind == wire.Membership && !hasRing:
		return refuse(from, m, wire.OptionMissing)
	case kind == wire.Membership && !includesSender:
		return refuse(from, m, wire.InvalidMembershipList)
	case kind == wire.Membership:
		from.Ring, from.Members = ring, nodes
		from.AtMembership, from.Regular = wire.Heuristics(m.Number(wire.HeuristicsKey)), wire.Undefined
		from.Heuristics = from.AtMembership
	case kind > wire.Quorum:
		return refuse(from, m, wire.Unexpected)
	}
	vote, out := c.voteForList(now, from, kind)
	answer := reply(wire.NodeListReply, m).U8(wire.ListTypeKey, uint8(kind)).Ring(from.Ring).U8(wire.VoteKey, uint8(from.recordVote(vote)))
	return append([]Send{{from.conn, answer}}, out...)
}

// voteForList returns the vote for the reply to a node list, and any VoteInfo messages that the list causes.
func (c *Cluster) voteForList(now time.Duration, from *Client, kind wire.ListType) (wire.Vote, []Send) {
	ready := from.Config != nil && from.Members != nil
	switch {
	case c.Algorithm == wire.FFSplit && kind == wire.Quorum:
	case c.Algorithm == wire.FFSplit && !ready:
		return wire.AskLater, nil
	case c.Algorithm == wire.FFSplit:
		return c.decideFFSplit(now)
	case kind == wire.Membership, kind == wire.Quorum && c.Algorithm != wire.Test && ready:
		return c.decideLMS(now, from), c.revokeVotes()
	}
	return wire.NoChange, nil
}

// recordVote records that v is being sent to the client, and returns v.
func (c *Client) recordVote(v wire.Vote) wire.Vote {
	c.LastVote = v
	if v == wire.ACK || v == wire.NACK {
		c.LastDecision = v
		c.released = c.released && v == wire.NACK
	}
	return v
}

// voteInfo returns a VoteInfo message, which sends the client an unsolicited vote.
func (c *Client) voteInfo(v wire.Vote) Send {
	c.seq++
	c.awaitingReply = true
	return Send{c.conn, wire.New(wire.VoteInfo, c.seq).U8(wire.VoteKey, uint8(c.recordVote(v))).Ring(c.Ring)}
}

func (c *Cluster) handleVoteInfoReply(now time.Duration, from *Client, seq uint32) []Send {
	if !from.awaitingReply || seq != from.seq {
		return nil // reply to an earlier VoteInfo
	}
	from.awaitingReply = false
	if c.Algorithm == wire.FFSplit {
		return c.grantVote()
	}
	if from.released = from.LastDecision == wire.NACK; !from.released {
		return nil
	}
	for _, o := range c.Clients {
		if o.recheckAt > 0 {
			o.recheckAt = now // this client may have been waiting for the release
		}
	}
	return c.tick(now)
}

func (c *Cluster) tick(now time.Duration) (out []Send) {
	if c.recheckAt > 0 && c.recheckAt <= now {
		c.recheckAt = 0
		_, out = c.decideFFSplit(now)
	}
	for _, client := range c.Clients {
		if client.recheckAt == 0 || client.recheckAt > now {
			continue
		}
		if vote := c.decideLMS(now, client); vote != wire.WaitForReply {
			out = append(out, client.voteInfo(vote))
		}
	}
	return append(out, c.revokeVotes()...)
}
