package membership

import (
	"math"
	"slices"

	"gpcs/internal/base/invariant"
)

// Two views with one ballot, or a step back to an earlier ballot, could each have a DC. The checks in this file refuse
// the view change that would cause that. A refusal leaves the installed view, and so the grants of the lease, in place.
// The node stays reachable, and takes part in the next proposal.

// checkEntry reports whether this node may install v. If not, the caller must call withdraw.
func (c *Core) checkEntry(v *View) bool {
	isLater := c.view == nil || v.Ballot.Compare(c.view.Ballot) > 0
	hasSelfAndDC := slices.Contains(v.Members, c.cfg.Self) && v.Has(v.DC)
	switch {
	case !invariant.Check(v.Ballot == c.promised, "a node installs only the view that it has promised last"):
	case !invariant.Check(isLater, "the ballots of a node's views increase"):
	case !invariant.Check(hasSelfAndDC, "a view contains its DC and the node that installs it"):
	case !invariant.Check(hasAscendingIDs(v.Members), "a view lists each member once, in order"):
	default:
		return true
	}
	return false
}

// checkPromises reports whether the promises to a proposal allow its view to be installed. If not, the caller must call
// withdraw. A member that has not promised may still accept changes from its old DC. A member with a better CIB may
// hold acknowledged changes, which the view would overwrite.
func (c *Core) checkPromises(pr *proposal) bool {
	for _, m := range pr.members {
		promise, hasPromised := pr.promises[m.ID]
		switch {
		case m == c.cfg.Self:
		case !invariant.Check(hasPromised, "a view is installed only after all its members have promised"):
			return false
		case !invariant.Check(promise.Stamp.Compare(pr.best) <= 0, "a view begins with the best CIB of its members"):
			return false
		}
	}
	return true
}

func hasAscendingIDs(list []Peer) bool {
	for i := 1; i < len(list); i++ {
		if list[i-1].ID >= list[i].ID {
			return false
		}
	}
	return true
}

// raisePromise sets c.promised to b and returns true, unless b is lower. The caller must then neither propose nor
// promise b.
func (c *Core) raisePromise(b Ballot) bool {
	if !invariant.Check(b.Compare(c.promised) >= 0, "a node promises no lower ballot than before") {
		return false
	}
	c.promised = b
	return true
}

// checkStep checks the state after a step, and withdraws from the view if the state is inconsistent. promisedBefore is
// the value of c.promised before the step.
func (c *Core) checkStep(promisedBefore Ballot) {
	isProposalPromised := c.proposal == nil || c.proposal.ballot == c.promised
	isViewPromised := c.phase.closed() || c.view.Ballot == c.promised
	switch {
	case !invariant.Check(c.promised.Compare(promisedBefore) >= 0, "the promised ballot never decreases"):
		c.promised = promisedBefore
	case !invariant.Check(isProposalPromised, "a proposal has the promised ballot"):
	case !invariant.Check(isViewPromised, "a node closes its view when it promises a later one"):
	case !invariant.Check(!c.phase.opened() || c.isDC(), "only its DC opens a view"):
	default:
		return
	}
	c.withdraw()
}

// withdraw ends this node's part in its view and in any view change, after a violated invariant. It promises to a
// ballot that no node proposes, above all that it has used. That is always safe, and makes the ballots consistent
// again. The hello then makes the right proposer form a new view with this node.
func (c *Core) withdraw() {
	highest := c.promised.Counter
	if c.view != nil {
		highest = max(highest, c.view.Ballot.Counter)
	}
	if highest < math.MaxUint64 {
		c.promised = Ballot{Counter: highest + 1}
	}
	c.proposal = nil
	c.closeView()
	c.phase = phaseClosed                          // closeView does not replace phaseOpenedLate
	c.noProposalUntilTick = c.nowTick + helloTicks // a bug that persists must not cause a busy loop of proposals
	c.endIdle()
	c.broadcastHello()
}
