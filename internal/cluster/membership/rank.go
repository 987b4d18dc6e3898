package membership

// This file decides which node proposes the next view, and so becomes its DC.

// rank orders the nodes that could propose the next view. The criteria, in order of precedence, are: a healthy disk,
// being a DC, a quorate view, a larger view, and having been in a view. The lower id breaks ties. A DC therefore keeps
// its role when nodes join, and the DC of the quorate or larger partition keeps it when partitions merge.
type rank struct {
	dc, quorate bool
	size        int
	wasInView   bool
	impaired    bool
}

// outranks reports whether a node of rank r is a better proposer than one of rank o.
func (r rank) outranks(o rank) bool {
	switch {
	case r.impaired != o.impaired:
		return o.impaired
	case r.dc != o.dc:
		return r.dc
	case r.quorate != o.quorate:
		return r.quorate
	case r.size != o.size:
		return r.size > o.size
	}
	return r.wasInView && !o.wasInView
}

// rankOf returns the rank of this node, or of a peer that has sent a hello. The quorum and the size of a view count
// only for its DC.
func (c *Core) rankOf(p Peer) rank {
	var h *Message
	if p != c.cfg.Self {
		h = c.peers[p.ID].hello
	} else {
		own := c.viewStatus()
		h = &own
	}
	if h.DC != p.ID {
		return rank{wasInView: h.WasInView, impaired: h.Impaired}
	}
	return rank{dc: true, quorate: h.Quorate, size: h.Size, wasInView: true, impaired: h.Impaired}
}

// bestProposer returns the id of the node in set that should propose the next view. set must be sorted by id.
func (c *Core) bestProposer(set []Peer) uint32 {
	best := set[0]
	for _, p := range set[1:] {
		if c.rankOf(p).outranks(c.rankOf(best)) {
			best = p
		}
	}
	return best.ID
}

// isBetterProposer reports whether p has a higher rank than q, or the same rank and a lower id.
func (c *Core) isBetterProposer(p, q Peer) bool {
	rankP, rankQ := c.rankOf(p), c.rankOf(q)
	if rankP == rankQ {
		return p.ID < q.ID
	}
	return rankP.outranks(rankQ)
}
