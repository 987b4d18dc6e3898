package view

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// adjust takes an order on the DC, or hands it to the DC.
func (c *Core) adjust(o quorum.Order) {
	switch {
	case c.view == nil:
	case c.view.DC == c.cfg.Self.ID:
		c.order = o
	default:
		if c.reached(c.view.DC) {
			c.send(c.peers[c.view.DC].Peer, Message{Kind: Reorder, Order: o}, false)
		}
	}
}

// recounts tells whether this node is a DC that has to make its view anew,
// with the same members, because other votes count now.
func (c *Core) recounts() bool {
	if c.view.DC != c.cfg.Self.ID {
		return false
	}
	return c.shrink || c.recount || !c.order.IsZero() || c.decided()
}

// judged is the view of a proposal that all its members have promised to.
func (c *Core) judged(pr *proposal) *View {
	memories, returned := []quorum.Memory{c.memory}, c.returns()
	for _, m := range pr.members {
		if promise, ok := pr.promises[m.ID]; ok {
			memories, returned = append(memories, promise.Memory), returned || promise.Returns
		}
	}
	order := c.order
	if c.shrink && slices.Equal(pr.members, c.view.Members) {
		order.Expected = c.view.Quorum.Shrinks
	}
	if order.IsZero() && c.onlyLeft(pr) {
		order.Expected = c.cfg.Quorum.Downscaled(ids(pr.members))
	}
	memory := quorum.Merge(memories)
	if c.recount {
		memory.Expected = c.cfg.Quorum.Afresh()
	}
	ring := c.ring(pr)
	device := c.given(pr.members, ring)
	outcome := c.cfg.Quorum.Evaluate(ids(pr.members), memory, device, order)
	awaits := !outcome.Quorate && c.decides(pr.members) && c.cfg.Quorum.Evaluate(ids(pr.members), memory, true, order).Quorate
	if outcome.Quorate {
		outcome.Memory.Began = pr.best.place()
	}
	level, sets := c.negotiate(pr)
	return &View{Ballot: pr.ballot, Ring: ring, Awaits: awaits, Returned: returned, Level: level, Sets: sets, DC: c.cfg.Self.ID, Members: slices.Clone(pr.members), Quorum: outcome, Order: order,
		Since: c.since(pr)}
}

// onlyLeft tells whether the proposal is a quorate view without some members
// that said that they leave, and without no other.
func (c *Core) onlyLeft(pr *proposal) bool {
	if c.view == nil || !c.view.Quorum.Quorate || len(pr.members) >= len(c.view.Members) {
		return false
	}
	for _, m := range c.view.Members {
		if slices.Contains(pr.members, m) {
			continue
		}
		if p := c.peers[m.ID]; p == nil || p.gone != m.Incarnation {
			return false
		}
	}
	return true
}

// since carries on from which ballot each member has been one, by the last
// view of those who hold the document that this view begins with. A member that
// was in a later view, whose document gives way, did things there of which the
// document that wins does not know: it is new.
func (c *Core) since(pr *proposal) map[uint32]uint64 {
	var before *View
	newer := func(v *View) {
		if v != nil && (before == nil || v.Ballot.Compare(before.Ballot) > 0) {
			before = v
		}
	}
	if c.cfg.Stamp() == pr.best {
		newer(c.view)
	}
	for _, m := range pr.members {
		if promise, ok := pr.promises[m.ID]; ok && promise.Stamp == pr.best {
			newer(promise.View)
		}
	}
	elsewhere := func(m Peer) bool {
		v := c.view
		if m != c.cfg.Self {
			v = pr.promises[m.ID].View
		}
		return v != nil && v.Ballot.Compare(before.Ballot) > 0
	}
	since := map[uint32]uint64{}
	for _, m := range pr.members {
		since[m.ID] = pr.ballot.Counter
		if before != nil && slices.Contains(before.Members, m) && before.Since[m.ID] != 0 && !elsewhere(m) {
			since[m.ID] = before.Since[m.ID]
		}
	}
	return since
}

// judgeIsolation compares the votes in reach with the quorum, once this node
// had a quorum to lose. A node that lost its DC alone, and is in no view of
// others soon, may be counted lost by them although it reaches some.
func (c *Core) judgeIsolation() {
	in := append(c.inReach[:0], c.cfg.Self.ID)
	for p := range c.living() {
		in = append(in, p.ID)
	}
	c.inReach = in
	had := c.isolated || c.fell || c.had || (c.view != nil && c.view.Quorum.Quorate)
	slices.Sort(in)
	few := !c.cfg.Quorum.Enough(in, c.memory, c.lends())
	now := c.stalled || (had && (few || c.fell || c.deserted() || c.excluded()))
	if now != c.isolated {
		c.isolated = now
		c.emit(Isolated{Now: now})
	}
}

// Holds returns the rule by which this node goes on having the quorum that it has, with the
// peers that it reaches; nil where it has none, or a quorum device may lend it votes. It
// may be asked at any time, until the core's next step.
func (c *Core) Holds() func(reached []uint32) bool {
	if c.isolated || c.view == nil || !c.view.Quorum.Quorate || c.cfg.Quorum.DeviceVotes > 0 {
		return nil
	}
	votes, memory, self := c.cfg.Quorum, c.memory, c.cfg.Self.ID
	return func(reached []uint32) bool {
		in := append([]uint32{self}, reached...)
		slices.Sort(in)
		return votes.Enough(in, memory, false)
	}
}

// excluded tells whether a peer is in a later view with a quorum that was made
// without this node, which would otherwise have promised to it. Its DC may
// start what runs here as soon as it has not heard this node for long enough.
// That this node proposes views of its own, under higher ballots, is of no help.
func (c *Core) excluded() bool {
	if c.view == nil {
		return false
	}
	for p := range c.living() {
		if h := p.hello; h != nil && h.Quorate && h.Ballot.Compare(c.view.Ballot) > 0 && h.Ballot != c.granted {
			return true
		}
	}
	return false
}

// deserted tells whether this node's DC has been out of reach for too long. Others
// may have lost it before: this node counts from when it did itself.
func (c *Core) deserted() bool {
	if c.view == nil || c.view.DC == c.cfg.Self.ID || c.away() < c.cfg.Alone || c.reached(c.view.DC) {
		return false
	}
	dc := c.peers[c.view.DC]
	return (c.view.Quorum.Quorate || c.had) && (dc == nil || c.now-dc.lost >= c.cfg.Alone && !c.lostByMost(dc.Peer))
}

// lostByMost tells whether those who say that they have lost a peer, too, are a quorum with
// this node: then nobody goes on without them, however long the next view takes.
func (c *Core) lostByMost(lost Peer) bool {
	if c.cfg.Quorum.TwoNode {
		return false
	}
	in := append(c.inReach[:0], c.cfg.Self.ID)
	for p := range c.living() {
		if p.hello != nil && !reaches(p.hello, lost) {
			in = append(in, p.ID)
		}
	}
	slices.Sort(in)
	return c.cfg.Quorum.Enough(in, c.memory, c.lends())
}
