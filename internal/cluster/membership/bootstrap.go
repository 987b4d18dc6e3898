package membership

import (
	"slices"
)

// This file decides how long a starting large cluster waits before its first view, and which node proposes that view.

// nodesStillArriving reports whether the nodes of a large cluster are still starting one after another. Forming a view
// for each intermediate set would take processor time that the remaining nodes need to start. The result is false if a
// peer's daemon has restarted with its resources running, because that peer must learn quickly whether it has quorum.
func (c *Core) nodesStillArriving() bool {
	if c.bootstrapPause() == 0 {
		return false
	}
	limit := startTicks + c.pauseTicks()*helloTicks
	recentArrival := c.nowTick < limit && c.nowTick-c.lastArrivalTick <= helloTicks+c.pauseTicks()
	if !recentArrival && (c.nowTick >= max(limit, connectTicks) || !c.peerIsConnecting() && !c.lacksMostNodes()) {
		return false
	}
	for p := range c.reachablePeers() {
		if p.hello != nil && p.hello.Restarting {
			return false
		}
	}
	return true
}

// lacksMostNodes reports whether this node reaches at most half of the nodes, and no node that has been in a view.
// A node that started slightly early would otherwise form a view, and then admit the others one by one.
func (c *Core) lacksMostNodes() bool {
	present := 1
	for p := range c.reachablePeers() {
		if p.hello != nil && p.hello.WasInView {
			return false
		}
		present++
	}
	return 2*present <= len(c.cfg.Nodes)
}

// peerIsConnecting reports whether this node hears a peer that has no stream with it yet.
func (c *Core) peerIsConnecting() bool {
	return c.cfg.Hears != nil && slices.ContainsFunc(c.byID, func(p *peer) bool { return !p.up && c.cfg.Hears(p.ID) })
}

// awaitsMissingNodes reports whether this node is waiting for more nodes before the first view of a large cluster,
// regardless of what the hellos of the present nodes contain. It lets evaluate skip the computation of the candidates.
func (c *Core) awaitsMissingNodes() bool {
	if c.bootstrapPause() == 0 || c.isRestarting() || c.nowTick >= startTicks && !c.nodesStillArriving() {
		return false
	}
	present := 1
	for p := range c.reachablePeers() {
		if p.hello != nil {
			present++
		}
	}
	return present < len(c.cfg.Nodes)
}

// isBootstrapProposer reports whether a peer should propose the first view of a large cluster. It compares only ranks
// and ids, because at that stage most nodes receive too few hellos to compute the candidates.
func (c *Core) isBootstrapProposer(p *peer) bool {
	if c.bootstrapPause() == 0 || !c.participates(p) || !reaches(p.hello, c.cfg.Self) || c.cfg.Self.ID < p.ID {
		return false
	}
	for q := range c.reachablePeers() {
		if q != p && c.participates(q) && (c.rankOf(q.Peer).outranks(c.rankOf(p.Peer)) || q.ID < p.ID && !c.rankOf(p.Peer).outranks(c.rankOf(q.Peer))) {
			return false
		}
	}
	return true
}
