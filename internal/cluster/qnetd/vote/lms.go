package vote

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// decideLMS runs the lms (last man standing) algorithm for one client. With lms, the device has enough votes to make a
// single node quorate. The function also implements 2nodelms, and the test algorithm, which grants the vote to every
// client.
func (c *Cluster) decideLMS(now time.Duration, client *Client) wire.Vote {
	client.recheckAt = 0
	if c.Algorithm == wire.Test {
		return wire.ACK
	}
	vote := c.rank(now, client)
	if vote != wire.ACK || !client.announcesSilence() {
		return vote
	}
	// A gpcs client uses an ACK from a gpcs server at once, so all other rings must have released the vote first.
	if at := c.freeVoteFor(now, client); at > now {
		client.recheckAt = at
		return wire.WaitForReply
	}
	if !c.checkLMSGrant(client) {
		for _, o := range c.Clients {
			o.released = o.released && !o.holdsACK // the next decision revokes that client's vote again
		}
		client.recheckAt = now + client.recheckDelay()
		return wire.WaitForReply
	}
	return wire.ACK
}

// freeVoteFor returns now if the vote can be granted to client because no other ring can still hold it. Otherwise it
// returns the time to check again, and marks the clients in other rings for revocation.
//
// Only clients that announce a silence timeout are considered. For corosync-qdevice clients, the server behaves like
// corosync-qnetd, so two of their rings may briefly hold the vote at the same time.
func (c *Cluster) freeVoteFor(now time.Duration, client *Client) time.Duration {
	if until := c.startupWaitEnd(client.Config, client.Members); until > now {
		return until
	}
	recheckAt := now
	for _, o := range c.Clients {
		if !o.announcesSilence() || o.released || o.isInRing(client.Ring) {
			continue
		}
		// Do not send a NACK if the client's node list, or its reply to a NACK, has not arrived yet.
		isBeingRevoked := o.isRevoked && o.awaitingReply && o.LastVote == wire.NACK
		o.mustRevoke = o.Members != nil && !isBeingRevoked
		recheckAt = now + client.recheckDelay()
	}
	return recheckAt
}

// revokeVotes sends a NACK to each client that freeVoteFor has marked.
func (c *Cluster) revokeVotes() (out []Send) {
	for _, o := range c.Clients {
		if o.mustRevoke {
			o.mustRevoke = false
			out = append(out, o.voteInfo(wire.NACK))
		}
	}
	return out
}

// rank returns ACK if client is in the partition that should get the vote and NACK if it is not. It returns AskLater or
// WaitForReply if the memberships are incomplete or inconsistent. It sets client.ranked, or client.recheckAt if the
// decision has to be repeated.
func (c *Cluster) rank(now time.Duration, client *Client) wire.Vote {
	if client.Members == nil {
		return wire.AskLater
	}
	if slices.ContainsFunc(c.Clients, client.contradicts) {
		client.recheckAt = now + client.recheckDelay() // one of the two clients will soon report a change or be removed
		return wire.WaitForReply
	}
	if !client.ranked && c.otherRingHasVote(client.Ring) {
		return wire.NACK // a node that has just connected must not displace the partition that runs the resources
	}
	client.ranked = true
	if slices.Contains(c.bestRing(), client.ID) {
		return wire.ACK
	}
	return wire.NACK
}

// contradicts reports whether c and o have reported different rings, although one counts the other as a member.
func (c *Client) contradicts(o *Client) bool {
	if o.Members == nil || o.Ring == c.Ring {
		return false
	}
	return slices.Contains(c.Members, o.ID) || slices.Contains(o.Members, c.ID)
}

// isInRing reports whether the client's last membership list has named the given ring.
func (c *Client) isInRing(ring wire.Ring) bool { return c.Members != nil && c.Ring == ring }

// recheckDelay returns the time after which a postponed decision for the client is tried again.
func (c *Client) recheckDelay() time.Duration { return c.Heartbeat / 4 }

// otherRingHasVote reports whether the last decision for any client in another ring was an ACK.
func (c *Cluster) otherRingHasVote(ring wire.Ring) bool {
	return slices.ContainsFunc(c.Clients, func(o *Client) bool {
		return o.Members != nil && o.Ring != ring && o.LastDecision == wire.ACK
	})
}

// bestRing returns the clients of the ring that should get the vote, or nil if the tie breaker selects none of the best
// rings. Unlike ffsplit, lms counts only the members that are clients, and accepts a ring of any size.
func (c *Cluster) bestRing() []uint32 {
	var rings []wire.Ring
	var partitions []partition // one for each ring
	var reporting []uint32     // the clients that have reported a ring
	for _, o := range c.Clients {
		if o.Members == nil {
			continue
		}
		reporting = append(reporting, o.ID)
		if !slices.Contains(rings, o.Ring) {
			rings = append(rings, o.Ring)
			partitions = append(partitions, partitionOf(c.clientsInRing(o.Ring), c.Clients))
		}
	}
	partitions = best(partitions)
	if len(partitions) > 1 {
		partitions = containingAny(partitions, []uint32{c.TieBreaker.Of(reporting)})
	}
	if len(partitions) != 1 {
		return nil
	}
	return partitions[0].members
}

// reconsider schedules a new decision for the clients without the vote after another client was removed, because they
// may not ask again by themselves.
//
// It does nothing if the removed client is corosync-qdevice. With wait_for_all or 2nodelms, that client keeps using the
// vote while disconnected. corosync-qnetd behaves the same way.
func (c *Cluster) reconsider(now time.Duration, removed *Client) {
	if !removed.announcesSilence() {
		return
	}
	for _, o := range c.Clients {
		if o.LastDecision == wire.NACK || o.recheckAt > 0 {
			o.recheckAt = now
		}
	}
}

// clientsInRing returns the IDs of the clients that report the given ring.
func (c *Cluster) clientsInRing(ring wire.Ring) (ids []uint32) {
	for _, o := range c.Clients {
		if o.isInRing(ring) {
			ids = append(ids, o.ID)
		}
	}
	return ids
}
