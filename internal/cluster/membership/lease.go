package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// LeaseLevel is the first feature level at which heartbeats grant membership leases.
const LeaseLevel = 4

// LeaseTerms specifies which nodes can grant this node its membership lease, and to which nodes this node grants one.
// Package lease applies the terms between the steps of the core.
type LeaseTerms struct {
	// View is the installed view, or nil. Its members grant each other leases.
	View *View
	// Votes and Memory decide whether a set of grantors is a quorum.
	Votes  quorum.Config
	Memory quorum.Memory
	// VoteChange is set if the last quorate view used other settings than Votes. Grantors do not form a quorum if the
	// other nodes may have one under those settings.
	VoteChange *quorum.Change
	// DeviceRefused is true if the quorum device has denied its vote to this view.
	// A vote that another member still reports does not count then.
	DeviceRefused bool
	// DeviceBorrowed is true if the quorum device's vote counts because this node or a reachable peer has it.
	// It is only set below LeaseLevel, where heartbeats may not carry the vote.
	DeviceBorrowed bool
	// Revoked ends the lease regardless of grants, because this node knows or must assume that
	// it is excluded. That matters if its clock stopped during a pause, and below LeaseLevel,
	// where a peer may keep acknowledging a node that it has excluded.
	Revoked bool
	// Starting is true before the first view if a large cluster is starting. Nothing depends on frequent heartbeats then.
	Starting bool
	// Hubs is the number of grantors that the first view will have. It is 0 unless Starting is true.
	Hubs int
}

// Equal reports whether t and o are the same terms. Views and vote changes are compared by identity.
func (t LeaseTerms) Equal(o LeaseTerms) bool {
	return t.View == o.View && t.DeviceRefused == o.DeviceRefused && t.DeviceBorrowed == o.DeviceBorrowed && t.Revoked == o.Revoked &&
		t.Starting == o.Starting && t.Hubs == o.Hubs && t.VoteChange == o.VoteChange &&
		t.Memory.Equal(&o.Memory) && t.Votes.Equal(o.Votes)
}

// IsQuorum reports whether the given grantors form a quorum. device is true if the quorum device's vote counts.
func (t LeaseTerms) IsQuorum(ids []uint32, device bool) bool {
	return t.Votes.IsQuorum(ids, t.Memory, device) && (t.VoteChange == nil || !t.VoteChange.MaySplit(ids, device))
}

// LeaseTerms returns the terms that apply until the next step.
func (c *Core) LeaseTerms() LeaseTerms {
	t := LeaseTerms{View: c.view, Votes: c.cfg.Quorum, Memory: c.memory, VoteChange: c.voteChange,
		DeviceRefused: c.device.Refused}
	switch {
	case c.view == nil:
		if t.Starting = c.hasGrantors() && c.bootstrapPause() > 0; t.Starting {
			t.Hubs = c.cfg.Grantors
		}
	case c.view.Level < LeaseLevel:
		t.DeviceBorrowed = c.hasDeviceVote()
		t.Revoked = !c.cfg.Quorum.TwoNode && c.excludedByPeer() || c.cutOffFromDC()
	case c.view.Quorum.Majority:
		t.Revoked = c.excludedByPeer()
	}
	return t
}

// setLease records that this node acquired or lost its lease. Losing the lease closes a quorate view, because the lease
// can be reacquired only in a later view.
func (c *Core) setLease(held bool) {
	if !held {
		c.leaseLostTick = c.nowTick
		if c.view != nil && c.view.Quorum.Quorate && !c.phase.closed() {
			c.closeView()
			c.broadcastHello()
		}
	}
	if c.isolated == held {
		c.isolated = !held
		c.emit(Isolated{Now: c.isolated})
	}
}

// unresponsive reports whether a peer has sent no message for too long since this node lost its lease and closed its
// view. The peer's last hello is then out of date, although its heartbeats may still arrive. This node must form its
// own view to stop its resources.
func (c *Core) unresponsive(p *peer) bool {
	return c.isolated && c.phase.closed() && p.lastMessageTick <= c.leaseLostTick && c.nowTick-c.leaseLostTick > c.cfg.ResponseTicks
}

// excludedByPeer reports whether a peer is in a later quorate view that this node did not promise to.
func (c *Core) excludedByPeer() bool {
	for p := range c.reachablePeers() {
		if h := p.hello; h != nil && h.Quorate && h.Ballot.Compare(c.view.Ballot) > 0 && h.Ballot != c.promisedToPeer {
			return true
		}
	}
	return false
}

// cutOffFromDC reports whether the DC has been unreachable for Config.CutOffTicks and may have formed a quorate view
// without this node.
func (c *Core) cutOffFromDC() bool {
	if c.view.DC == c.cfg.Self.ID || c.mismatchTicks() < c.cfg.CutOffTicks || c.isReachable(c.view.DC) {
		return false
	}
	dc := c.peers[c.view.DC]
	return dc == nil || c.nowTick-dc.lostTick >= c.cfg.CutOffTicks && !c.lostByQuorum(dc.Peer)
}

// lostByQuorum reports whether this node and the other nodes that cannot reach a peer have quorum together. If so, that
// peer cannot form a quorate view.
func (c *Core) lostByQuorum(lost Peer) bool {
	if c.cfg.Quorum.TwoNode {
		return false
	}
	in := []uint32{c.cfg.Self.ID}
	for p := range c.reachablePeers() {
		if p.hello != nil && !reaches(p.hello, lost) {
			in = append(in, p.ID)
		}
	}
	slices.Sort(in)
	return c.cfg.Quorum.IsQuorum(in, c.memory, c.hasDeviceVote())
}
