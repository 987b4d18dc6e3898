package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// adjust records an override if this node is the DC, and forwards it to the DC otherwise.
func (c *Core) adjust(o quorum.Override) {
	switch {
	case c.view == nil:
	case c.view.DC == c.cfg.Self.ID:
		c.recount.override = o
	default:
		if c.isReachable(c.view.DC) {
			c.send(c.peers[c.view.DC].Peer, Message{Kind: RequestOverride, Override: o}, false)
		}
	}
}

// needsRecount reports whether this node is the DC and must form a new view with the same members, because the votes
// have changed.
func (c *Core) needsRecount() bool {
	if c.view.DC != c.cfg.Self.ID {
		return false
	}
	return c.recount.shrinkDue || c.recount.votesChanged || !c.recount.override.IsZero() || c.deviceVoteChanged()
}

// buildView returns the view for a proposal that all members have promised to. It evaluates quorum from the merged
// quorum.Memory of all members.
func (c *Core) buildView(pr *proposal) *View {
	memories := []quorum.Memory{c.memory}
	for _, m := range pr.members {
		if promise, ok := pr.promises[m.ID]; ok {
			memories = append(memories, promise.Memory)
		}
	}
	order := c.recount.override
	if c.recount.shrinkDue && slices.Equal(pr.members, c.view.Members) {
		order.Expected = c.view.Quorum.ShrinkTo
	}
	if order.IsZero() && c.onlyCleanDepartures(pr) {
		order.Expected = c.cfg.Quorum.Downscaled(ids(pr.members))
	}
	memory := quorum.Merge(memories)
	if c.recount.votesChanged {
		memory.Expected = c.cfg.Quorum.ResetExpected()
	}
	ring := c.ringID(pr)
	device := c.deviceVotedFor(pr.members, ring)
	evaluate := func(device bool) quorum.Outcome {
		return c.cfg.Quorum.Evaluate(ids(pr.members), memory, device, order, c.voteChanges(pr)...)
	}
	outcome := evaluate(device)
	awaits := !outcome.Quorate && c.deviceWillDecide(pr.members) && evaluate(true).Quorate
	if outcome.Quorate {
		outcome.Memory.BaseCIB = pr.best.sortKey()
	}
	v := &View{Ballot: pr.ballot, Ring: ring, AwaitsDevice: awaits, DC: c.cfg.Self.ID, Members: slices.Clone(pr.members), Quorum: outcome, Override: order,
		Unreserved: c.unreserved(pr), Restarted: c.restarted(pr)}
	origin := c.originOfCIB(pr)
	v.Since, v.Unrecorded = c.memberSince(pr, origin), c.unrecorded(pr, origin)
	c.negotiate(v, pr)
	c.describeVotes(v, pr)
	return v
}

// restarted returns View.Restarted for a proposal.
func (c *Core) restarted(pr *proposal) (ids []uint32) {
	for _, m := range pr.members {
		last := c.lastView(pr, m)
		if pr.promises[m.ID].Restarting || m == c.cfg.Self && c.isRestarting() || last != nil && slices.Contains(last.Restarted, m.ID) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// unreserved returns the members of a proposal that have not reserved its ballot on disk; see View.Unreserved.
func (c *Core) unreserved(pr *proposal) (ids []uint32) {
	for _, m := range pr.members {
		if pr.promises[m.ID].Unreserved || m == c.cfg.Self && c.cfg.IsReserved != nil && !c.cfg.IsReserved(pr.ballot) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// onlyCleanDepartures reports whether a proposal is smaller than the installed quorate view, and all missing members
// have left cleanly.
func (c *Core) onlyCleanDepartures(pr *proposal) bool {
	if c.view == nil || !c.view.Quorum.Quorate || len(pr.members) >= len(c.view.Members) {
		return false
	}
	for _, m := range c.view.Members {
		if slices.Contains(pr.members, m) {
			continue
		}
		if p := c.peers[m.ID]; p == nil || p.leftIncarnation != m.Incarnation {
			return false
		}
	}
	return true
}
