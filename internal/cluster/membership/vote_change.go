package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// Nodes load new quorum settings one by one, and some may not load them at all. If a node's settings differ from those
// of its last quorate view, the node therefore keeps that view's settings in Core.voteChange. Its promises carry the
// record to the proposer, and the record also restricts its lease.

// recordVoteChange is called before next replaces the quorum settings.
//
// A change on a node that lacks the votes for quorum discards the record. Such a change is the administrator's way to
// regain quorum after nodes have been lost for good.
func (c *Core) recordVoteChange(next quorum.Config) {
	c.dropConfirmedVoteChange()
	switch v := c.view; {
	case v == nil || !v.Quorum.Quorate && !v.Quorum.Withheld && !v.AwaitsDevice:
		c.voteChange = nil
	case v.Quorum.Quorate && v.VotesID == next.ID() || c.voteChange != nil && c.voteChange.Old.Equal(next):
		c.voteChange = nil // the last quorate view already used next
	case c.voteChange == nil && !v.Quorum.Withheld:
		c.setVoteChange(c.cfg.Quorum)
	}
}

// updateVoteChange is called after a view has been installed.
func (c *Core) updateVoteChange() {
	c.voteChangeConfirmed = false
	switch v := c.view; {
	case !v.Quorum.Quorate:
	case v.Votes != nil && !v.Votes.Equal(c.cfg.Quorum):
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
		c.voteChange, c.voteChangeConfirmed = nil, false
	}
}

// setVoteChange records that the installed view was formed with the settings old.
func (c *Core) setVoteChange(old quorum.Config) {
	remaining := slices.DeleteFunc(slices.Clone(c.view.Members), func(m Peer) bool {
		p := c.peers[m.ID]
		return p != nil && p.leftIncarnation == m.Incarnation
	})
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
