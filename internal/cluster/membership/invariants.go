package membership

import (
	"slices"

	"gpcs/internal/base/invariant"
)

// checkEntry checks a view that this node is about to install. Two views with one ballot, or a step back, could each have a DC.
func (c *Core) checkEntry(v *View) {
	invariant.Require(v.Ballot == c.promised, "a node installs only the view that it has promised last")
	invariant.Require(c.view == nil || v.Ballot.Compare(c.view.Ballot) > 0, "the ballots of a node's views increase")
	invariant.Check(slices.Contains(v.Members, c.cfg.Self) && v.Has(v.DC), "a view contains its DC and the node that installs it")
	for i := 1; i < len(v.Members); i++ {
		invariant.Check(v.Members[i-1].ID < v.Members[i].ID, "a view lists each member once, in order")
	}
}

// checkStep checks the state after a step. promised is the promise before it.
func (c *Core) checkStep(promised Ballot) {
	invariant.Require(c.promised.Compare(promised) >= 0, "the promised ballot never decreases")
	invariant.Check(c.proposal == nil || c.proposal.ballot == c.promised, "a proposal has the promised ballot")
	invariant.Check(c.phase.closed() || c.view.Ballot == c.promised, "a node closes its view when it promises a later one")
	invariant.Check(!c.phase.opened() || c.view.DC == c.cfg.Self.ID, "only its DC opens a view")
}
