package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// adjust records an override if this node is the DC, and forwards it to the DC otherwise. Without a reachable DC, the
// override is dropped; see Adjust.
func (c *Core) adjust(o quorum.Override) {
	switch {
	case c.isDC():
		c.recount.override = o
	case c.view != nil && c.isReachable(c.view.DC):
		c.send(c.peers[c.view.DC].Peer, Message{Kind: RequestOverride, Override: o})
	}
}

// needsRecount reports whether this node is the DC and must form a new view with the same members, because the votes
// have changed.
func (c *Core) needsRecount() bool {
	return c.isDC() && (c.recount.isDue() || c.deviceVoteChanged() || c.cedingMemberChanged())
}

// buildView returns the view for a proposal that all members have promised to. chooseBestCIB must have run.
func (c *Core) buildView(pr *proposal) *View {
	origin := c.originOfCIB(pr)
	v := &View{
		Ballot:     pr.ballot,
		DC:         c.cfg.Self.ID,
		Members:    slices.Clone(pr.members),
		Ring:       c.ringID(pr),
		Override:   c.nextOverride(pr),
		Since:      c.memberSince(pr, origin),
		Unrecorded: c.unrecorded(pr, origin),
		Unreserved: c.unreserved(pr),
		Restarted:  c.restarted(pr),
	}
	c.countVotes(v, pr)
	c.describeVotes(v, pr)
	c.negotiate(v, pr)
	return v
}

// countVotes sets Quorum and AwaitsDevice in the view of a proposal. v.Ring and v.Override must be set.
func (c *Core) countVotes(v *View, pr *proposal) {
	memory := c.mergedMemory(pr)
	evaluate := func(withDevice bool) quorum.Outcome {
		return c.cfg.Quorum.Evaluate(ids(pr.members), memory, withDevice, v.Override, c.voteChanges(pr)...)
	}
	v.Quorum = evaluate(c.deviceVotedFor(pr.members, v.Ring))
	const ifDeviceVotes = true
	v.AwaitsDevice = !v.Quorum.Quorate && c.deviceWillDecide(pr.members) && evaluate(ifDeviceVotes).Quorate
	if v.Quorum.Quorate {
		// A daemon that restarts with an older CIB than this must not derive quorum from its memory of this view.
		v.Quorum.Memory.BaseCIB = pr.best.sortKey()
	}
}

// mergedMemory returns the combined quorum memory of all members of a proposal. New quorum settings end any override of
// the expected votes that a member remembers.
func (c *Core) mergedMemory(pr *proposal) quorum.Memory {
	memories := []quorum.Memory{c.memory}
	for _, m := range pr.members {
		if promise, ok := pr.promises[m.ID]; ok {
			memories = append(memories, promise.Memory)
		}
	}
	memory := quorum.Merge(memories)
	if c.recount.votesChanged {
		memory.Expected = c.cfg.Quorum.ResetExpected()
	}
	return memory
}

// nextOverride returns View.Override for a proposal. last_man_standing lowers the expected votes only for the members
// that have stayed together for its window. allow_downscale applies only if there is no other override.
func (c *Core) nextOverride(pr *proposal) quorum.Override {
	override := c.recount.override
	if c.recount.shrinkDue && slices.Equal(pr.members, c.view.Members) {
		override.Expected = c.view.Quorum.ShrinkTo
	}
	if override.IsZero() && c.onlyCleanDepartures(pr) {
		override.Expected = c.cfg.Quorum.Downscaled(ids(pr.members))
	}
	override.CededBy = c.cedingMember(pr.members)
	return override
}

// restarted returns View.Restarted for a proposal. A daemon reports its restart only until its first view, so later
// views copy the entry from the view that the member installed last.
func (c *Core) restarted(pr *proposal) (ids []uint32) {
	for _, m := range pr.members {
		isRestarting := pr.promises[m.ID].Restarting
		if m == c.cfg.Self {
			isRestarting = c.isRestarting()
		}
		last := c.lastView(pr, m)
		hasRestartedEarlier := last != nil && slices.Contains(last.Restarted, m.ID)
		if isRestarting || hasRestartedEarlier {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// unreserved returns the members of a proposal that have not reserved its ballot on disk; see View.Unreserved.
func (c *Core) unreserved(pr *proposal) (ids []uint32) {
	for _, m := range pr.members {
		isUnreserved := pr.promises[m.ID].Unreserved
		if m == c.cfg.Self {
			isUnreserved = c.cfg.IsReserved != nil && !c.cfg.IsReserved(pr.ballot)
		}
		if isUnreserved {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// onlyCleanDepartures reports whether a proposal is smaller than the installed quorate view, and all missing members
// have left cleanly.
func (c *Core) onlyCleanDepartures(pr *proposal) bool {
	if !c.hadQuorum() || len(pr.members) >= len(c.view.Members) {
		return false
	}
	isLost := func(m Peer) bool { return !slices.Contains(pr.members, m) && !c.hasLeftCleanly(m) }
	return !slices.ContainsFunc(c.view.Members, isLost)
}
