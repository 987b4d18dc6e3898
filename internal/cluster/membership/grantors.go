package membership

import "slices"

// GrantorLevel is the first feature level at which a view can have grantors.
const GrantorLevel = 5

// IsGrantor reports whether a node is one of the view's grantors. v may be nil.
func (v *View) IsGrantor(id uint32) bool { return v != nil && slices.Contains(v.Grantors, id) }

// Separates reports whether two members rely on the view's grantors instead of monitoring each other directly. It
// assumes that a and b are members. v may be nil.
func (v *View) Separates(a, b uint32) bool {
	return v != nil && len(v.Grantors) > 0 && !v.IsGrantor(a) && !v.IsGrantor(b)
}

// hasGrantors reports whether this cluster is large enough to use grantors. A cluster with a quorum device never uses
// grantors, because all members must then learn promptly what the device has decided.
func (c *Core) hasGrantors() bool {
	return c.cfg.Grantors > 0 && c.cfg.PauseTicks > 0 && len(c.cfg.Nodes) >= c.cfg.LargeCluster && c.cfg.Quorum.DeviceVotes == 0
}

// chooseGrantors returns View.Grantors for a view that this node proposes. They are the DC, which must detect every
// failure, and the other members with the lowest ids, which are next in line to become DC. A view without quorum has no
// lease to delegate.
func (c *Core) chooseGrantors(v *View) []uint32 {
	if !c.hasGrantors() || v.Level < GrantorLevel || !v.Quorum.Quorate || len(v.Members) < c.cfg.Grantors+2 {
		return nil
	}
	grantors := []uint32{v.DC}
	for _, m := range v.Members {
		if m.ID != v.DC && len(grantors) < c.cfg.Grantors {
			grantors = append(grantors, m.ID)
		}
	}
	slices.Sort(grantors)
	return grantors
}

// isSeparatedFrom reports whether a peer is a member of the installed view with which this node exchanges no periodic
// hellos.
func (c *Core) isSeparatedFrom(p *peer) bool {
	return c.view.Separates(c.cfg.Self.ID, p.ID) && slices.Contains(c.view.Members, p.Peer)
}

// sendPeriodicHello sends the hello that repeats this node's state. In a stable view, a member that is not a grantor
// sends it to the grantors, and to one other member in round-robin order. That keeps each stream in use, so that a
// broken one is found.
func (c *Core) sendPeriodicHello() {
	if !c.view.Separates(c.cfg.Self.ID, c.cfg.Self.ID) || !c.isStable() {
		c.broadcastHello()
		return
	}
	c.hellos.sent(c.nowTick)
	c.helloTurn++
	m, turn := c.hello(), c.byID[(c.helloTurn+int(c.cfg.Self.ID%maxTurnOffset))%len(c.byID)]
	for p := range c.reachablePeers() {
		if p == turn || !c.isSeparatedFrom(p) {
			c.emit(Send{To: p.Peer, Message: &m})
		}
	}
}

// maxTurnOffset keeps the offset that a node derives from its id within the range of a 32-bit int.
const maxTurnOffset = 1 << 16
