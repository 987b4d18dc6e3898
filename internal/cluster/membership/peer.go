package membership

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

// peer is this node's state for another node. All fields except leftIncarnation are reset when the peer's incarnation
// changes.
type peer struct {
	Peer
	// up is true while the peer is reachable in both directions. Reach events set and clear it, and a Bye message
	// clears it.
	up bool
	// leftIncarnation is the last incarnation that sent Bye. That incarnation never counts as reachable again.
	leftIncarnation uint64
	// fileID is the FileID in the peer's last hello.
	fileID uint64

	// lastMessageTick is the tick at which a message of any kind last arrived.
	lastMessageTick int

	// configDiffers is true if the peer's configuration differs from this node's. Hellos and Configure events set it.
	configDiffers bool
	// lastMismatchTick is the tick of the last ConfigMismatch effect for the peer.
	lastMismatchTick int
	// hello is the peer's last hello, received or inferred. It is nil if there is none since the peer became reachable.
	// The message may be shared, so it is replaced and never modified.
	hello *Message
	// helloTick is the tick at which a hello from the peer last arrived or was inferred.
	helloTick int
	// skipUntilTick excludes the peer from proposals after it has failed to respond. retryProposal sets it.
	skipUntilTick int
	// missedProposals counts the consecutive failures to respond, and lengthens that exclusion. A promise resets it.
	missedProposals int
}

// hasLeft reports whether the peer's newest incarnation has sent Bye.
func (p *peer) hasLeft() bool { return p.leftIncarnation != 0 && p.leftIncarnation == p.Incarnation }

// claimsDCRole reports whether the peer's last hello names the peer itself as the DC.
func (p *peer) claimsDCRole() bool { return p.hello != nil && p.hello.DC == p.ID }

// onReach records that a peer has become reachable or unreachable, and informs the other peers.
func (c *Core) onReach(ev Reach) {
	p := c.peers[ev.Peer.ID]
	switch {
	case p == nil:
		return // the node is not configured
	case ev.Up && ev.Peer.Incarnation == p.leftIncarnation:
		return // a daemon that has sent Bye never rejoins
	case !ev.Up && ev.Peer.Incarnation != p.Incarnation:
		return // the event is about an earlier incarnation
	}
	c.clearIncompatible(p)
	if ev.Peer.Incarnation != p.Incarnation {
		*p = peer{Peer: ev.Peer, leftIncarnation: p.leftIncarnation}
		c.lastArrivalTick = c.nowTick
	}
	if !ev.Up {
		c.markUnreachable(p)
		return
	}
	p.up = true
	c.announceArrival(p)
	if pr := c.proposal; pr != nil && pr.waiting[p.ID] {
		pr.resendTick = c.nowTick // the request may have been lost with the peer's previous stream
	}
}

// onBye records that a peer's daemon has left the cluster cleanly.
func (c *Core) onBye(p *peer) {
	c.clearIncompatible(p)
	p.leftIncarnation = p.Incarnation
	c.markUnreachable(p)
}

// markUnreachable discards a peer's hello, which can no longer be kept current, and informs the other peers.
func (c *Core) markUnreachable(p *peer) {
	p.up = false
	p.hello = nil
	c.announceLoss()
}

// setPeers adds and removes peers to match the configured nodes.
func (c *Core) setPeers(nodes []uint32) {
	for id := range c.peers {
		if !slices.Contains(nodes, id) {
			delete(c.peers, id)
		}
	}
	for _, id := range nodes {
		if id != c.cfg.Self.ID && c.peers[id] == nil {
			c.peers[id] = &peer{Peer: Peer{ID: id}}
		}
	}
	c.byID = slices.SortedFunc(maps.Values(c.peers), func(a, b *peer) int { return cmp.Compare(a.ID, b.ID) })
}

// reachablePeers iterates over the reachable peers in the order of their ids.
func (c *Core) reachablePeers() iter.Seq[*peer] {
	return func(yield func(*peer) bool) {
		for _, p := range c.byID {
			if p.up && !yield(p) {
				return
			}
		}
	}
}

// isReachable reports whether some incarnation of another node is reachable.
func (c *Core) isReachable(id uint32) bool {
	p := c.peers[id]
	return p != nil && p.up
}

// isPresent reports whether m is this daemon, or a peer that is reachable in the same incarnation.
func (c *Core) isPresent(m Peer) bool {
	if m == c.cfg.Self {
		return true
	}
	return c.isReachable(m.ID) && c.peers[m.ID].Peer == m
}

// hasDC reports whether the DC of the installed view is this node, or is still reachable in the same incarnation.
// c.view must not be nil.
func (c *Core) hasDC() bool {
	return slices.ContainsFunc(c.view.Members, func(m Peer) bool { return m.ID == c.view.DC && c.isPresent(m) })
}

// hasLeftCleanly reports whether the daemon m has sent Bye.
func (c *Core) hasLeftCleanly(m Peer) bool {
	p := c.peers[m.ID]
	return p != nil && p.leftIncarnation == m.Incarnation
}

func sortPeers(list []Peer) {
	slices.SortFunc(list, func(a, b Peer) int { return cmp.Compare(a.ID, b.ID) })
}
