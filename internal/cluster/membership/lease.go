package membership

import (
	"slices"
	"time"

	"gpcs/internal/cluster/quorum"
)

// LeaseTerms specifies which nodes can grant this node its membership lease, and to which nodes this node grants one.
// Package lease applies the terms between the steps of the core.
type LeaseTerms struct {
	// View is the installed view, or nil. Its members grant each other leases.
	View *View
	// Votes and Memory decide whether a set of granting nodes is a quorum.
	Votes  quorum.Config
	Memory quorum.Memory
	// VoteChange is set if the last quorate view used other settings than Votes. Nodes do not form a quorum if the
	// other nodes may have one under those settings.
	VoteChange *quorum.Change
	// DeviceRefused is true if the quorum device has denied its vote to this view.
	// A vote that another member still reports does not count then.
	DeviceRefused bool
	// DeviceExclusive is true if the view may rely on an exclusive vote; see Device.Exclusive. Package node sets it.
	DeviceExclusive bool
	// Revoked ends the lease regardless of grants, because this node knows that it is excluded. That matters if its
	// clock stopped during a pause.
	Revoked bool
	// Tolerance is the tolerance that this node's own settings give. Package node sets it.
	Tolerance time.Duration
}

// Equal reports whether t and o are the same terms. Views and vote changes are compared by identity.
func (t LeaseTerms) Equal(o LeaseTerms) bool {
	switch {
	case t.View != o.View, t.Tolerance != o.Tolerance:
		return false
	case t.DeviceRefused != o.DeviceRefused, t.DeviceExclusive != o.DeviceExclusive, t.Revoked != o.Revoked:
		return false
	}
	return t.VoteChange == o.VoteChange && t.Memory.Equal(&o.Memory) && t.Votes.Equal(o.Votes)
}

// IsQuorum reports whether the given nodes form a quorum. device is true if the quorum device's vote counts.
func (t LeaseTerms) IsQuorum(ids []uint32, device bool) bool {
	if !t.Votes.IsQuorum(ids, t.Memory, device) {
		return false
	}
	othersMayHaveQuorum := t.VoteChange != nil && t.VoteChange.MaySplit(ids, device)
	return !othersMayHaveQuorum
}

// LeaseTerms returns the terms that apply until the next step.
func (c *Core) LeaseTerms() LeaseTerms {
	return LeaseTerms{
		View:          c.view,
		Votes:         c.cfg.Quorum,
		Memory:        c.memory,
		VoteChange:    c.voteChange,
		DeviceRefused: c.device.Refused,
		Revoked:       c.isRevoked(),
	}
}

// isRevoked returns LeaseTerms.Revoked.
func (c *Core) isRevoked() bool {
	switch {
	case c.view != nil && c.view.Quorum.Majority:
		return c.excludedByPeer()
	case c.hadQuorum():
		return false // as under two_node, another quorate view does not prove that this one has lost
	}
	// A resumed node of a pair forms a view of its own as soon as its peer drops it, before the peer's hello arrives.
	// Its lease continues in that view, as an inherited lease does before the first one.
	isPairWithDevice := c.hasDevice() && len(c.cfg.Nodes) == 2
	mayHoldLease := !c.isolated && (!c.lastQuorateBallot.IsZero() || c.cfg.LeaseTicks > 0)
	return isPairWithDevice && mayHoldLease && c.replacedByPeer()
}

// replacedByPeer reports whether the peer has quorum alone, in a view that is later than this node's last quorate view.
func (c *Core) replacedByPeer() bool {
	for p := range c.reachablePeers() {
		if h := p.hello; h != nil && h.Quorate && h.Size == 1 && h.Ballot.Compare(c.lastQuorateBallot) > 0 {
			return true
		}
	}
	return false
}

// setLease records that this node acquired or lost its lease. Losing the lease closes a quorate view, because the lease
// can be reacquired only in a later view.
func (c *Core) setLease(held bool) {
	if !held {
		c.leaseLostTick = c.nowTick
		if c.hadQuorum() && !c.phase.closed() {
			c.closeView()
			c.broadcastHello()
		}
	}
	if isolated := !held; isolated != c.isolated {
		c.isolated = isolated
		c.emit(Isolated{Now: isolated})
	}
}

// isSilentSinceIsolation reports whether a peer has sent no message for too long since this node lost its lease.
// The peer's last hello is then out of date, although its heartbeats may still arrive. If this node
// kept counting on the peer, it could wait for that peer's proposal or Install for a long time. It needs a view soon,
// because only a DC can apply no-quorum-policy to its resources.
//
// The peer stays silent once a view has left it out. Otherwise this node would close that view at once to propose to it.
func (c *Core) isSilentSinceIsolation(p *peer) bool {
	isInValidView := !c.phase.closed() && c.isMember(p.Peer)
	if !c.isolated || isInValidView {
		return false
	}
	return p.lastMessageTick <= c.leaseLostTick && c.nowTick-c.leaseLostTick > c.responseTicks()
}

// excludedByPeer reports whether a peer is in a later quorate view that this node did not promise to. Such a view
// cannot contain this node. c.view must not be nil.
func (c *Core) excludedByPeer() bool {
	for p := range c.reachablePeers() {
		h := p.hello
		isInLaterQuorateView := h != nil && h.Quorate && h.Ballot.Compare(c.view.Ballot) > 0
		if isInLaterQuorateView && !slices.Contains(c.promisedToPeers, h.Ballot) {
			return true
		}
	}
	return false
}
