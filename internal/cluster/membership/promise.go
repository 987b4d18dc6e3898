package membership

import "slices"

// This file is the side of a view change on which a node responds to another node's proposal.

// onPrepare responds with a Promise if the ballot is high enough and the sender is the right proposer as far as this
// node knows. A ballot that is too low is rejected. A Prepare from the wrong proposer is ignored. The sender then
// retries, and the hellos correct whichever node has outdated information.
func (c *Core) onPrepare(p *peer, m *Message) {
	if m.Ballot.Compare(c.stalledBallot) <= 0 {
		return // the proposer may have continued without this node during the stall
	}
	if c.proposal != nil {
		c.send(p.Peer, c.hello()) // one of the two proposers has an outdated hello from the other
	}
	isRepeated := m.Ballot == c.promised && c.proposal == nil && c.phase.closed()
	switch {
	case isRepeated: // the promise may have been lost
		c.promise(p, m)
	case m.Ballot.Compare(c.promised) <= 0:
		c.reject(p, m)
	case c.isBootstrapProposer(p), c.bestProposer(c.candidates()) == p.ID:
		c.promise(p, m)
	}
}

// reject responds to a Prepare or Install whose ballot is too low.
func (c *Core) reject(p *peer, m *Message) {
	c.send(p.Peer, Message{Kind: Reject, Ballot: m.Ballot, Promised: c.promised})
}

// promise responds to a Prepare with a Promise. It closes the installed view first, so that the CIB that the promise
// identifies receives no more changes from the old DC.
func (c *Core) promise(p *peer, prepare *Message) {
	if c.promised != prepare.Ballot {
		if !c.raisePromise(prepare.Ballot) {
			c.reject(p, prepare)
			return
		}
		c.promisedToPeers = append(c.promisedToPeers, prepare.Ballot)
	}
	c.proposal = nil
	c.proposer = p.Peer
	c.mismatchSinceTick = c.nowTick
	c.closeView()
	mine := c.cfg.Stamp()
	hasBetterCIB := mine.Compare(prepare.Stamp) > 0
	c.emit(Send{To: p.Peer, Attach: hasBetterCIB, Message: &Message{
		Kind:       Promise,
		Ballot:     prepare.Ballot,
		Stamp:      mine,
		Memory:     c.memory,
		View:       c.view,
		Restarting: c.isRestarting(),
		Features:   c.Features(),
		VotesID:    c.cfg.Quorum.ID(),
		VoteChange: c.voteChange,
	}})
}

// onInstall installs the view to which this node has promised, and acknowledges it. If the view is already installed
// and still valid, onInstall only repeats the acknowledgement.
//
// An Install that a later promise has overtaken is rejected. Otherwise, its DC would wait for this node until the
// tolerance has passed, and then leave it out.
func (c *Core) onInstall(p *peer, m *Message) {
	if m.Ballot.Compare(c.promised) < 0 {
		c.reject(p, m)
		return
	}
	if !c.isPromisedView(m.View, p) {
		return
	}
	previous := c.members()
	if c.phase.closed() {
		if c.hasPromiseLapsed() {
			return
		}
		if !c.checkEntry(m.View) {
			c.withdraw()
			c.reject(p, m) // makes the DC propose again, instead of waiting for this node and then leaving it out
			return
		}
		c.enter(m.View, m.Document)
	}
	c.send(p.Peer, Message{Kind: Installed, Ballot: m.View.Ballot})
	c.announceView(previous)
}

// isPromisedView reports whether v has the promised ballot, comes from its own DC, and contains this daemon.
func (c *Core) isPromisedView(v *View, sender *peer) bool {
	if v == nil || v.Ballot != c.promised {
		return false
	}
	return v.DC == sender.ID && slices.Contains(v.Members, c.cfg.Self)
}

// hasPromiseLapsed reports whether this node must no longer install the view with the promised ballot. The Install may
// have been delayed, and its DC may have continued without this node.
func (c *Core) hasPromiseLapsed() bool {
	hasStalledSince := c.promised.Compare(c.stalledBallot) <= 0
	wasInstalledBefore := c.view != nil && c.view.Ballot == c.promised
	return hasStalledSince || wasInstalledBefore
}

// enter installs a view on this node and emits Entered. document is the snapshot that came with the view, or nil.
// checkEntry must have accepted v.
func (c *Core) enter(v *View, document []byte) {
	c.view = v
	if v.Quorum.Quorate {
		c.lastQuorateBallot = v.Ballot
	}
	c.phase = phaseInstalled
	c.memory = v.Quorum.Memory
	c.updateVoteChange()

	// The new view resolves every reason for replacing the previous one.
	c.stalled = false
	c.memberLeftView = false
	c.recount = recountReasons{}
	c.promisedToPeers = nil
	c.mismatchSinceTick = noMismatch

	if !c.isDC() { // the DC infers them when the view opens
		c.inferMemberHellos()
	}
	c.emit(Entered{View: v, Document: document})
}
