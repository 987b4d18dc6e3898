package quorum

import "slices"

// In a pair whose quorum device is down, a node that leaves cleanly *cedes* its vote to its peer. The peer then has
// quorum alone, and the node that has left has none until they meet again, not even with the device's vote.
//
// The node cedes in a view with both nodes, by Override.CededBy. That view's memory restricts the node at once. It lets
// the peer count alone only once it is settled, which needs the node's disk. The next view with both nodes ends the
// arrangement in the same two steps. test/safety/models/departure.pml checks this argument.
//
// This assumes that the disk of the node that has left does not go back in time. If it does, and the nodes are
// partitioned, and the device votes for that node, both nodes have quorum.

// CanCede reports whether these settings let a node cede its vote: they have that node, one other and a quorum device.
func (c Config) CanCede(id uint32) bool {
	_, isConfigured := c.Votes[id]
	return isConfigured && len(c.Votes) == 2 && c.DeviceVotes > 0
}

// awaitsPeer reports whether the only member has ceded its vote under m, not counting the predecessors of m. That
// outlasts a boot, and the removal of the device, because the peer may still run with the earlier settings.
func (c Config) awaitsPeer(members []uint32, m Memory) bool {
	return m.CededBy != 0 && len(c.Votes) > 1 && slices.Equal(members, []uint32{m.CededBy})
}

// awaitsPeerUnderAny is like awaitsPeer, but also checks the predecessors of m.
func (c Config) awaitsPeerUnderAny(members []uint32, m Memory) bool {
	return c.awaitsPeer(members, m) || m.Before != nil && c.awaitsPeerUnderAny(members, *m.Before)
}

// hasCededVote reports whether members include the node to which its peer has ceded its vote under m, not counting the
// predecessors of m. A boot ends that, because the memory on disk may predate the peer's return.
func (c Config) hasCededVote(members []uint32, m Memory) bool {
	isPeer := func(id uint32) bool { return id != m.CededBy && c.Votes[id] > 0 }
	return m.CededBy != 0 && !m.Booted && c.CanCede(m.CededBy) && slices.ContainsFunc(members, isPeer)
}

// keepsCededVote reports whether a view of members continues to use a ceded vote. It does not if the view in which the
// vote was ceded is not settled. This view would settle it without the absent node, which may not have stored it.
func (c Config) keepsCededVote(members []uint32, m Memory) bool {
	for b := m.Before; b != nil; b = b.Before {
		if b.CededBy != m.CededBy {
			return false
		}
	}
	return len(members) == 1 && c.hasCededVote(members, m)
}

// Unceded returns m as if no node had ceded its vote in it or in its predecessors.
func (m Memory) Unceded() Memory {
	m.CededBy = 0
	if m.Before != nil {
		m.Before = new(m.Before.Unceded())
	}
	return m
}
