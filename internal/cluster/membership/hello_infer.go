package membership

// This file replaces the hellos that the members of a large cluster omit after a view change.

// inferMemberHellos updates the stored hello of each member to what that member would send after installing the view.
// It applies only in a large cluster, where exchanging these hellos would cost more than forming the view. The
// inference is valid because the proposer has checked that all members reach each other.
func (c *Core) inferMemberHellos() {
	if !c.delaysHellos() {
		return
	}
	for _, m := range c.view.Members {
		if m == c.cfg.Self || !c.isPresent(m) {
			continue
		}
		p := c.peers[m.ID]
		if p.hello != nil && p.hello.Promised.Compare(c.view.Ballot) >= 0 {
			continue // a hello that was sent after the promise is already current
		}
		p.hello = c.inferHello(p.hello)
		p.helloTick = c.nowTick
	}
}

// inferHello returns the hello that a member would send after installing the view. last is its last hello, or nil.
func (c *Core) inferHello(last *Message) *Message {
	v := c.view
	// If a member has not sent a hello yet, it omitted the hello on purpose, so it supports inferred hellos.
	h := Message{Kind: Hello, InfersHellos: true, Features: Features{Level: v.Level}, FileID: c.cfg.FileID}
	if last != nil {
		h = *last
	}
	h.describeView(v)
	h.Promised = v.Ballot
	h.Settled = false
	h.WasInView = true
	h.Restarting = false
	h.Reach = union(v.Members, h.Reach)
	return &h
}

// union merges two peer lists that are sorted by id. If an id is in both, the entry from list is kept.
func union(list, more []Peer) []Peer {
	out := make([]Peer, 0, len(list)+1)
	for _, p := range more {
		for len(list) > 0 && list[0].ID <= p.ID {
			out = append(out, list[0])
			list = list[1:]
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
	return c.delaysHellos() && m.Promised.Compare(c.view.Ballot) < 0 && c.isMember(p.Peer)
}
