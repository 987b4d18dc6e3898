package membership

import "slices"

// This file decides how long a proposer waits for other nodes.

// mismatchTicks returns the number of ticks since the installed view became outdated, or 0 if it is current.
func (c *Core) mismatchTicks() int {
	if c.mismatchSinceTick == noMismatch {
		return 0
	}
	return c.nowTick - c.mismatchSinceTick
}

// shouldDelayProposal reports whether this node should wait for other nodes before it proposes the members in want. A
// view that is formed too early leaves out healthy nodes, which may then be fenced. Each wait has a limit.
func (c *Core) shouldDelayProposal(want []Peer) bool {
	switch {
	case c.nowTick < c.noProposalUntilTick:
		return true
	case c.view == nil:
		return len(want) < len(c.cfg.Nodes) && c.awaitsFirstMembers(want)
	case c.omitsReachableMember(want):
		// That member and another have not connected yet, for example after a daemon restart during a short outage. Or
		// one of them is silent, and this node is about to lose it too.
		return c.mismatchTicks() < c.memberTicks()
	case c.hasLostMember():
		return false // the lost member's resources must be recovered
	case slices.ContainsFunc(want, c.hasLostDCFirst):
		return c.mismatchTicks() < c.toleranceTicks()+reconnectTicks
	}
	// Wait briefly for the hellos of new and returning nodes, so that they all join in one view change.
	expected := 1
	for p := range c.reachablePeers() {
		if c.isResponsive(p) {
			expected++
		}
	}
	return len(want) < expected && c.mismatchTicks() < c.responseTicks()
}

// hasLostMember reports whether another member of the installed view is unreachable in every incarnation.
func (c *Core) hasLostMember() bool {
	return slices.ContainsFunc(c.members(), func(m Peer) bool { return m != c.cfg.Self && !c.isReachable(m.ID) })
}

// hasLostDCFirst reports whether the candidate p is in another view, and has lost a DC that other members of that view
// still follow. A view with p but without them could cost p its quorum.
func (c *Core) hasLostDCFirst(p Peer) bool {
	if p == c.cfg.Self || c.isMember(p) {
		return false
	}
	h := c.peers[p.ID].hello
	if h.DC != 0 {
		return false
	}
	for other := range c.reachablePeers() {
		sharesView := other.hello != nil && other.hello.Ballot == h.Ballot && reaches(h, other.Peer)
		if sharesView && other.hello.DC != 0 && !c.isReachable(other.hello.DC) {
			return true
		}
	}
	return false
}

// omitsReachableMember reports whether want lacks a member that this node reaches and that may be running resources.
func (c *Core) omitsReachableMember(want []Peer) bool {
	for p := range c.reachablePeers() {
		if c.isResponsive(p) && c.isRunningMember(p.Peer) && !slices.Contains(want, p.Peer) {
			return true
		}
	}
	return false
}

// awaitsFirstMembers reports whether a node without a view should wait for nodes that are not in want.
//
// A restarted daemon waits for the members of its last quorate view for as long as its inherited lease lasts, because
// they may be in a short outage. It stops slightly earlier if it can renew that lease without them, perhaps with the
// vote of the quorum device.
func (c *Core) awaitsFirstMembers(want []Peer) bool {
	if !c.isRestarting() {
		return c.nowTick < startTicks || c.nodesStillArriving()
	}
	found := ids(want)
	inheritedLeaseEndsSoon := c.cfg.LeaseTicks > 0 && !c.isolated && c.nowTick >= c.cfg.LeaseTicks-helloTicks/2
	if inheritedLeaseEndsSoon && c.LeaseTerms().IsQuorum(found, c.deviceWillDecide(want)) {
		return false
	}
	isMissing := func(id uint32) bool { return c.peers[id] != nil && !slices.Contains(found, id) }
	switch {
	case !slices.ContainsFunc(c.cfg.Memory.Last, isMissing):
		return false
	case c.nowTick < startTicks:
		return true
	}
	return !c.isolated && c.nowTick < c.toleranceTicks()
}
