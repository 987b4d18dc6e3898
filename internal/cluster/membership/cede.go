package membership

import "slices"

// This file decides when a node that is leaving a pair cedes its vote to its peer; see quorum/cede.go. Safety does not
// depend on that decision. It rests on the quorum memory, and on when that is settled.

// cedeLevel is the feature level from which nodes can cede their votes. An older node would not keep to that.
const cedeLevel = 9

// setLeaving records whether this node is about to leave, and informs its peer.
func (c *Core) setLeaving(now bool) {
	if c.leaving != now {
		c.leaving = now
		c.broadcastHello()
	}
}

// cedingPeer returns the other node if members are a whole pair in which a vote can be ceded, and nil otherwise.
func (c *Core) cedingPeer(members []Peer) *peer {
	if len(members) != 2 || !c.cfg.Quorum.CanCede(c.cfg.Self.ID) {
		return nil
	}
	p := c.byID[0]
	if !slices.Contains(members, p.Peer) || p.hello == nil || c.usesOtherConfig(p.hello) {
		return nil
	}
	if min(c.cfg.Features.Level, p.hello.Features.Level) < cedeLevel {
		return nil
	}
	return p
}

// needsCededVote reports whether a node of a pair, whose quorum device state is d, has quorum alone only with a ceded
// vote.
func (c *Core) needsCededVote(id uint32, d Device) bool {
	hasDeviceVote := d.Votes && d.Decides // a vote that has outlasted its connection would end with the next view
	return c.cfg.Quorum.Votes[id] > 0 && !c.cfg.Quorum.IsQuorum([]uint32{id}, c.memory.Unceded(), hasDeviceVote)
}

// cedingMember returns the member that should cede its vote in a view of members, or 0. A node that has ceded its vote
// cannot start without its peer, so it cedes only if the peer stays, and would otherwise lose quorum.
func (c *Core) cedingMember(members []Peer) uint32 {
	switch p := c.cedingPeer(members); {
	case p == nil, c.leaving == p.hello.Leaving:
	case c.leaving && c.needsCededVote(p.ID, p.hello.Vote):
		return c.cfg.Self.ID
	case p.hello.Leaving && c.needsCededVote(c.cfg.Self.ID, c.device):
		return p.ID
	}
	return 0
}

// CanCede reports whether the members of the installed view are a pair in which a vote can be ceded.
func (c *Core) CanCede() bool { return c.cedingPeer(c.members()) != nil }

// IsPeerLeaving reports whether this node must confirm that it still reaches the device, because its peer is leaving.
func (c *Core) IsPeerLeaving() bool {
	p := c.cedingPeer(c.members())
	return p != nil && p.hello.Leaving
}

// MayHaveToCede reports whether only a vote of the device that the peer has yet to confirm keeps this node from ceding
// its own. That ends with the confirmation, or when the peer's vote lapses.
func (c *Core) MayHaveToCede() bool {
	p := c.cedingPeer(c.members())
	if p == nil || p.hello.Leaving || p.hello.Vote.Confirmed {
		return false
	}
	return c.needsCededVote(p.ID, Device{}) && !c.needsCededVote(p.ID, p.hello.Vote)
}

// cedingMemberChanged reports whether the installed view must be replaced, because a member should cede its vote or
// take it back.
func (c *Core) cedingMemberChanged() bool {
	return c.cedingMember(c.view.Members) != c.view.Override.CededBy
}

// IsCeding reports whether this node is leaving, and its peer would lose quorum if it did so now. That ends when a view
// in which this node cedes its vote is installed on both nodes, and its memory is on this node's disk.
func (c *Core) IsCeding() bool {
	if c.view == nil || c.cedingMember(c.view.Members) != c.cfg.Self.ID {
		return false
	}
	hasCeded := c.memory.CededBy == c.cfg.Self.ID && c.storedView == c.view.Ballot
	return !hasCeded || !c.Open()
}

// bye returns the message with which this node leaves.
func (c *Core) bye() Message {
	if c.memory.CededBy != c.cfg.Self.ID {
		return Message{Kind: Bye}
	}
	return Message{Kind: Bye, Stored: c.storedView}
}

// acceptCededVote settles the memory if the Bye m shows that its sender has stored that it cedes its vote. Without that
// write, the sender could reboot and get quorum with the device. This node's own disk does not matter, because the
// ceded vote ends with a boot.
func (c *Core) acceptCededVote(p *peer, m *Message) {
	if c.view != nil && c.memory.CededBy == p.ID && m.Stored == c.view.Ballot {
		c.settleMemory()
	}
}
