package membership

import (
	"math"
	"slices"
)

// This file is the proposer's side of a view change. The other members' side is in promise.go.

// proposal is the proposer's state while it forms a view. In the first phase, view is nil and the proposer collects
// promises. In the second phase, it collects Installed messages.
type proposal struct {
	ballot Ballot
	// members are the proposed members, including the proposer, sorted by id. They never change. The proposal is
	// abandoned if one of them becomes unreachable.
	members []Peer
	// running holds the members that were already members when the proposal began, and may be running resources.
	running map[uint32]bool
	// isFirstView is true if the proposer had no view when the proposal began.
	isFirstView bool
	// promises holds the promises that have arrived, by node id. It has no entry for the proposer.
	promises map[uint32]Message
	// view is set by beginInstall when all members have promised.
	view *View
	// waiting holds the members that have not responded in the current phase. The phase ends when it is empty.
	waiting map[uint32]bool
	// phaseStartTick is the tick at which the current phase began.
	phaseStartTick int
	// resendTick is the tick at which the requests of the current phase are sent again.
	resendTick int
	// best identifies the CIB with which the view begins. It is the proposer's own CIB until chooseBestCIB has run.
	best Stamp
}

// isPreparing reports whether the proposal is in its first phase.
func (pr *proposal) isPreparing() bool { return pr.view == nil }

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
		if c.mismatchSinceTick == noMismatch { // the view was current at the previous evaluation too
			c.idleUntilTick = c.nextDeadline()
		}
		c.mismatchSinceTick = noMismatch
		return
	}
	if c.mismatchSinceTick == noMismatch {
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
	isHeldUp := pr.isPreparing() && c.nowTick-pr.phaseStartTick >= helloTicks
	if !isHeldUp || c.isBootstrapping() {
		return false
	}
	want := c.candidates()
	return !slices.Equal(want, pr.members) || c.bestProposer(want) != c.cfg.Self.ID
}

// awaitsInstall reports whether this node should keep waiting for the proposer to which it has promised, because that
// proposer is reachable and its Install may be in flight. The wait is longer while a large cluster is starting, because
// the proposer is busy then. A proposal of its own would have a higher ballot, and would make that one fail.
func (c *Core) awaitsInstall() bool {
	hasPromisedToPeer := c.promised.Node != 0 && c.promised.Node != c.cfg.Self.ID
	if !c.phase.closed() || !hasPromisedToPeer {
		return false
	}
	p := c.peers[c.promised.Node]
	isSameDaemon := p != nil && p.up && p.Peer == c.proposer
	if !isSameDaemon || c.isSilentSinceIsolation(p) {
		return false
	}
	timeouts := 2
	if c.isBootstrapping() {
		timeouts = 10
	}
	return c.mismatchTicks() <= timeouts*c.responseTicks()
}

// membersReachable reports whether all members of a proposal are still reachable in the same incarnation.
func (c *Core) membersReachable(pr *proposal) bool {
	return !slices.ContainsFunc(pr.members, func(m Peer) bool { return !c.isPresent(m) })
}

// propose starts a proposal of the given members, with a ballot above all ballots that this node knows of.
func (c *Core) propose(want []Peer) {
	if c.view != nil && c.hellos.pending() {
		c.broadcastHello() // the members ignore a proposer whose last hello lacks one of the candidates
	}
	highest := c.highestKnownCounter()
	if highest == math.MaxUint64 { // only a damaged file has this counter, and no ballot can exceed it
		return
	}
	pr := &proposal{
		ballot:         Ballot{highest + 1, c.cfg.Self.ID},
		members:        want,
		running:        map[uint32]bool{},
		isFirstView:    c.view == nil,
		promises:       map[uint32]Message{},
		waiting:        map[uint32]bool{},
		phaseStartTick: c.nowTick,
		best:           c.cfg.Stamp(),
	}
	for _, m := range want {
		pr.running[m.ID] = c.isRunningMember(m)
	}
	c.awaitPeers(pr)
	if !c.raisePromise(pr.ballot) {
		return
	}
	c.proposal = pr
	neverOpened := !c.phase.closed() && !c.phase.opened()
	if neverOpened && c.isDC() {
		c.broadcastHello() // the members of the installed view do not know yet that this node is its DC
	}
	c.closeView()
	c.sendRequests(pr)
	c.advanceProposal()
}

// highestKnownCounter returns the highest ballot counter that this node or a reachable peer may have promised to.
func (c *Core) highestKnownCounter() uint64 {
	highest := max(c.promised.Counter, c.cfg.Floor)
	for p := range c.reachablePeers() {
		if p.hello != nil {
			highest = max(highest, p.hello.Promised.Counter)
		}
	}
	return highest
}

// awaitPeers makes the current phase of a proposal wait for all members except this node.
func (c *Core) awaitPeers(pr *proposal) {
	for _, m := range pr.members {
		if m != c.cfg.Self {
			pr.waiting[m.ID] = true
		}
	}
}

// sendRequests sends the Prepare or Install of the current phase to each member that has not responded.
func (c *Core) sendRequests(pr *proposal) {
	// Back off, because an Install can carry the whole CIB, and a silent member's stream queues every copy.
	pr.resendTick = c.nowTick + min(max(c.nowTick-pr.phaseStartTick, 1), maxResendTicks)
	request := Message{Kind: Prepare, Ballot: pr.ballot, Stamp: pr.best}
	if !pr.isPreparing() {
		pr.resendTick += c.pauseTicks()
		request = Message{Kind: Install, Ballot: pr.ballot, View: pr.view}
	}
	for _, m := range pr.members {
		if pr.waiting[m.ID] {
			needsCIB := !pr.isPreparing() && pr.promises[m.ID].Stamp != pr.best
			c.emit(Send{To: m, Message: &request, Attach: needsCIB})
		}
	}
}

// retryProposal resends the requests of the current phase. If nodes do not respond in time, it abandons the proposal
// and skips those nodes with exponential backoff. The cluster has no DC until a proposal succeeds, so one silent node
// must not block every proposal.
func (c *Core) retryProposal() {
	pr := c.proposal
	for id := range pr.waiting {
		if p := c.peers[id]; c.nowTick-pr.phaseStartTick >= c.phaseTimeout(pr, p) {
			p.missedProposals++
			p.skipUntilTick = c.nowTick + helloTicks<<min(p.missedProposals, maxSkipDoublings)
			c.proposal = nil
			c.endIdle() // evaluate starts a new proposal without the skipped nodes
		}
	}
	if c.proposal != nil && c.nowTick >= pr.resendTick {
		c.sendRequests(pr)
	}
}

// phaseTimeout returns how many ticks a phase of a proposal waits for the response of p. A member that may be running
// resources gets the whole tolerance, because it may be fenced if it is left out.
func (c *Core) phaseTimeout(pr *proposal, p *peer) int {
	switch {
	case pr.running[p.ID]:
		return c.memberTicks()
	case pr.isFirstView && c.isLargeCluster():
		return firstViewFactor * c.responseTicks()
	}
	return c.responseTicks()
}

// proposalWith returns the proposal in progress if it has the given ballot. It returns nil otherwise, so that responses
// to an abandoned proposal are ignored.
func (c *Core) proposalWith(b Ballot) *proposal {
	if c.proposal == nil || c.proposal.ballot != b {
		return nil
	}
	return c.proposal
}

// onPromise records a member's first promise to the proposal in progress. A repeated Prepare can cause further ones.
func (c *Core) onPromise(p *peer, m *Message) {
	pr := c.proposalWith(m.Ballot)
	if pr == nil || !pr.isPreparing() || !pr.waiting[p.ID] {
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
	if c.proposalWith(m.Ballot) == nil || m.Promised.Compare(c.promised) <= 0 {
		return
	}
	c.cfg.Floor = max(c.cfg.Floor, m.Promised.Counter)
	c.proposal = nil
}

// advanceProposal advances the proposal to its next phase if all members have responded.
func (c *Core) advanceProposal() {
	pr := c.proposal
	if pr == nil || len(pr.waiting) > 0 {
		return
	}
	if pr.isPreparing() {
		c.beginInstall(pr)
	}
	// If this node is the only member, the second phase ends at once. beginInstall may also have withdrawn.
	if c.proposal == pr && len(pr.waiting) == 0 {
		c.finishProposal(pr)
	}
}

// beginInstall starts the second phase of a proposal that all members have promised to. It installs the view on this
// node, and sends Install to the others.
func (c *Core) beginInstall(pr *proposal) {
	document := pr.chooseBestCIB()
	v := c.buildView(pr)
	if !c.checkPromises(pr) || !c.checkEntry(v) {
		c.withdraw()
		return
	}
	if document != nil {
		c.emit(Adopt{Document: document})
	}
	pr.view = v
	pr.phaseStartTick = c.nowTick
	c.awaitPeers(pr)
	c.enter(v, nil)
	c.sendRequests(pr)
}

// finishProposal ends a proposal whose view all members have installed. It opens the view, unless the view awaits the
// quorum device.
func (c *Core) finishProposal(pr *proposal) {
	c.proposal = nil
	c.phase = c.phase.afterAllInstalled(pr.view.AwaitsDevice)
	if pr.view.AwaitsDevice {
		return
	}
	c.openedTick = c.nowTick
	c.emit(Opened{View: c.view})
	c.inferMemberHellos()
	c.settleIfStored()
	c.dropConfirmedVoteChange()
	c.broadcastHello()
}

// chooseBestCIB sets pr.best to the highest stamp among all members. It returns that CIB, or nil if it is the
// proposer's. The proposer's CIB wins a tie. A promise has a Document only if its CIB beats the proposer's. Any other
// CIB may lack changes that a DC has acknowledged.
func (pr *proposal) chooseBestCIB() (document []byte) {
	for _, m := range pr.members {
		promise, ok := pr.promises[m.ID]
		if ok && promise.Document != nil && promise.Stamp.Compare(pr.best) > 0 {
			pr.best = promise.Stamp
			document = promise.Document
		}
	}
	return document
}

// onInstalled records that a member has installed the view of the proposal in progress.
func (c *Core) onInstalled(p *peer, m *Message) {
	pr := c.proposalWith(m.Ballot)
	if pr == nil || pr.isPreparing() {
		return
	}
	delete(pr.waiting, p.ID)
	c.advanceProposal()
}
