package vote

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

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
	grantPending bool
	// winner holds the members of the partition that decideFFSplit selected last, or nil if none qualified.
	winner []uint32
	// holders holds the members of the partition that ffsplit last granted the vote to, in this run of the server or
	// the previous one. Only recordGrant changes it, so it outlasts a revocation.
	holders []uint32
	// hasGranted is true once holders comes from a grant of this run. Only recordGrant sets it.
	hasGranted bool
	// previousHolders holds the nodes that held the vote when the previous run of the server ended, or nil if that is
	// unknown. It never changes.
	previousHolders []uint32
	// seen holds the nodes that have connected since this Cluster was created. No node is ever removed from it.
	seen []uint32
	// earlierHolders holds the nodes that have had the vote since it last went to all configured nodes, as far as the
	// server knows. Only recordGrant changes it.
	earlierHolders []uint32
	// hasPromised is true for the nodes whose last silence timeout came with a wire.LeasePromise. An entry outlasts its
	// client, but not this run of the server: a node that has not connected may run any release, and hold any lease.
	hasPromised map[uint32]bool
	// ignoresNonce holds Peer.IgnoresNonce of each node's last connection. An entry outlasts its client.
	ignoresNonce map[uint32]bool
	// recheckAt is when tick must run ffsplit again, or 0.
	recheckAt time.Duration
}

// add adds a client whose ID is not in use.
func (c *Cluster) add(client *Client) {
	if !slices.Contains(c.seen, client.ID) {
		c.seen = append(c.seen, client.ID)
	}
	c.hasPromised[client.ID] = false // the node may run another release now, and has announced a new timeout
	c.ignoresNonce[client.ID] = client.IgnoresNonce
	c.Clients = append(c.Clients, client)
	slices.SortFunc(c.Clients, func(x, y *Client) int { return cmp.Compare(x.ID, y.ID) })
	client.cluster = c
}

// remove removes a client. Later decisions assume that it does not use the vote.
func (c *Cluster) remove(client *Client) {
	c.Clients = slices.DeleteFunc(c.Clients, func(o *Client) bool { return o == client })
}

// evictInsecure removes the clients without TLS. All nodes of a cluster share one configuration, so if one node uses
// TLS, clients without it do not belong to the cluster.
func (c *Cluster) evictInsecure() {
	c.Clients = slices.DeleteFunc(c.Clients, func(o *Client) bool {
		if !o.Secure {
			o.cluster = nil // its next message is refused
		}
		return !o.Secure
	})
}

// client returns the client with the given node ID, or nil.
func (c *Cluster) client(id uint32) *Client {
	if i := slices.IndexFunc(c.Clients, func(o *Client) bool { return o.ID == id }); i >= 0 {
		return c.Clients[i]
	}
	return nil
}

// hasGrantedToOthers reports whether the last vote of ffsplit has gone to a partition without the node. The saved
// holders do not count, because a file from a backup would make the true holder give up its vote.
func (c *Cluster) hasGrantedToOthers(id uint32) bool {
	return c.hasGranted && !slices.Contains(c.holders, id)
}

// keepsActive reports whether the partition that last held the vote wins a tie. The server or all clients must ask for
// that.
func (c *Cluster) keepsActive() bool {
	return c.forceKeepActive || !slices.ContainsFunc(c.Clients, func(o *Client) bool { return !o.KeepActive })
}

// tick repeats the decisions that are due. ffsplit has one for the cluster, and lms has one for each client.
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
