package membership

import (
	"math"
	"slices"
)

// This file decides which nodes the next view should have, and whether the installed view needs a replacement.

// candidates returns the nodes that should form the next view as far as this node knows, sorted by id. They are this
// node and the participating peers, reduced to a set in which all nodes reach each other. The result is valid until the
// next call.
func (c *Core) candidates() []Peer {
	set := append(c.candidateBuf[:0], c.cfg.Self)
	for p := range c.reachablePeers() {
		if c.participates(p) && reaches(p.hello, c.cfg.Self) && c.isCompatible(p.hello) {
			set = append(set, p.Peer)
		}
	}
	c.candidateBuf = set
	hasOtherDC := func(p Peer) bool { return c.followsOtherDC(p, set) }
	if slices.ContainsFunc(set, hasOtherDC) {
		all := slices.Clone(set) // DeleteFunc overwrites set while it runs
		set = slices.DeleteFunc(set, func(p Peer) bool { return c.followsOtherDC(p, all) })
	}
	if !c.allConnected(set) {
		set = c.reduceToClique(set)
	}
	sortPeers(set)
	return set
}

// participates reports whether a peer takes part in the protocol: it has sent a hello recently, and it is not being
// skipped for failing to respond. Each proposal with a peer that does not respond would time out, and the cluster would
// have no DC meanwhile.
func (c *Core) participates(p *peer) bool {
	return p.hello != nil && c.isResponsive(p) && c.nowTick-p.helloTick <= c.helloTimeout(p)
}

// helloTimeout returns the maximum number of ticks allowed between two hellos from a peer. It detects a peer whose
// heartbeats arrive although its stream does not work. A member gets more time, because it may be fenced if it is left
// out. So does a peer in a large cluster, which sends fewer hellos.
func (c *Core) helloTimeout(p *peer) int {
	tolerance := max(c.toleranceTicks(), startTicks)
	switch {
	case c.isFellowFollower(p):
		// There is no timeout, because the DC decides on both memberships. nextDeadline adds to this value.
		return math.MaxInt - 1 - p.helloTick
	case c.view.Has(p.ID), c.isLargeCluster():
		return 10 * tolerance
	}
	return 2 * tolerance
}

// isFellowFollower reports whether this node and p are members of a valid view whose DC is a third, reachable node.
func (c *Core) isFellowFollower(p *peer) bool {
	if c.phase.closed() || !c.view.Has(p.ID) {
		return false
	}
	return p.ID != c.view.DC && !c.isDC() && c.hasDC()
}

// nextDeadline returns the earliest tick at which the passage of time alone can change the result of evaluate. That
// happens when a peer's hello times out, or when a skipped peer may be tried again.
func (c *Core) nextDeadline() int {
	until := math.MaxInt
	for p := range c.reachablePeers() {
		if p.hello == nil {
			continue
		}
		if c.isSilentSinceIsolation(p) {
			return c.nowTick // even a repeated hello ends the silence
		}
		until = min(until, p.helloTick+c.helloTimeout(p)+1)
		if p.skipUntilTick > c.nowTick {
			until = min(until, p.skipUntilTick)
		}
	}
	return until
}

// followsOtherDC reports whether p is in the view of a DC that is not in set. Such a peer ignores this node's proposals
// while it reaches that DC.
func (c *Core) followsOtherDC(p Peer, set []Peer) bool {
	if p == c.cfg.Self {
		return false
	}
	// A member of this node's own view gets time to notice that the DC is gone, unless this node loses its lease first.
	if c.isMember(p) && c.mismatchTicks() <= c.memberTicks() && !c.isolated {
		return false
	}
	dc := c.peers[p.ID].hello.DC
	followsDC := dc != 0 && dc != p.ID
	return followsDC && !slices.ContainsFunc(set, func(q Peer) bool { return q.ID == dc })
}

// isRunningMember reports whether p may be running resources as a member. Such a node gets more time, and is preferred
// to a newcomer, because it may be fenced if a view leaves it out. p must be this node or a reachable peer.
func (c *Core) isRunningMember(p Peer) bool {
	if c.view == nil {
		// This daemon has had no view, but the members of its predecessor's last quorate view have kept running.
		return c.isRestarting() && slices.Contains(c.cfg.Memory.Last, p.ID)
	}
	if !c.view.Has(p.ID) {
		return false
	}
	if p == c.cfg.Self || c.isMember(p) {
		return true
	}
	h := c.peers[p.ID].hello
	// The member has a new daemon. Its resources are gone only if it has booted, and has not been in a view since.
	return h == nil || h.Restarting || h.WasInView
}

// reaches reports whether the sender of the hello h reaches p in that incarnation. h may be nil.
func reaches(h *Message, p Peer) bool { return h != nil && slices.Contains(h.Reach, p) }

// viewIsCurrent reports whether the installed view has exactly the members in want and needs no replacement. It must
// not be called while this node has a proposal in progress.
func (c *Core) viewIsCurrent(want []Peer) bool {
	switch {
	case c.phase.closed(), c.promised != c.view.Ballot:
		return false
	case c.isDC() && c.phase == phaseInstalled:
		return false // the view can no longer open, for example because a member has promised to another proposer
	case c.memberLeftView, !slices.Equal(c.members(), want):
		return false
	}
	return !c.needsRecount() && !c.needsHealthyDC()
}

// needsHealthyDC reports whether this node should replace an impaired DC of the installed view. That DC cannot store
// the CIB. This node does not replace it if its own disk fails too.
func (c *Core) needsHealthyDC() bool {
	dc := c.peers[c.view.DC] // nil if this node is the DC
	isDCImpaired := dc != nil && dc.hello != nil && dc.hello.Impaired
	return isDCImpaired && !c.impaired
}

// isResponsive reports whether a peer is neither being skipped for missing a proposal, nor silent since this node
// became isolated.
func (c *Core) isResponsive(p *peer) bool {
	return p.skipUntilTick <= c.nowTick && !c.isSilentSinceIsolation(p)
}
