package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// Nodes load new quorum settings one by one, and some may not load them at all. If a node's settings differ from those
// of its last quorate view, the node therefore keeps that view's settings in Core.voteChange. Its promises carry the
// record to the proposer, and the record also restricts its lease.

// recordVoteChange updates Core.voteChange before next replaces the quorum settings. An existing record is kept through
// further changes, because it describes the last quorate view.
func (c *Core) recordVoteChange(next quorum.Config) {
	c.dropConfirmedVoteChange()
	switch {
	case !c.hasEnoughVotes():
		// Such a change is the administrator's way to regain quorum after nodes have been lost for good.
		c.voteChange = nil
	case c.lastQuorateViewUsed(next):
		c.voteChange = nil
	case c.voteChange == nil && !c.view.Quorum.Withheld:
		c.setVoteChange(c.cfg.Quorum)
	}
}

// hasEnoughVotes reports whether the installed view is quorate, or would be but for a change of the votes or a pending
// decision of the quorum device.
func (c *Core) hasEnoughVotes() bool {
	v := c.view
	if v == nil {
		return false
	}
	return v.Quorum.Quorate || v.Quorum.Withheld || v.AwaitsDevice
}

// lastQuorateViewUsed reports whether the last quorate view is known to have been formed with these settings.
func (c *Core) lastQuorateViewUsed(settings quorum.Config) bool {
	if c.hadQuorum() && c.view.VotesID == settings.ID() {
		return true
	}
	return c.voteChange != nil && c.voteChange.Old.Equal(settings)
}

// updateVoteChange compares the settings of a view that has just been installed with this node's. A quorate view with
// other settings becomes the new record. A quorate view with this node's settings confirms the change.
func (c *Core) updateVoteChange() {
	c.voteChangeConfirmed = false
	switch v := c.view; {
	case !v.Quorum.Quorate: // the record still describes the last quorate view
	case v.Votes != nil && !v.Votes.Equal(c.cfg.Quorum): // the DC has other settings
		c.setVoteChange(*v.Votes)
	case c.voteChange != nil && v.VotesID == c.voteChange.Old.ID(): // this node loaded a change after its promise
		c.setVoteChange(c.voteChange.Old)
	default:
		c.voteChangeConfirmed = true
	}
}

// dropConfirmedVoteChange discards the record if the installed view has confirmed the change. It must wait until that
// view has opened, because a member that never installs the view may continue under the old settings.
func (c *Core) dropConfirmedVoteChange() {
	if c.voteChangeConfirmed {
		c.voteChange = nil
		c.voteChangeConfirmed = false
	}
}

// setVoteChange records that the installed view was formed with the settings old.
func (c *Core) setVoteChange(old quorum.Config) {
	remaining := slices.DeleteFunc(slices.Clone(c.view.Members), c.hasLeftCleanly)
	c.voteChange = &quorum.Change{Old: old, Memory: c.memory, Members: ids(remaining)}
}

// voteChanges returns the unconfirmed changes that the members of a proposal know of.
func (c *Core) voteChanges(pr *proposal) (changes []quorum.Change) {
	if c.voteChange != nil {
		changes = append(changes, *c.voteChange)
	}
	for _, m := range pr.members {
		if change := pr.promises[m.ID].VoteChange; change != nil {
			changes = append(changes, *change)
		}
	}
	return changes
}

// describeVotes sets VotesID and Votes in the view of a proposal.
func (c *Core) describeVotes(v *View, pr *proposal) {
	v.VotesID = c.cfg.Quorum.ID()
	for _, promise := range pr.promises {
		if promise.VotesID != v.VotesID {
			v.Votes = new(c.cfg.Quorum)
		}
	}
}
