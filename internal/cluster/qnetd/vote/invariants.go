package vote

import (
	"slices"

	"gpcs/internal/base/invariant"
)

// Two partitions must never have the vote at the same time. Each algorithm checks that immediately before it sends an
// ACK, from Client.holdsACK, which no decision uses. After a violation, the server withholds the ACK and decides again.
// The nodes that have the vote keep it meanwhile.

// checkFFSplitGrant reports whether ffsplit may send an ACK to the nodes in c.winner.
func (c *Cluster) checkFFSplitGrant() bool {
	isRival := func(o *Client) bool { return o.holdsACK && !slices.Contains(c.winner, o.ID) }
	return invariant.Check(!slices.ContainsFunc(c.Clients, isRival),
		"ffsplit grants the vote only after all other nodes have released it")
}

// checkLMSGrant reports whether lms may send an ACK to a gpcs client. Clients that run corosync-qdevice are exempt; see
// freeVoteFor.
func (c *Cluster) checkLMSGrant(client *Client) bool {
	isRival := func(o *Client) bool { return o.holdsACK && o.announcesSilence() && o.Ring != client.Ring }
	return invariant.Check(!slices.ContainsFunc(c.Clients, isRival),
		"lms grants the vote only after the nodes in all other rings have released it")
}
