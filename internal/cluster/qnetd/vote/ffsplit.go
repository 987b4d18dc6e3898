package vote

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// decideFFSplit runs the ffsplit algorithm, which is meant for clusters with an even number of nodes. At most one
// partition gets the vote, and only after all other clients have replied to a NACK. decideFFSplit returns the vote for
// the reply to the triggering message, and the VoteInfo messages to send.
func (c *Cluster) decideFFSplit(now time.Duration) (wire.Vote, []Send) {
	c.grantPending, c.recheckAt = false, 0
	if !c.stable() {
		return wire.WaitForReply, nil // a later node list triggers the decision
	}
	winner := c.choose()
	if until := c.startupWaitEnd(c.Clients[0].Config, winner); until > now {
		c.recheckAt = until
		return wire.WaitForReply, nil
	}
	c.winner, c.grantPending = winner, true
	var out []Send
	for _, client := range c.Clients {
		client.awaitingReply = false
		if !slices.Contains(winner, client.ID) {
			out = append(out, client.voteInfo(wire.NACK))
		}
	}
	return wire.NoChange, append(out, c.grantVote()...)
}

// grantVote sends an ACK to the winning nodes once all other clients have replied to their NACK.
func (c *Cluster) grantVote() (out []Send) {
	if !c.grantPending || slices.ContainsFunc(c.Clients, func(o *Client) bool { return o.awaitingReply }) {
		return nil
	}
	c.grantPending = false
	if c.winner != nil {
		c.holders = c.winner
	}
	for _, client := range c.Clients {
		if slices.Contains(c.winner, client.ID) {
			out = append(out, client.voteInfo(wire.ACK))
		}
	}
	return out
}

// stable reports whether all clients have the same configured nodes, and whether all membership lists that share a node
// are identical. The shared node does not have to be connected.
func (c *Cluster) stable() bool {
	for _, x := range c.Clients {
		if x.Members == nil || !slices.Equal(x.Config, c.Clients[0].Config) {
			return false
		}
		for _, y := range c.Clients {
			common := slices.ContainsFunc(x.Members, func(id uint32) bool { return slices.Contains(y.Members, id) })
			if common && (x.Ring != y.Ring || !slices.Equal(x.Members, y.Members)) {
				return false
			}
		}
	}
	return true
}

// choose returns the members of the partition that should get the vote, or nil if no partition qualifies.
func (c *Cluster) choose() []uint32 {
	configured := c.Clients[0].Config
	var halves []partition
	for _, client := range c.Clients {
		switch size := 2 * len(client.Members); {
		case size > len(configured):
			return client.Members
		case size == len(configured) && !slices.ContainsFunc(halves, func(p partition) bool { return slices.Equal(p.members, client.Members) }):
			halves = append(halves, partitionOf(client.Members, c.Clients))
		}
	}
	if len(halves) == 0 {
		return nil
	}
	halves = best(halves)
	if len(halves) > 1 && c.keepsActive() {
		if active := containingAny(halves, c.holders); len(active) == 1 {
			return active[0].members
		}
	}
	if len(halves) > 1 {
		halves = containingAny(halves, []uint32{c.TieBreaker.Of(configured)})
	}
	if len(halves) == 0 {
		return nil // the tie-breaker node is in neither partition
	}
	return halves[0].members
}

// startupWaitEnd returns the time before which winner must not get the vote, or 0 if no wait is needed.
//
// After a restart, nodes that have not reconnected may still use a vote from the previous run. They may use that vote
// until their silence timeout expires, and that timeout may be longer than those of the connected clients.
func (c *Cluster) startupWaitEnd(configured, winner []uint32) (until time.Duration) {
	outside := func(id uint32) bool { return !slices.Contains(winner, id) }
	allSeen := !slices.ContainsFunc(configured, func(id uint32) bool { return outside(id) && !slices.Contains(c.seen, id) })
	if c.skipStartupWait || c.Algorithm == wire.FFSplit && 2*len(winner) != len(configured) || allSeen ||
		c.previousHolders != nil && !slices.ContainsFunc(c.previousHolders, outside) {
		return 0
	}
	for _, client := range c.Clients {
		until = max(until, client.silenceTimeout(), client.MaxSilence)
	}
	return until
}
