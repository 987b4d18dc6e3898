package membership

import "slices"

// setDevice records this node's quorum device state, and broadcasts a hello if anything other than the vote's remaining
// time has changed.
func (c *Core) setDevice(d Device) {
	d.For = 0
	if c.device != d {
		c.device = d
		c.broadcastHello()
	}
}

// hasDevice reports whether a quorum device is configured.
func (c *Core) hasDevice() bool { return c.cfg.Quorum.DeviceVotes > 0 }

// anyDevice reports whether the quorum device state of any member satisfies the predicate.
func (c *Core) anyDevice(members []Peer, predicate func(Device) bool) bool {
	return c.hasDevice() && slices.ContainsFunc(members, func(m Peer) bool {
		if m == c.cfg.Self {
			return predicate(c.device)
		}
		p := c.peers[m.ID]
		return p != nil && p.hello != nil && predicate(p.hello.Vote)
	})
}

// deviceVotedFor reports whether the quorum device has given its vote to the membership that ring identifies.
func (c *Core) deviceVotedFor(members []Peer, ring Ballot) bool {
	return c.anyDevice(members, func(d Device) bool { return d.Votes && d.Ring == ring })
}

// deviceWillDecide reports whether any member can still expect a decision from the quorum device.
func (c *Core) deviceWillDecide(members []Peer) bool {
	return c.anyDevice(members, func(d Device) bool { return d.Decides })
}

// WithoutDeviceVote returns the members that do not receive the quorum device's vote themselves. The view counts that
// vote if any one member receives it.
func (c *Core) WithoutDeviceVote() (ids []uint32) {
	if c.view == nil || !c.hasDevice() {
		return nil
	}
	for i, m := range c.view.Members {
		if !c.anyDevice(c.view.Members[i:i+1], func(d Device) bool { return d.Votes }) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// deviceVoteChanged reports whether the installed view must be replaced because of the quorum device. That is the case
// if the vote differs from the one that the view counted, or if the view awaits a decision that can no longer arrive.
func (c *Core) deviceVoteChanged() bool {
	hasVote := c.deviceVotedFor(c.view.Members, c.view.Ring)
	if hasVote != c.view.Quorum.Device {
		return true
	}
	return c.view.AwaitsDevice && !hasVote && !c.deviceWillDecide(c.view.Members)
}

// ringID returns View.Ring for a proposal. It is the ring of the installed view if the members are the same and all of
// them come from that ring. Otherwise it is the proposal's ballot. The quorum device votes for a ring, so the view that
// is formed to count that vote must keep the ring.
func (c *Core) ringID(pr *proposal) Ballot {
	if c.view == nil || c.view.Ring.IsZero() || !slices.Equal(pr.members, c.view.Members) {
		return pr.ballot
	}
	for _, promise := range pr.promises {
		if promise.View == nil || promise.View.Ring != c.view.Ring {
			return pr.ballot
		}
	}
	return c.view.Ring
}
