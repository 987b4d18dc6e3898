package membership

import (
	"math"
	"slices"
)

// proposal is the proposer's state while it forms a view. In the first phase, view is nil and the proposer collects
// promises. In the second phase, it collects Installed messages.
type proposal struct {
	ballot Ballot
	// members are the proposed members, including the proposer, sorted by id. They never change. The proposal is abandoned
	// if one of them becomes unreachable.
	members []Peer
	// running holds the members that were already members when the proposal began, and may be running resources.
	running map[uint32]bool
	// first is true if the proposer had no view when the proposal began.
	first bool
	// promises holds the promises that have arrived, by node id. It has no entry for the proposer.
	promises map[uint32]Message
	// view is set by advanceProposal when all members have promised.
	view *View
	// waiting holds the members that have not responded in the current phase. The phase ends when it is empty.
	waiting map[uint32]bool
	// phaseStartTick is the tick at which the current phase began.
	phaseStartTick int
	// resendTick is the tick at which the requests of the current phase are sent again.
	resendTick int
	// best identifies the CIB with which the view begins. It is the proposer's own CIB until adoptBest has run.
	best Stamp
}

// firstViewFactor multiplies the response timeout for the first view of a large cluster. At that point, all nodes are
// busy starting and no resource needs to be recovered.
const firstViewFactor = 4

// evaluate compares the installed view with the reachable nodes. If the view must be replaced and this node is the
// right proposer, it starts a proposal.
func (c *Core) evaluate() {
	if c.proposal != nil && c.membersReachable(c.proposal) && !c.isOutdated(c.proposal) {
		return
	}
	c.proposal = nil
	if c.awaitsMissingNodes() {
		return
	}
	want := c.candidates()
	if c.viewIsCurrent(want) {
		if c.mismatchSinceTick < 0 {
			c.idleUntilTick = c.nextDeadline()
		}
		c.mismatchSinceTick = -1
		return
	}
	if c.mismatchSinceTick < 0 {
		c.mismatchSinceTick = c.nowTick
	}
	if c.shouldDelayProposal(want) || c.bestProposer(want) != c.cfg.Self.ID || c.awaitsInstall() {
		return
	}
	c.propose(slices.Clone(want))
}

// isOutdated reports whether this node would now act differently than in a proposal that is held up in its first phase.
// Without this check, a proposal that waits for a silent member could exclude another member that has returned.
func (c *Core) isOutdated(pr *proposal) bool {
	if pr.view != nil || c.nowTick-pr.phaseStartTick < helloTicks || c.bootstrapPause() > 0 {
		return false
	}
	want := c.candidates()
	return !slices.Equal(want, pr.members) || c.bestProposer(want) != c.cfg.Self.ID
}

// awaitsInstall reports whether this node should keep waiting for the proposer to which it has promised, because that
// proposer is reachable and its Install may be in flight. The wait is longer while a large cluster is starting, because
// the proposer is busy then.
func (c *Core) awaitsInstall() bool {
	if !c.phase.closed() || c.promised.Node == c.cfg.Self.ID || c.promised.Node == 0 {
		return false
	}
	timeouts := 2
	if c.bootstrapPause() > 0 {
		timeouts = 10
	}
	p := c.peers[c.promised.Node]
	return c.isReachable(c.promised.Node) && p.Peer == c.proposer && !c.unresponsive(p) && c.mismatchTicks() <= timeouts*c.responseTicks()
}

// membersReachable reports whether all members of a proposal are still reachable in the same incarnation.
func (c *Core) membersReachable(pr *proposal) bool {
	return !slices.ContainsFunc(pr.members, func(m Peer) bool {
		return m != c.cfg.Self && !(c.isReachable(m.ID) && c.peers[m.ID].Peer == m)
	})
}

// propose starts a proposal of the given members, with a ballot above all ballots that this node knows of.
func (c *Core) propose(want []Peer) {
	if c.view != nil && c.hellos.pending() {
		c.broadcastHello() // the members ignore a proposer whose last hello lacks one of the candidates
	}
	highest := max(c.promised.Counter, c.cfg.Floor)
	for p := range c.reachablePeers() {
		if p.hello != nil {
			highest = max(highest, p.hello.Promised.Counter)
		}
	}
	if highest == math.MaxUint64 { // only a damaged file has this counter, and no ballot can exceed it
		return
	}
	pr := &proposal{
		ballot:         Ballot{highest + 1, c.cfg.Self.ID},
		members:        want,
		running:        map[uint32]bool{},
		first:          c.view == nil,
		promises:       map[uint32]Message{},
		waiting:        map[uint32]bool{},
		phaseStartTick: c.nowTick,
		best:           c.cfg.Stamp(),
	}
	for _, m := range want {
		pr.waiting[m.ID], pr.running[m.ID] = true, c.isRunningMember(m)
	}
	delete(pr.waiting, c.cfg.Self.ID)
	c.promised, c.proposal = pr.ballot, pr
	if !c.phase.closed() && !c.phase.opened() && c.view.DC == c.cfg.Self.ID {
		c.broadcastHello() // if the view never opened, its members do not know yet that this node is its DC
	}
	c.closeView()
	c.sendRequests(pr)
	c.advanceProposal()
}

// sendRequests sends the Prepare or Install of the current phase to each member that has not responded.
func (c *Core) sendRequests(pr *proposal) {
	// Back off, because an Install can carry the whole CIB, and a silent member's stream queues every copy.
	pr.resendTick = c.nowTick + min(max(c.nowTick-pr.phaseStartTick, 1), maxResendTicks)
	if pr.view != nil {
		pr.resendTick += c.pauseTicks()
	}
	request := Message{Kind: Prepare, Ballot: pr.ballot, Stamp: pr.best}
	if pr.view != nil {
		request = Message{Kind: Install, Ballot: pr.ballot, View: pr.view}
	}
	for _, m := range pr.members {
		if pr.waiting[m.ID] {
			c.emit(Send{To: m, Message: &request, Attach: pr.view != nil && pr.promises[m.ID].Stamp != pr.best})
		}
	}
}

// retryProposal resends the requests of the current phase. If nodes do not respond in time, it abandons the proposal and
// skips those nodes with exponential backoff.
func (c *Core) retryProposal() {
	pr := c.proposal
	for id := range pr.waiting {
		if p := c.peers[id]; c.nowTick-pr.phaseStartTick >= c.phaseTimeout(pr, p) {
			p.missedProposals++
			p.skipUntilTick = c.nowTick + helloTicks<<min(p.missedProposals, 5)
			c.proposal, c.idleUntilTick = nil, 0 // evaluate starts a new proposal without the skipped nodes
		}
	}
	if c.proposal != nil && c.nowTick >= pr.resendTick {
		c.sendRequests(pr)
	}
}

// phaseTimeout returns how many ticks a phase of a proposal waits for the response of p.
func (c *Core) phaseTimeout(pr *proposal, p *peer) int {
	switch {
	case pr.running[p.ID]:
		return c.memberTicks()
	case pr.first && c.pauseTicks() > 0:
		return firstViewFactor * c.responseTicks()
	}
	return c.responseTicks()
}

func (c *Core) onPromise(p *peer, m *Message) {
	pr := c.proposal
	if pr == nil || m.Ballot != pr.ballot || pr.view != nil || !pr.waiting[p.ID] {
		return
	}
	p.missedProposals = 0
	pr.promises[p.ID] = *m
	delete(pr.waiting, p.ID)
	c.advanceProposal()
}

// onReject abandons the proposal if a member has already promised to a higher ballot. It raises the floor, so that the
// next proposal exceeds that ballot.
func (c *Core) onReject(m *Message) {
	pr := c.proposal
	if pr == nil || m.Ballot != pr.ballot || m.Promised.Compare(c.promised) <= 0 {
		return
	}
	c.cfg.Floor = max(c.cfg.Floor, m.Promised.Counter)
	c.proposal = nil
}

// advanceProposal advances the proposal to its next phase if all members have responded. After the promises, it
// installs the view on this node and sends Install. After the Installed messages, it opens the view, unless the view
// awaits the quorum device.
func (c *Core) advanceProposal() {
	pr := c.proposal
	if pr == nil || len(pr.waiting) > 0 {
		return
	}
	if pr.view == nil {
		c.adoptBest(pr)
		pr.view = c.buildView(pr)
		pr.phaseStartTick = c.nowTick
		for _, m := range pr.members {
			if m != c.cfg.Self {
				pr.waiting[m.ID] = true
			}
		}
		c.enter(pr.view, nil)
		c.sendRequests(pr)
	}
	if len(pr.waiting) == 0 {
		c.proposal = nil
		if c.phase = c.phase.afterAllInstalled(pr.view.AwaitsDevice); pr.view.AwaitsDevice {
			return
		}
		c.openedTick = c.nowTick
		c.emit(Opened{View: c.view})
		c.inferMemberHellos()
		c.settleIfStored()
		c.dropConfirmedVoteChange()
		c.broadcastHello()
	}
}

// adoptBest selects the CIB with the highest stamp among all members, and emits Adopt if that is not the proposer's.
// The proposer's CIB wins a tie.
func (c *Core) adoptBest(pr *proposal) {
	var document []byte
	for _, m := range pr.members {
		promise, ok := pr.promises[m.ID]
		if ok && promise.Document != nil && promise.Stamp.Compare(pr.best) > 0 {
			pr.best, document = promise.Stamp, promise.Document
		}
	}
	if document != nil {
		c.emit(Adopt{Document: document})
	}
}

func (c *Core) onInstalled(p *peer, m *Message) {
	pr := c.proposal
	if pr == nil || pr.view == nil || m.Ballot != pr.ballot {
		return
	}
	delete(pr.waiting, p.ID)
	c.advanceProposal()
}

// onPrepare responds with a Promise if the ballot is high enough and the sender is the right proposer as far as this
// node knows. A ballot that is too low is rejected. A Prepare from the wrong proposer is ignored. The sender then
// retries, and the hellos correct whichever node has outdated information.
func (c *Core) onPrepare(p *peer, m *Message) {
	if m.Ballot.Compare(c.stalledBallot) <= 0 {
		return
	}
	if c.proposal != nil {
		c.send(p.Peer, c.hello(), false) // one of the two proposers has an outdated hello from the other
	}
	if duplicate := c.proposal == nil && c.phase.closed() && m.Ballot == c.promised; !duplicate {
		if m.Ballot.Compare(c.promised) <= 0 {
			c.send(p.Peer, Message{Kind: Reject, Ballot: m.Ballot, Promised: c.promised}, false)
			return
		}
		if !c.isBootstrapProposer(p) && c.bestProposer(c.candidates()) != p.ID {
			return
		}
	}
	if c.promised != m.Ballot {
		c.promised, c.promisedToPeers = m.Ballot, append(c.promisedToPeers, m.Ballot)
	}
	c.proposal, c.proposer = nil, p.Peer
	c.mismatchSinceTick = c.nowTick
	c.closeView()
	mine := c.cfg.Stamp()
	better := mine.Compare(m.Stamp) > 0
	c.send(p.Peer, Message{Kind: Promise, Ballot: m.Ballot, Stamp: mine, Memory: c.memory, View: c.view,
		Restarting: c.isRestarting(), Features: c.cfg.Features,
		VotesID: c.cfg.Quorum.ID(), VoteChange: c.voteChange}, better)
}

// onInstall installs the view to which this node has promised. It never installs a view twice, or after a stall that
// followed the promise. The Install may have been delayed, and its DC may have continued without this node.
//
// An Install that a later promise has overtaken is rejected. Otherwise, its DC would wait for this node until the
// tolerance has passed, and then leave it out.
func (c *Core) onInstall(p *peer, m *Message) {
	if m.Ballot.Compare(c.promised) < 0 {
		c.send(p.Peer, Message{Kind: Reject, Ballot: m.Ballot, Promised: c.promised}, false)
		return
	}
	if m.View == nil || m.View.Ballot != c.promised || p.ID != m.View.DC || !slices.Contains(m.View.Members, c.cfg.Self) {
		return
	}
	if c.phase.closed() && (c.promised.Compare(c.stalledBallot) <= 0 || (c.view != nil && c.view.Ballot == c.promised)) {
		return
	}
	previous := c.members()
	if c.phase.closed() { // a duplicate Install is only acknowledged
		c.enter(m.View, m.Document)
	}
	c.send(p.Peer, Message{Kind: Installed, Ballot: m.View.Ballot}, false)
	c.announceView(previous)
}

// enter installs a view on this node and emits Entered. document is the snapshot that came with the view, or nil.
func (c *Core) enter(v *View, document []byte) {
	c.checkEntry(v)
	c.view, c.phase, c.stalled, c.memberLeftView = v, phaseInstalled, false, false
	c.memory, c.recount, c.promisedToPeers = v.Quorum.Memory, recountReasons{}, nil
	c.updateVoteChange()
	c.mismatchSinceTick = -1
	if v.DC != c.cfg.Self.ID {
		c.inferMemberHellos()
	}
	c.emit(Entered{View: v, Document: document})
}
