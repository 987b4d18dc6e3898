package membership

// Features describes what a node's gpcs release supports. During a rolling upgrade, a view works at the highest level
// that all its members support. A release raises the level if it changes messages or the CIB in a way that older
// releases cannot handle.
type Features struct {
	Level  int    `json:"level,omitempty"`  // highest supported feature level
	Oldest int    `json:"oldest,omitempty"` // lowest supported feature level
	Set    string `json:"set,omitempty"`    // crm_feature_set of the node's engine
	Name   string `json:"name,omitempty"`   // the node's name, if corosync.conf gives none
}

// Features returns this node's features. Oldest rises while its CIB has content that older releases would mishandle.
func (c *Core) Features() Features {
	f := c.cfg.Features
	if c.cfg.RequiredLevel != nil {
		f.Oldest = max(f.Oldest, min(c.cfg.RequiredLevel(), f.Level))
	}
	return f
}

// compatibleWith reports whether f and o have a feature level in common.
func (f Features) compatibleWith(o Features) bool { return f.Level >= o.Oldest && o.Level >= f.Oldest }

// isCompatible reports whether the sender of a hello has a feature level in common with this node.
func (c *Core) isCompatible(hello *Message) bool {
	return c.Features().compatibleWith(hello.Features)
}

// isIncompatible reports whether a peer is known to have no feature level in common with this node.
func (c *Core) isIncompatible(p *peer) bool { return p.hello != nil && !c.isCompatible(p.hello) }

// clearIncompatible emits IncompatibleChanged if the peer is incompatible. It must be called before the peer's hello is
// discarded.
func (c *Core) clearIncompatible(p *peer) {
	if c.isIncompatible(p) {
		c.emit(IncompatibleChanged{})
	}
}

// IncompatiblePeer is a reachable peer that cannot share a view with this node, because they have no feature level in
// common.
type IncompatiblePeer struct {
	Peer     uint32
	Features Features // features that the peer supports
}

// IncompatiblePeers returns the reachable peers that have no feature level in common with this node, sorted by id.
func (c *Core) IncompatiblePeers() []IncompatiblePeer {
	var out []IncompatiblePeer
	for p := range c.reachablePeers() {
		if c.isIncompatible(p) {
			out = append(out, IncompatiblePeer{p.ID, p.hello.Features})
		}
	}
	return out
}

// negotiate sets the feature level, the feature sets and the names in the view of a proposal that all members have
// promised to. All members support that level, because candidates are pairwise compatible.
func (c *Core) negotiate(v *View, pr *proposal) {
	all := map[uint32]Features{c.cfg.Self.ID: c.Features()}
	for id, promise := range pr.promises {
		all[id] = promise.Features
	}
	v.Level = c.Features().Level
	v.Sets = map[uint32]string{}
	v.Names = map[uint32]string{}
	for id, f := range all {
		v.Level = min(v.Level, f.Level)
		if f.Set != "" {
			v.Sets[id] = f.Set
		}
		if f.Name != "" {
			v.Names[id] = f.Name
		}
	}
}
