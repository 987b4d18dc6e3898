package vote

import "slices"

// This file decides whether a vote of ffsplit is exclusive. The winner of such a vote does not wait for the leases that
// earlier votes have given. test/safety/models/vote.pml checks the rules.

// recordGrant records that the vote goes to c.winner, which must not be nil.
func (c *Cluster) recordGrant() {
	c.holders = c.winner
	c.hasGranted = true
	if slices.Equal(c.winner, c.Clients[0].Config) {
		c.earlierHolders = nil // the nodes' own rule for changed votes covers a node that has been removed
	}
	c.earlierHolders = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.earlierHolders, c.winner))))
}

// isExclusive reports whether no node outside c.winner can still have a lease from the vote. All of those nodes must
// have released the vote.
//
// Only a pair qualifies. In a larger half, a node's lease can depend on the vote that another member has reported in a
// lease grant, and no promise covers that.
func (c *Cluster) isExclusive() bool {
	configured := c.Clients[0].Config
	isHalfOfPair := len(configured) == 2 && len(c.winner) == 1
	mayKeepLease := func(id uint32) bool { return !slices.Contains(c.winner, id) && !c.hasPromised[id] }
	return isHalfOfPair && !slices.ContainsFunc(slices.Concat(configured, c.earlierHolders), mayKeepLease)
}
