package membership

import "slices"

// This file decides when a node sends a hello, and to which peers.

// helloDue reports whether a periodic hello is due. common is Tick.Common.
func (c *Core) helloDue(common int) bool {
	return c.hellos.periodicDue(c.nowTick, common, c.helloInterval())
}

// helloInterval returns the number of ticks between periodic hellos.
func (c *Core) helloInterval() int {
	if !c.delaysHellos() {
		if c.isStable() {
			return 4 * helloTicks
		}
		return min(max(helloTicks, c.bootstrapPause()), 2*helloTicks)
	}
	if c.isStable() || (!c.isDC() && c.hasDC()) {
		return 8 * helloTicks // only the DC needs changes promptly, and they are sent to it directly
	}
	return 2 * helloTicks
}

// isStable reports whether this node and all reachable peers are in one current view. Periodic hellos carry no new
// information then, and can be sent less often.
func (c *Core) isStable() bool {
	if !c.Idle() || c.hasDevice() {
		return false
	}
	reached := 1
	for p := range c.reachablePeers() {
		if p.configDiffers { // the peer may need further hellos to reload its configuration
			return false
		}
		reached++
	}
	return reached == len(c.view.Members)
}

// broadcastHello sends a hello to every reachable peer. While a large cluster is starting, a node that is not a
// bootstrap candidate sends it only to the bootstrap candidates and to any DC.
func (c *Core) broadcastHello() {
	c.hellos.sent(c.nowTick)
	m := c.hello()
	toAll := !c.isBootstrapping() || c.isBootstrapCandidate(c.cfg.Self.ID)
	position := 0
	for p := range c.reachablePeers() {
		if toAll || position < bootstrapCandidates || p.claimsDCRole() {
			c.emit(Send{To: p.Peer, Message: &m})
		}
		position++
	}
}

// broadcastHelloThrottled broadcasts a hello now, or schedules it for pause ticks after the previous one. Without this
// limit, every node of a large cluster that starts or stops would send a hello to every peer for each change.
func (c *Core) broadcastHelloThrottled(pause int) {
	if !c.hellos.throttle(c.nowTick, pause) {
		c.broadcastHello()
	}
}

// announceArrival sends a hello to a peer that has become reachable, and informs the other peers. A member of a large
// cluster informs only the DC at once, because the DC admits new nodes.
func (c *Core) announceArrival(p *peer) {
	if c.delaysHellos() && c.hasDC() {
		c.send(p.Peer, c.hello())
		c.sendHelloToDC()
		c.scheduleHello(c.helloDelay())
		return
	}
	c.broadcastHelloThrottled(c.bootstrapPause())
	if c.needsOwnHello(p) {
		c.send(p.Peer, c.hello())
	}
}

// needsOwnHello reports whether a peer that has just arrived must not wait for a broadcast that may have been delayed.
// While a large cluster is starting, that applies only to pairs with a bootstrap candidate.
func (c *Core) needsOwnHello(p *peer) bool {
	if c.isBootstrapping() {
		return c.isBootstrapCandidate(c.cfg.Self.ID) || c.isBootstrapCandidate(p.ID)
	}
	return c.hellos.pending()
}

// scheduleHello makes sure that a hello is broadcast within the given number of ticks.
func (c *Core) scheduleHello(ticks int) { c.hellos.schedule(c.nowTick + ticks) }

// helloDelay returns the number of ticks by which a member of a large cluster may delay a hello to peers other than the
// next proposer. It returns 0 in a small cluster, before the first view, and if there is a quorum device.
func (c *Core) helloDelay() int {
	if c.view == nil || c.hasDevice() {
		return 0
	}
	return c.pauseTicks()
}

// delaysHellos reports whether this node is a member of a large cluster that delays and infers hellos. If so, c.view is
// not nil.
func (c *Core) delaysHellos() bool { return c.helloDelay() > 0 }

// sendHelloToDC sends a hello to the DC of the installed view, unless that is this node. hasDC must be true.
func (c *Core) sendHelloToDC() {
	if !c.isDC() {
		c.send(c.peers[c.view.DC].Peer, c.hello())
	}
}

// announceLoss informs the other peers that a peer has become unreachable. In a large cluster, only the DC is informed
// at once, because it forms the view without that peer. If the DC itself is lost, all peers are informed at the
// next tick, because any of them may be the next proposer.
func (c *Core) announceLoss() {
	switch {
	case !c.delaysHellos():
		c.broadcastHelloThrottled(min(c.bootstrapPause(), 1))
	case c.hasDC():
		c.sendHelloToDC()
		c.scheduleHello(c.helloDelay())
	default:
		c.scheduleHello(1)
	}
}

// announceView informs the peers of the view that this node has installed. Nodes outside the view may have to give up
// their own view because of it. In a large cluster, it skips the members that infer this hello; see inferMemberHellos.
// previous lists the members of the view before.
//
// The DC is not skipped if this node reaches a node that is still waiting to join. The DC cannot infer that connection,
// and might otherwise exclude this node in order to admit the other.
func (c *Core) announceView(previous []Peer) {
	if !c.delaysHellos() {
		c.broadcastHello()
		return
	}
	c.hellos.cancel()
	m := c.hello()
	reachesNewcomer := slices.ContainsFunc(m.Reach, func(p Peer) bool {
		return !c.isMember(p) && !slices.Contains(previous, p)
	})
	for p := range c.reachablePeers() {
		infersHello := c.isMember(p.Peer) && (p.hello == nil || p.hello.InfersHellos)
		needsReach := reachesNewcomer && p.ID == c.view.DC
		if !infersHello || needsReach {
			c.emit(Send{To: p.Peer, Message: &m})
		}
	}
}
