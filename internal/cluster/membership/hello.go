package membership

import "slices"

// helloDue reports whether a periodic hello is due. common is Tick.Common.
func (c *Core) helloDue(common int) bool {
	interval := min(max(helloTicks, c.bootstrapPause()), 2*helloTicks)
	switch {
	case c.helloDelay() > 0 && (c.isStable() || c.view.DC != c.cfg.Self.ID && c.hasDC()):
		interval = 8 * helloTicks // only the DC needs changes promptly, and they are sent to it directly
	case c.isStable():
		interval = 4 * helloTicks
	case c.helloDelay() > 0:
		interval = 2 * helloTicks
	}
	return c.hellos.periodicDue(c.nowTick, common, interval)
}

// isStable reports whether this node and all reachable peers are in one current view. Periodic hellos carry no new
// information then, and can be sent less often.
func (c *Core) isStable() bool {
	if !c.Idle() || c.cfg.Quorum.DeviceVotes > 0 {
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
	candidatesOnly, n := c.bootstrapPause() > 0 && c.ownPosition() >= bootstrapCandidates, 0
	for p := range c.reachablePeers() {
		if !candidatesOnly || n < bootstrapCandidates || p.hello != nil && p.hello.DC == p.ID {
			c.emit(Send{To: p.Peer, Message: &m})
		}
		n++
	}
}

// bootstrapCandidates is how many nodes, counted from the lowest id, receive all hellos while a large cluster is
// starting. The first of them proposes the first view, and the others take over if it cannot.
const bootstrapCandidates = 3

// ownPosition returns the number of reachable peers whose id is lower than this node's.
func (c *Core) ownPosition() int { return c.positionOf(&peer{Peer: c.cfg.Self}) }

func (c *Core) positionOf(p *peer) (n int) {
	for q := range c.reachablePeers() {
		if q.ID < p.ID {
			n++
		}
	}
	return n
}

// bootstrapPause returns the minimum number of ticks between hellos that announce new peers. It is nonzero only before
// this node's first view in a large cluster. It is 0 for a node that is in a view or whose daemon has restarted,
// because other nodes' decisions depend on the hellos of such a node.
func (c *Core) bootstrapPause() int {
	if c.view != nil || c.isRestarting() {
		return 0
	}
	return c.pauseTicks()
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
	if c.helloDelay() > 0 && c.hasDC() {
		c.send(p.Peer, c.hello(), false)
		c.sendHelloToDC()
		c.scheduleHello(c.helloDelay())
		return
	}
	c.broadcastHelloThrottled(c.bootstrapPause())
	if c.bootstrapPause() > 0 && (c.ownPosition() < bootstrapCandidates || c.positionOf(p) < bootstrapCandidates) ||
		c.bootstrapPause() == 0 && c.hellos.pending() {
		c.send(p.Peer, c.hello(), false)
	}
}

// scheduleHello makes sure that a hello is broadcast within the given number of ticks.
func (c *Core) scheduleHello(ticks int) { c.hellos.schedule(c.nowTick + ticks) }

// helloDelay returns the number of ticks by which a member of a large cluster may delay a hello to peers other than the
// next proposer. It returns 0 in a small cluster, before the first view, and if there is a quorum device.
func (c *Core) helloDelay() int {
	if c.view == nil || c.cfg.Quorum.DeviceVotes > 0 {
		return 0
	}
	return c.pauseTicks()
}

// hasDC reports whether the DC of the installed view is this node, or is still reachable in the same incarnation.
func (c *Core) hasDC() bool {
	return slices.ContainsFunc(c.view.Members, func(m Peer) bool {
		return m.ID == c.view.DC && (m == c.cfg.Self || c.isReachable(m.ID) && c.peers[m.ID].Peer == m)
	})
}

// sendHelloToDC sends a hello to the DC of the installed view, unless that is this node.
func (c *Core) sendHelloToDC() {
	if c.view.DC != c.cfg.Self.ID {
		c.send(c.peers[c.view.DC].Peer, c.hello(), false)
	}
}

// announceLoss informs the other peers that a peer has become unreachable. In a large cluster, only the DC is informed
// at once, because it forms the view without that peer. If the DC itself is lost, all peers are informed at the
// next tick, because any of them may be the next proposer.
func (c *Core) announceLoss() {
	switch {
	case c.helloDelay() == 0:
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
	if c.helloDelay() == 0 {
		c.broadcastHello()
		return
	}
	c.hellos.cancel()
	m := c.hello()
	reachesNewcomer := slices.ContainsFunc(m.Reach, func(p Peer) bool {
		return !slices.Contains(c.view.Members, p) && !slices.Contains(previous, p)
	})
	for p := range c.reachablePeers() {
		if p.hello != nil && !p.hello.InfersHellos || !slices.Contains(c.view.Members, p.Peer) || reachesNewcomer && p.ID == c.view.DC {
			c.emit(Send{To: p.Peer, Message: &m})
		}
	}
}

// inferMemberHellos updates the stored hello of each member to what that member would send after installing the view.
// It applies only in a large cluster, where exchanging these hellos would cost more than forming the view. The
// inference is valid because the proposer has checked that all members reach each other.
func (c *Core) inferMemberHellos() {
	if c.helloDelay() == 0 {
		return
	}
	for _, m := range c.view.Members {
		p := c.peers[m.ID]
		if m == c.cfg.Self || p == nil || p.Peer != m || !p.up || p.hello != nil && p.hello.Promised.Compare(c.view.Ballot) >= 0 {
			continue // a hello that was sent after the promise is already current
		}
		// If a member has not sent a hello yet, it omitted the hello on purpose, so it supports inferred hellos.
		h := Message{Kind: Hello, InfersHellos: true, Features: Features{Level: c.view.Level}, FileID: c.cfg.FileID}
		if p.hello != nil {
			h = *p.hello
		}
		h.Ballot, h.Promised, h.DC, h.Quorate, h.Size = c.view.Ballot, c.view.Ballot, c.view.DC, c.view.Quorum.Quorate, len(c.view.Members)
		h.Settled, h.WasInView, h.Restarting, h.Reach = false, true, false, union(c.view.Members, h.Reach)
		p.hello, p.helloTick = &h, c.nowTick
	}
}

// union merges two peer lists that are sorted by id. If an id is in both, the entry from list is kept.
func union(list, more []Peer) []Peer {
	out := make([]Peer, 0, len(list)+1)
	for _, p := range more {
		for len(list) > 0 && list[0].ID <= p.ID {
			out, list = append(out, list[0]), list[1:]
		}
		if len(out) == 0 || out[len(out)-1].ID != p.ID {
			out = append(out, p)
		}
	}
	return append(out, list...)
}

// isStaleHello reports whether a member of a large cluster sent a hello before it promised to the installed view. Such
// a hello can arrive after the Install, which travels on a different stream.
func (c *Core) isStaleHello(p *peer, m *Message) bool {
	return c.helloDelay() > 0 && m.Promised.Compare(c.view.Ballot) < 0 && slices.Contains(c.view.Members, p.Peer)
}

// hello returns a hello with this node's view status and its reachable peers.
func (c *Core) hello() Message {
	m := c.viewStatus()
	m.Kind, m.Reach = Hello, make([]Peer, 0, len(c.byID))
	for p := range c.reachablePeers() {
		m.Reach = append(m.Reach, p.Peer)
	}
	return m
}

// viewStatus returns the fields of a hello that describe this node and its view. A DC that is proposing its next view
// still reports itself as the DC. A node that has promised to another node, or has stalled, reports no view.
func (c *Core) viewStatus() Message {
	m := Message{Promised: c.promised, InfersHellos: c.pauseTicks() > 0, WasInView: c.view != nil, Restarting: c.isRestarting(),
		Vote: c.device, Features: c.cfg.Features, FileID: c.cfg.FileID, Impaired: c.impaired && c.view != nil, Corosync: c.corosyncNodes}
	if c.view == nil || c.stalled {
		return m
	}
	if !c.phase.closed() || (c.view.DC == c.cfg.Self.ID && c.promised.Node == c.cfg.Self.ID) {
		m.Ballot, m.DC = c.view.Ballot, c.view.DC
		m.Quorate, m.Size = c.view.Quorum.Quorate, len(c.view.Members)
		if m.Settled = c.phase.opened() && c.memory.Before == nil; c.memory.Before != nil {
			m.Stored = c.storedView
		}
		if m.DC != c.cfg.Self.ID && !c.isReachable(m.DC) {
			m.DC = 0 // other nodes must not wait for an unreachable DC to propose
		}
	}
	return m
}

// Rebooted reports whether a message is a hello from a node that has no quorum in its view, or that has been in no view
// since it booted. Under two_node, such a node waits for its peer and cannot fence it.
func (m *Message) Rebooted() bool {
	return m.Kind == Hello && (m.DC != 0 && !m.Quorate || !m.WasInView && !m.Restarting)
}

// clearIncompatible emits IncompatibleChanged if the peer is incompatible. It must be called before the peer's hello is
// discarded.
func (c *Core) clearIncompatible(p *peer) {
	if p.hello != nil && !c.cfg.Features.compatibleWith(p.hello.Features) {
		c.emit(IncompatibleChanged{})
	}
}

// usesOtherConfig reports whether the sender of a hello uses a different configuration than this node. The hash of an
// incompatible release is not comparable.
func (c *Core) usesOtherConfig(m *Message) bool {
	return m.FileID != c.cfg.FileID && c.cfg.Features.compatibleWith(m.Features)
}

// ConfigMismatches returns the sorted ids of the reachable peers that use a different configuration than this node.
func (c *Core) ConfigMismatches() []uint32 {
	var out []uint32
	for p := range c.reachablePeers() {
		if p.hello != nil && c.usesOtherConfig(p.hello) {
			out = append(out, p.ID)
		}
	}
	return out
}

// isRepeatedHello reports whether an event delivers the same hello that is already stored for its sender. Such an event
// has no more effect than a tick. The comparison is by pointer, because the caller's decoder reuses identical hellos.
func (c *Core) isRepeatedHello(ev Event) bool {
	r, ok := ev.(Receive)
	if !ok || r.Message.Kind != Hello || c.cfg.Quorum.DeviceVotes > 0 {
		return false
	}
	p := c.peers[r.From.ID]
	return p != nil && p.hello == r.Message
}

// onHello stores a peer's hello. It also detects members that are no longer in this node's view.
func (c *Core) onHello(p *peer, m *Message) {
	if c.isStaleHello(p, m) {
		p.helloTick = c.nowTick
		return
	}
	if !reaches(p.hello, c.cfg.Self) && reaches(m, c.cfg.Self) {
		// The peer may have dropped hellos that arrived before it considered this node reachable. Without a reply, it
		// would not know who should propose until the next periodic hello.
		c.send(p.Peer, c.hello(), false)
	}
	if before := p.hello; c.cfg.Features.compatibleWith(m.Features) != (before == nil || c.cfg.Features.compatibleWith(before.Features)) {
		c.emit(IncompatibleChanged{})
	}
	p.hello, p.helloTick = m, c.nowTick
	if d := c.usesOtherConfig(m); p.fileID != m.FileID && d || p.configDiffers != d || d && c.nowTick-p.lastMismatchTick >= 4*helloTicks {
		p.configDiffers, p.lastMismatchTick = d, c.nowTick
		c.emit(ConfigMismatch{p.ID})
	}
	p.fileID = m.FileID
	if m.Settled && c.view != nil && m.Ballot == c.view.Ballot {
		c.settleMemory()
		c.dropConfirmedVoteChange()
	} else if c.settleIfStored() {
		c.broadcastHello()
	}
	switch {
	case c.phase.closed() || !slices.Contains(c.view.Members, p.Peer):
	case c.phase.opened() && m.Ballot != c.view.Ballot:
		c.memberLeftView, c.idleUntilTick = true, 0
	case c.view.DC == p.ID && m.DC == p.ID && m.Ballot.Compare(c.view.Ballot) > 0:
		c.closeView() // the DC has formed a later view without this node, and will send a new Prepare
	case c.view.DC == p.ID && m.DC != p.ID && m.Promised.Compare(c.view.Ballot) >= 0:
		// The DC has stalled or has promised to another node. The others may be waiting for this node to propose.
		c.memberLeftView, c.idleUntilTick = true, 0
	}
}
