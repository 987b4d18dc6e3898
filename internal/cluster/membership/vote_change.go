package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// Nodes load new quorum settings one by one, and a partition can keep some of them from loading the settings at all. A
// node that had quorum therefore keeps the replaced settings in Core.voteChange until it installs a quorate view with
// the new ones. Its promises carry that record to the proposer, and the record restricts its lease too.

// recordVoteChange is called before next replaces the quorum settings.
//
// A change on a node without quorum is not recorded. It is the administrator's way to regain quorum after nodes have
// been lost for good. No record is needed either if the DC has already formed the installed view with next.
func (c *Core) recordVoteChange(next quorum.Config) {
	switch v := c.view; {
	case v == nil || !v.Quorum.Quorate && !v.AwaitsDevice || v.VotesID == 0 || v.Quorum.Quorate && v.VotesID == next.ID():
		c.voteChange = nil
	case c.voteChange == nil:
		c.voteChange = &quorum.Change{Old: c.cfg.Quorum, Memory: c.memory, Members: c.remainingMembers()}
	}
}

// updateVoteChange is called after a view has been installed.
func (c *Core) updateVoteChange() {
	switch v := c.view; {
	case c.voteChange == nil || !v.Quorum.Quorate:
	case v.VotesID == c.voteChange.Old.ID(): // the DC has not loaded the new settings yet
		c.voteChange = &quorum.Change{Old: c.voteChange.Old, Memory: c.memory, Members: c.remainingMembers()}
	default:
		c.voteChange = nil
	}
}

// remainingMembers returns the members of the installed view that have not left cleanly.
func (c *Core) remainingMembers() []uint32 {
	return ids(slices.DeleteFunc(slices.Clone(c.view.Members), func(m Peer) bool {
		p := c.peers[m.ID]
		return p != nil && p.leftIncarnation == m.Incarnation
	}))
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
