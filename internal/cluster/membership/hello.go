package membership

// This file builds hellos and handles the received ones.

// hello returns a hello with this node's view status and its reachable peers.
func (c *Core) hello() Message {
	m := c.viewStatus()
	m.Kind = Hello
	m.Reach = make([]Peer, 0, len(c.byID))
	for p := range c.reachablePeers() {
		m.Reach = append(m.Reach, p.Peer)
	}
	return m
}

// viewStatus returns the fields of a hello that describe this node and its view. Each node derives the next proposer
// from these fields, for itself as for its peers; see rankOf. A node that has had no view ranks as healthy.
func (c *Core) viewStatus() Message {
	m := Message{
		Promised:     c.promised,
		InfersHellos: c.isLargeCluster(),
		WasInView:    c.view != nil,
		Restarting:   c.isRestarting(),
		Leaving:      c.leaving,
		Vote:         c.device,
		Features:     c.Features(),
		FileID:       c.cfg.FileID,
		Impaired:     c.impaired && c.view != nil,
		Corosync:     c.corosyncNodes,
	}
	if !c.reportsView() {
		return m
	}
	m.describeView(c.view)
	// Stored tells the DC that this node's disk has the new quorum memory. With Settled, the DC announces that the
	// previous one no longer restricts quorum; see memory.go.
	if c.isMemorySettled() {
		m.Settled = c.phase.opened()
	} else {
		m.Stored = c.storedView
	}
	if !c.isDC() && !c.isReachable(m.DC) {
		m.DC = 0 // other nodes must not wait for an unreachable DC to propose
	}
	return m
}

// reportsView reports whether this node's hellos name its installed view. A DC that is proposing its next view still
// reports itself as the DC, so that it keeps its rank. A node that has promised to another node, or has stalled,
// reports no view.
func (c *Core) reportsView() bool {
	switch {
	case c.view == nil, c.stalled:
		return false
	case c.phase.closed():
		return c.isDC() && c.promised.Node == c.cfg.Self.ID
	}
	return true
}

// describeView sets the fields of a hello that name the sender's view.
func (m *Message) describeView(v *View) {
	m.Ballot = v.Ballot
	m.DC = v.DC
	m.Quorate = v.Quorum.Quorate
	m.Size = len(v.Members)
}

// Rebooted reports whether a message is a hello from a node that has no quorum in its view, or that has been in no view
// since it booted. Under two_node, such a node waits for its peer and cannot fence it.
func (m *Message) Rebooted() bool {
	lacksQuorum := m.DC != 0 && !m.Quorate
	hasJustBooted := !m.WasInView && !m.Restarting
	return m.Kind == Hello && (lacksQuorum || hasJustBooted)
}

// usesOtherConfig reports whether the sender of a hello uses a different configuration than this node. The hash of an
// incompatible release is not comparable.
func (c *Core) usesOtherConfig(m *Message) bool {
	return m.FileID != c.cfg.FileID && c.isCompatible(m)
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
	if !ok || r.Message.Kind != Hello || c.hasDevice() {
		return false
	}
	p := c.peers[r.From.ID]
	return p != nil && p.hello == r.Message
}

// onHello stores a peer's hello, and acts on what it shows about the peer's release, configuration and view.
func (c *Core) onHello(p *peer, m *Message) {
	p.helloTick = c.nowTick
	if c.isStaleHello(p, m) {
		return
	}
	if !reaches(p.hello, c.cfg.Self) && reaches(m, c.cfg.Self) {
		// The peer may have dropped hellos that arrived before it considered this node reachable. Without a reply, it
		// would not know who should propose until the next periodic hello.
		c.send(p.Peer, c.hello())
	}
	wasIncompatible := c.isIncompatible(p)
	p.hello = m
	if c.isIncompatible(p) != wasIncompatible {
		c.emit(IncompatibleChanged{})
	}
	c.compareConfig(p, m)
	if m.Settled && c.view != nil && m.Ballot == c.view.Ballot { // the DC has opened this node's view and settled it
		c.settleMemory()
		c.dropConfirmedVoteChange()
	} else if c.settleIfStored() {
		c.broadcastHello()
	}
	c.detectAbandonedView(p, m)
}

// compareConfig emits ConfigMismatch if the hello m shows that the peer's configuration has begun or ceased to differ
// from this node's. While it differs, the effect is repeated at each change of it, and periodically.
func (c *Core) compareConfig(p *peer, m *Message) {
	differs := c.usesOtherConfig(m)
	isRepeatDue := p.fileID != m.FileID || c.nowTick-p.lastMismatchTick >= mismatchRepeatTicks
	if differs != p.configDiffers || (differs && isRepeatDue) {
		p.configDiffers = differs
		p.lastMismatchTick = c.nowTick
		c.emit(ConfigMismatch{p.ID})
	}
	p.fileID = m.FileID
}

// detectAbandonedView checks whether the hello m comes from a member that is no longer in this node's view. The
// reachable nodes are unchanged in that case, so nothing else would cause a new view.
func (c *Core) detectAbandonedView(p *peer, m *Message) {
	if c.phase.closed() || !c.isMember(p.Peer) {
		return
	}
	isFromDC := p.ID == c.view.DC
	switch {
	case c.phase.opened() && m.Ballot != c.view.Ballot: // this node is the DC
		c.memberLeftView = true
		c.endIdle()
	case isFromDC && m.DC == p.ID && m.Ballot.Compare(c.view.Ballot) > 0:
		c.closeView() // the DC has formed a later view without this node, and will send a new Prepare
	case isFromDC && m.DC != p.ID && m.Promised.Compare(c.view.Ballot) >= 0:
		// The DC has stalled or has promised to another node. The others may be waiting for this node to propose.
		c.memberLeftView = true
		c.endIdle()
	}
}
