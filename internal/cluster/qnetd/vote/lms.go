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
	if vote == wire.ACK && client.Silence > 0 {
		if client.recheckAt = c.whenVoteIsFree(now, client); client.recheckAt > now {
			return wire.WaitForReply
		}
		client.recheckAt = 0
	}
	return vote
}

// whenVoteIsFree returns now if the vote can be granted to client because no other ring can still hold it. Otherwise it
// returns the time to check again, and marks the clients in other rings for revocation.
//
// Only clients that announce a silence timeout are considered. For corosync-qdevice clients, the server behaves like
// corosync-qnetd, so two of their rings may briefly hold the vote at the same time.
func (c *Cluster) whenVoteIsFree(now time.Duration, client *Client) time.Duration {
	if until := c.startupWaitEnd(client.Config, client.Members); until > now {
		return until
	}
	recheckAt := now
	for _, o := range c.Clients {
		if o.Silence > 0 && !o.released && (o.Members == nil || o.Ring != client.Ring) {
			// Do not send a NACK if the client's node list, or its reply to a NACK, has not arrived yet.
			o.mustRevoke = o.Members != nil && (!o.awaitingReply || o.LastVote != wire.NACK)
			recheckAt = now + client.Heartbeat/4
		}
	}
	return recheckAt
}

// revokeVotes sends a NACK to each client that whenVoteIsFree has marked.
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
// WaitForReply if the memberships are incomplete or inconsistent.
func (c *Cluster) rank(now time.Duration, client *Client) wire.Vote {
	if client.Members == nil {
		return wire.AskLater
	}
	var groups []partition // one for each ring
	var rings []wire.Ring
	var connected []uint32
	rival := false
	for _, o := range c.Clients {
		if o.Members == nil {
			continue
		}
		if o.Ring != client.Ring && (slices.Contains(client.Members, o.ID) || slices.Contains(o.Members, client.ID)) {
			client.recheckAt = now + client.Heartbeat/4 // one of the two clients will soon report a change or be removed
			return wire.WaitForReply
		}
		connected = append(connected, o.ID)
		rival = rival || o.Ring != client.Ring && o.LastDecision == wire.ACK
		if !slices.Contains(rings, o.Ring) {
			rings = append(rings, o.Ring)
			groups = append(groups, partitionOf(c.clientsInRing(o.Ring), c.Clients))
		}
	}
	if len(groups) == 1 {
		client.ranked = true
		return wire.ACK
	}
	if rival && !client.ranked {
		return wire.NACK
	}
	client.ranked = true
	groups = best(groups)
	if len(groups) > 1 {
		groups = containingAny(groups, []uint32{c.TieBreaker.Of(connected)})
	}
	if len(groups) == 1 && slices.Contains(groups[0].members, client.ID) {
		return wire.ACK
	}
	return wire.NACK
}

// reconsider schedules a new decision for the clients without the vote after another client was removed, because they
// may not ask again by themselves.
//
// It does nothing if the removed client is corosync-qdevice. With wait_for_all or 2nodelms, that client keeps using the
// vote while disconnected. corosync-qnetd behaves the same way.
func (c *Cluster) reconsider(now time.Duration, removed *Client) {
	for _, o := range c.Clients {
		if (o.LastDecision == wire.NACK || o.recheckAt > 0) && removed.Silence > 0 {
			o.recheckAt = now
		}
	}
}

// clientsInRing returns the IDs of the clients that report the given ring.
func (c *Cluster) clientsInRing(ring wire.Ring) (ids []uint32) {
	for _, o := range c.Clients {
		if o.Members != nil && o.Ring == ring {
			ids = append(ids, o.ID)
		}
	}
	return ids
}
