package vote

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// This file handles the messages of clients that have completed Init.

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
		return c.handleAskForVote(now, from, m)
	case wire.VoteInfoReply:
		return c.handleVoteInfoReply(now, from, uint32(m.Number(wire.Seq)))
	case wire.HeuristicsChange:
		return c.handleHeuristicsChange(now, from, m)
	}
	return refuse(from, m, wire.Unexpected)
}

// handleAskForVote replies with a new decision for the client. ffsplit has no such request, because it decides for all
// clients at once.
func (c *Cluster) handleAskForVote(now time.Duration, from *Client, m *wire.Message) []Send {
	if c.Algorithm == wire.FFSplit {
		return refuse(from, m, wire.NotInThisAlgorithm)
	}
	vote := c.decideLMS(now, from)
	from.recordVote(vote)
	response := reply(wire.AskForVoteReply, m).U8(wire.VoteKey, uint8(vote)).Ring(from.Ring)
	return append([]Send{{from.conn, response}}, c.revokeVotes()...)
}

// handleHeuristicsChange stores the result of a regular run of the heuristics. Only ffsplit decides again because of
// it. lms uses the result in its next decision.
func (c *Cluster) handleHeuristicsChange(now time.Duration, from *Client, m *wire.Message) []Send {
	from.Regular = wire.Heuristics(m.Number(wire.HeuristicsKey))
	from.Heuristics = from.Regular
	vote := wire.NoChange
	var voteInfos []Send
	if c.Algorithm == wire.FFSplit {
		vote, voteInfos = c.decideFFSplit(now)
	}
	from.recordVote(vote)
	response := reply(wire.HeuristicsChangeReply, m).U8(wire.VoteKey, uint8(vote)).Ring(from.Ring).
		U8(wire.HeuristicsKey, uint8(from.Regular))
	return append([]Send{{from.conn, response}}, voteInfos...)
}

// handleSetOption applies the options in m, and echoes them in the reply. It applies none if one is invalid.
func (c *Cluster) handleSetOption(from *Client, m *wire.Message) []Send {
	if !validSilence(m) {
		return refuse(from, m, wire.InvalidHeartbeat)
	}
	out := reply(wire.SetOptionReply, m)
	if m.Has(wire.Heartbeat) {
		interval := milliseconds(m, wire.Heartbeat)
		if !validHeartbeat(interval) {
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
		from.earlierDeadline = 0 // the node uses this connection, and must not delay its peer when it leaves
		c.hasPromised[from.ID] = m.Has(wire.LeasePromise)
		out.Add(wire.Silence, value)
	}
	return []Send{{from.conn, out}}
}

// handleNodeList stores a node list and replies with the vote.
func (c *Cluster) handleNodeList(now time.Duration, from *Client, m *wire.Message) []Send {
	kind := wire.ListType(m.Number(wire.ListTypeKey))
	code := wire.NoError
	switch kind {
	case wire.InitialConfig, wire.ChangedConfig:
		code = c.storeConfigList(from, m)
	case wire.Membership:
		code = from.storeMembershipList(m)
	case wire.Quorum: // the server does not use its content
	default:
		code = wire.Unexpected
	}
	if code != wire.NoError {
		return refuse(from, m, code)
	}
	vote, voteInfos := c.voteForList(now, from, kind)
	from.recordVote(vote)
	response := reply(wire.NodeListReply, m).U8(wire.ListTypeKey, uint8(kind)).Ring(from.Ring).
		U8(wire.VoteKey, uint8(vote))
	return append([]Send{{from.conn, response}}, voteInfos...)
}

// storeConfigList stores a client's list of configured nodes, or returns the reason for rejecting it.
func (c *Cluster) storeConfigList(from *Client, m *wire.Message) wire.Code {
	nodes := m.GetNodes()
	switch {
	case !slices.Contains(nodes, from.ID):
		return wire.InvalidConfigList
	case c.Algorithm == wire.TwoNodeLMS && len(nodes) != 2:
		return wire.UnsupportedAlgorithm
	}
	from.Config = nodes
	from.ConfigVersion = m.Number(wire.ConfigVersion)
	return wire.NoError
}

// storeMembershipList stores the client's ring, or returns the reason for rejecting it. The heuristics result in the
// list replaces all earlier ones.
func (c *Client) storeMembershipList(m *wire.Message) wire.Code {
	nodes := m.GetNodes()
	ring, hasRing := m.GetRing()
	switch {
	case !hasRing:
		return wire.OptionMissing
	case !slices.Contains(nodes, c.ID):
		return wire.InvalidMembershipList
	}
	c.Ring = ring
	c.Members = nodes
	c.AtMembership = wire.Heuristics(m.Number(wire.HeuristicsKey))
	c.Regular = wire.Undefined
	c.Heuristics = c.AtMembership
	return wire.NoError
}

// voteForList returns the vote for the reply to a node list, and any VoteInfo messages that the list causes.
func (c *Cluster) voteForList(now time.Duration, from *Client, kind wire.ListType) (wire.Vote, []Send) {
	hasSentLists := from.Config != nil && from.Members != nil
	if c.Algorithm == wire.FFSplit {
		switch {
		case kind == wire.Quorum:
			return wire.NoChange, nil
		case !hasSentLists:
			return wire.AskLater, nil
		}
		return c.decideFFSplit(now)
	}
	// Under lms, a client repeats its quorum list to have the vote confirmed.
	asksAgain := kind == wire.Quorum && hasSentLists && c.Algorithm != wire.Test
	if kind != wire.Membership && !asksAgain {
		return wire.NoChange, nil
	}
	vote := c.decideLMS(now, from)
	return vote, c.revokeVotes()
}

// handleVoteInfoReply handles a client's reply to a VoteInfo. A client replies to a NACK only after it has released the
// vote, so other clients may now get it.
func (c *Cluster) handleVoteInfoReply(now time.Duration, from *Client, seq uint32) []Send {
	if !from.awaitingReply || seq != from.seq {
		return nil // reply to an earlier VoteInfo
	}
	from.awaitingReply = false
	if from.isRevoked {
		from.holdsACK = false
	}
	if c.Algorithm == wire.FFSplit {
		return c.grantVote(now)
	}
	if !from.isRevoked {
		return nil // even if a NACK has been sent in a reply since, the client may not have received it
	}
	from.released = true
	for _, o := range c.Clients {
		if o.recheckAt > 0 {
			o.recheckAt = now // this client may have been waiting for the release
		}
	}
	return c.tick(now)
}
