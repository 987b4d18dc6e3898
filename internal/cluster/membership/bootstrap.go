package membership

import "slices"

// This file decides how long a starting large cluster waits before its first view, and which node proposes that view.

// bootstrapCandidates is how many nodes, counted from the lowest id, receive all hellos while a large cluster is
// starting. The first of them proposes the first view, and the others take over if it cannot.
const bootstrapCandidates = 3

// isBootstrapCandidate reports whether fewer than bootstrapCandidates reachable peers have a lower id than the node.
func (c *Core) isBootstrapCandidate(id uint32) bool {
	lower := 0
	for p := range c.reachablePeers() {
		if p.ID < id {
			lower++
		}
	}
	return lower < bootstrapCandidates
}

// isBootstrapping reports whether this node is in a large cluster, and has been in no view since it booted.
func (c *Core) isBootstrapping() bool { return c.bootstrapPause() > 0 }

// bootstrapPause returns the minimum number of ticks between hellos that announce new peers. It is nonzero only before
// this node's first view in a large cluster. It is 0 for a node that is in a view or whose daemon has restarted,
// because other nodes' decisions depend on the hellos of such a node.
func (c *Core) bootstrapPause() int {
	if c.view != nil || c.isRestarting() {
		return 0
	}
	return c.pauseTicks()
}

// nodesStillArriving reports whether the nodes of a large cluster are still starting one after another. Forming a view
// for each intermediate set would take processor time that the remaining nodes need to start. The result is false if a
// peer's daemon has restarted with its resources running, because that peer must learn quickly whether it has quorum.
func (c *Core) nodesStillArriving() bool {
	if !c.isBootstrapping() || !c.expectsMoreNodes() {
		return false
	}
	for p := range c.reachablePeers() {
		if p.hello != nil && p.hello.Restarting {
			return false
		}
	}
	return true
}

// expectsMoreNodes reports whether there is a sign that more nodes are about to arrive. Each sign counts only for a
// limited time after this daemon's start.
func (c *Core) expectsMoreNodes() bool {
	arrivalDeadline := startTicks + c.pauseTicks()*helloTicks
	hasRecentArrival := c.nowTick-c.lastArrivalTick <= helloTicks+c.pauseTicks()
	switch {
	case hasRecentArrival && c.nowTick < arrivalDeadline:
		return true
	case c.nowTick >= max(arrivalDeadline, connectTicks):
		return false
	}
	return c.peerIsConnecting() || c.lacksMostNodes()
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
	isConnecting := func(p *peer) bool { return !p.up && c.cfg.Hears(p.ID) }
	return c.cfg.Hears != nil && slices.ContainsFunc(c.byID, isConnecting)
}

// awaitsMissingNodes reports whether this node is waiting for more nodes before the first view of a large cluster,
// regardless of what the hellos of the present nodes contain. It lets evaluate skip the computation of the candidates.
func (c *Core) awaitsMissingNodes() bool {
	if !c.isBootstrapping() {
		return false
	}
	if c.nowTick >= startTicks && !c.nodesStillArriving() {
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
	if !c.isBootstrapping() || c.cfg.Self.ID < p.ID {
		return false
	}
	if !c.participates(p) || !reaches(p.hello, c.cfg.Self) {
		return false
	}
	for q := range c.reachablePeers() {
		if q != p && c.participates(q) && c.isBetterProposer(q.Peer, p.Peer) {
			return false
		}
	}
	return true
}
