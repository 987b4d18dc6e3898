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
	c.grantPending = false // the replies to an earlier decision must not grant the vote
	c.recheckAt = 0
	if !c.reportsAgree() {
		return wire.WaitForReply, nil // a later node list triggers the decision
	}
	winner, validUntil := c.choosePartition(now)
	if until := c.startupWaitEnd(c.Clients[0].Config, winner); until > now {
		c.recheckAt = until
		return wire.WaitForReply, nil
	}
	c.winner = winner
	c.recheckAt = validUntil
	c.grantPending = true
	var out []Send
	for _, client := range c.Clients {
		client.awaitingReply = false // only the replies to the following NACKs matter
		if !slices.Contains(winner, client.ID) {
			out = append(out, client.voteInfo(wire.NACK))
		}
	}
	return wire.NoChange, append(out, c.grantVote(now)...)
}

// grantVote sends an ACK to the winning nodes once all other clients have replied to their NACK. Until then, they may
// still be using the vote.
func (c *Cluster) grantVote(now time.Duration) (out []Send) {
	if !c.grantPending || slices.ContainsFunc(c.Clients, func(o *Client) bool { return o.awaitingReply }) {
		return nil
	}
	c.grantPending = false
	if !c.checkFFSplitGrant() {
		c.recheckAt = now // the next decision sends the NACKs again
		return nil
	}
	if c.winner == nil {
		return nil
	}
	c.recordGrant()
	for _, client := range c.Clients {
		if slices.Contains(c.winner, client.ID) {
			ack := client.voteInfo(wire.ACK)
			ack.Message.Flag(wire.Exclusive, c.isExclusive())
			out = append(out, ack)
		}
	}
	return out
}

// reportsAgree reports whether all clients have the same configured nodes, and whether all membership lists that share
// a node are identical. The shared node does not have to be connected. If the lists differ, a client has not reported a
// change yet, and a decision could give the vote to a partition that no longer exists.
func (c *Cluster) reportsAgree() bool {
	for _, x := range c.Clients {
		if x.Members == nil || !slices.Equal(x.Config, c.Clients[0].Config) {
			return false
		}
		for _, y := range c.Clients {
			isSameMembership := x.Ring == y.Ring && slices.Equal(x.Members, y.Members)
			if !isSameMembership && overlap(x.Members, y.Members) {
				return false
			}
		}
	}
	return true
}

// choosePartition returns the members of the partition that should get the vote, or nil if no partition qualifies. A
// partition qualifies if it has at least half of the configured nodes. reportsAgree must be true. A smaller one could
// not reach quorum with the single vote of ffsplit. validUntil is when the choice must be made again, or 0.
func (c *Cluster) choosePartition(now time.Duration) (members []uint32, validUntil time.Duration) {
	configured := c.Clients[0].Config
	var halves []partition
	for _, client := range c.Clients {
		if 2*len(client.Members) > len(configured) {
			return client.Members, 0
		}
		isHalf := 2*len(client.Members) == len(configured)
		isSame := func(p partition) bool { return slices.Equal(p.members, client.Members) }
		if isHalf && !slices.ContainsFunc(halves, isSame) && !c.mayBypassNonce(client.Members, configured) {
			halves = append(halves, partitionOf(client.Members, c.Clients))
		}
	}
	halves = best(halves)
	switch len(halves) {
	case 0:
		return nil, 0
	case 1:
		return halves[0].members, 0
	}
	return c.breakTie(now, halves, configured)
}

// mayBypassNonce reports whether a half could promote a database without a swap, while another node may rely on the
// nonce. The server would then still confirm that node's outdated record, and the half's commits would be lost. If all
// nodes ignore the nonce, it is a leftover, and must not keep them from failing over.
func (c *Cluster) mayBypassNonce(half, configured []uint32) bool {
	ignores := func(id uint32) bool { return c.ignoresNonce[id] }
	mayRely := func(id uint32) bool { return !c.ignoresNonce[id] }
	return slices.ContainsFunc(half, ignores) && slices.ContainsFunc(configured, mayRely)
}

// breakTie returns the members of the half that wins among equally good ones, or nil if none wins. Preferring the
// current holders avoids a needless move of the resources. validUntil is when that preference ends, or 0.
func (c *Cluster) breakTie(
	now time.Duration, halves []partition, configured []uint32,
) (members []uint32, validUntil time.Duration) {
	var preferred []uint32 // stays nil if the tie-breaker node is in neither half
	for _, half := range containingAny(halves, []uint32{c.TieBreaker.Of(configured)}) {
		preferred = half.members
	}
	active := containingAny(halves, c.holders)
	mergeEnd := c.mergeWaitEnd(preferred)
	switch {
	case len(active) != 1:
		return preferred, 0
	case c.keepsActive(), slices.Equal(active[0].members, preferred):
		return active[0].members, 0
	case now < mergeEnd:
		return active[0].members, mergeEnd
	}
	return preferred, 0
}

// mergeWaitEnd returns the time until which a half that has just connected may still merge with the other one. At the
// end of a partition, nodes can reach the server just before they reach their peers. Moving the vote to them would stop
// the resources of the other half for nothing. The wait is their silence timeout, which corosync-qdevice does not have.
func (c *Cluster) mergeWaitEnd(half []uint32) (until time.Duration) {
	for _, client := range c.Clients {
		if slices.Contains(half, client.ID) {
			until = max(until, client.connectedAt+client.Silence)
		}
	}
	return until
}

// startupWaitEnd returns the time before which winner must not get the vote, or 0 if no wait is needed.
//
// After a restart, nodes that have not reconnected may still use a vote from the previous run. They may use that vote
// until their silence timeout expires, and that timeout may be longer than those of the connected clients. The result
// is that timeout, because times count from the start of the server.
func (c *Cluster) startupWaitEnd(configured, winner []uint32) (until time.Duration) {
	isOutside := func(id uint32) bool { return !slices.Contains(winner, id) }
	isUnseenOutsider := func(id uint32) bool { return isOutside(id) && !slices.Contains(c.seen, id) }
	switch {
	case c.skipStartupWait:
		return 0
	case c.Algorithm == wire.FFSplit && 2*len(winner) != len(configured):
		return 0 // only a half depends on the vote of ffsplit
	case !slices.ContainsFunc(configured, isUnseenOutsider):
		return 0 // the other nodes have all connected, so this run of the server knows when they release the vote
	case c.previousHolders != nil && !slices.ContainsFunc(c.previousHolders, isOutside):
		return 0 // no other node had the vote
	}
	for _, client := range c.Clients {
		until = max(until, client.silenceTimeout(), client.MaxSilence)
	}
	return until
}
