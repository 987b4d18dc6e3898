package membership

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// Core is one node's state in the membership protocol. It is not safe for concurrent use. All times are in ticks.
type Core struct {
	cfg   Config
	peers map[uint32]*peer // all configured nodes except this one
	byID  []*peer          // the same peers, sorted by id

	// promised is the highest ballot that this node has promised to or proposed. It never decreases; see
	// raisePromise. A Prepare or Install with a lower ballot is rejected.
	promised Ballot
	// proposer is the daemon to which this node promised last. Only that daemon can send the Install.
	proposer Peer
	// promisedToPeers holds the ballots that this node has promised to other nodes since it last installed a view. A
	// view with such a ballot includes this node, so it does not revoke this node's lease. enter clears it.
	promisedToPeers []Ballot
	// view is the view that was installed last. Only enter sets it, and always to a higher ballot. It is nil only
	// before the first view.
	view *View
	// lastQuorateBallot is the ballot of the last quorate view that this daemon has installed, or zero. Only enter sets it.
	lastQuorateBallot Ballot
	// phase is the state of the installed view on this node. If it is not closed, view is not nil and
	// has the promised ballot.
	phase viewPhase

	// memory is the quorum memory of the installed view, or the stored memory before the first view. enter replaces it,
	// and settleMemory drops its predecessors.
	memory quorum.Memory
	// voteChange holds the quorum settings of the last quorate view if they differ from this node's. It is nil
	// otherwise. The value is never modified. See vote_change.go.
	voteChange *quorum.Change
	// voteChangeConfirmed is true if the installed view is quorate under the new settings. Each view sets or clears it.
	voteChangeConfirmed bool
	// storedView is the ballot of the last view whose quorum memory has reached this node's disk.
	storedView Ballot
	// device is the last Device event, with For cleared.
	device Device
	// recount holds the reasons why quorum must be recalculated in a new view. enter clears it.
	recount recountReasons
	// openedTick is the tick at which this node last opened a view as the DC. last_man_standing_window starts there.
	openedTick int

	// stalled is true from a Stalled event until the next view is installed. Meanwhile, this node's hellos report no
	// view.
	stalled bool
	// leaving is the value of the last Leaving event.
	leaving bool
	// left is set by a Leave event and never cleared. The core then only repeats its Bye.
	left bool
	// stalledBallot is the value of promised at the last stall. A Prepare or Install with this or a lower ballot is
	// ignored, because its proposer may have continued without this node.
	stalledBallot Ballot
	// memberLeftView is set on the DC when a member of the open view names a different view in its hello, and on a
	// member when the DC has given up its role. It makes the right proposer form a new view. enter clears it.
	memberLeftView bool
	// proposal is this node's proposal in progress, or nil. Its ballot equals promised.
	proposal *proposal

	// nowTick counts the Tick events since the start.
	nowTick int
	// lastArrivalTick is the tick at which a new incarnation of a peer last became reachable.
	lastArrivalTick int
	// hellos limits the rate of broadcast hellos.
	hellos helloSchedule
	// noProposalUntilTick suppresses proposals after a stall or a violated invariant, until the peers have had time to
	// send current hellos.
	noProposalUntilTick int
	// mismatchSinceTick is the tick at which the installed view became outdated, or noMismatch if the view is
	// current. The waits before a proposal count from it. A promise sets it to the current tick, and enter clears it.
	mismatchSinceTick int
	// idleUntilTick is the tick before which Step skips evaluate, because time alone cannot change the result. evaluate
	// sets it to nextDeadline. Any event except a tick or a repeated hello resets it to 0; see endIdle.
	idleUntilTick int
	// evaluationPending is true in a large cluster if an event has arrived since the last evaluation on a tick, which
	// happened at lastEvaluationTick. Only deferEvaluation uses these two fields.
	evaluationPending  bool
	lastEvaluationTick int

	out          []Effect // effects of the current step
	candidateBuf []Peer   // reused by candidates

	// isolated is true from the loss of the membership lease until it is acquired again. Only a Lease event changes it.
	isolated bool
	// leaseLostTick is the tick of the last loss of the lease.
	leaseLostTick int
	// impaired is the value of the last Impair event.
	impaired bool
	// corosyncNodes is the value of the last CorosyncNodes event.
	corosyncNodes []uint32
}

// noMismatch is the value of Core.mismatchSinceTick while the installed view is current.
const noMismatch = -1

// New returns the core of a node that has just started and has no view yet.
func New(cfg Config) *Core {
	c := &Core{cfg: cfg, peers: map[uint32]*peer{}, memory: cfg.Memory.AfterRestart(cfg.Stamp().sortKey())}
	c.promised.Counter = cfg.Floor
	c.setPeers(cfg.Nodes)
	return c
}

// View returns the view that was installed last, or nil before the first.
func (c *Core) View() *View { return c.view }

// Counter returns the counter of the highest ballot that this node has promised.
func (c *Core) Counter() uint64 { return c.promised.Counter }

// Open reports whether the installed view is still valid on this node. On the DC, it also requires that all members
// have installed the view.
func (c *Core) Open() bool {
	if c.phase.closed() {
		return false
	}
	return c.phase.opened() || !c.isDC()
}

// Idle reports whether the installed view is valid and current, and no proposal or delayed hello is pending.
func (c *Core) Idle() bool {
	isValid := !c.phase.closed() && !c.stalled
	hasPendingWork := c.proposal != nil || c.hellos.pending()
	return isValid && c.mismatchSinceTick == noMismatch && !hasPendingWork
}

// isDC reports whether this node is the DC of the view that it installed last, even if that view is closed.
func (c *Core) isDC() bool { return c.view != nil && c.view.DC == c.cfg.Self.ID }

// members returns the members of the view that was installed last, or nil before the first.
func (c *Core) members() []Peer {
	if c.view == nil {
		return nil
	}
	return c.view.Members
}

// isMember reports whether the view that was installed last contains p in the same incarnation.
func (c *Core) isMember(p Peer) bool { return slices.Contains(c.members(), p) }

// hadQuorum reports whether the view that was installed last is quorate, even if that view is closed.
func (c *Core) hadQuorum() bool { return c.view != nil && c.view.Quorum.Quorate }

// isRestarting reports whether this node's daemon has restarted without a reboot and has not installed a view since.
func (c *Core) isRestarting() bool {
	return c.view == nil && c.cfg.Memory.Round > 0 && !c.cfg.Memory.Booted
}

// Isolated reports whether this node has lost its membership lease and not acquired it again.
func (c *Core) Isolated() bool { return c.isolated }

// Memory returns the quorum memory, which must survive a restart of the daemon.
func (c *Core) Memory() quorum.Memory { return c.memory }

// Step processes one event and returns the effects that the caller must execute, in order.
func (c *Core) Step(ev Event) []Effect {
	if c.left {
		return c.stepAfterLeave(ev)
	}
	promised := c.promised
	if _, isTick := ev.(Tick); !isTick && !c.isRepeatedHello(ev) {
		c.endIdle()
	}
	c.handle(ev)
	if c.isEvaluationDue() && !c.deferEvaluation(ev) {
		c.evaluate()
	}
	c.checkStep(promised)
	out := c.out
	c.out = nil
	return out
}

// handle passes an event to its handler. EffectsDone has none, because it only triggers the evaluation in Step.
func (c *Core) handle(ev Event) {
	switch ev := ev.(type) {
	case Reach:
		c.onReach(ev)
	case Receive:
		c.receive(ev.From, ev.Message)
	case Tick:
		c.tick(ev)
	case Stalled:
		c.onStall()
	case Impair:
		c.impaired = ev.Now
		c.broadcastHello()
	case CorosyncNodes:
		c.corosyncNodes = ev.IDs
		c.broadcastHello()
	case Lease:
		c.setLease(ev.Held)
	case Leaving:
		c.setLeaving(ev.Now)
	case Leave:
		c.leave()
	case Adjust:
		c.adjust(ev.Override)
	case Configure:
		c.configure(ev)
	case Device:
		c.setDevice(ev)
	case MemoryStored:
		c.onMemoryStored(ev.View)
	}
}

// endIdle makes the current step compare the installed view with the reachable nodes again.
func (c *Core) endIdle() { c.idleUntilTick = 0 }

// isEvaluationDue reports whether the current step has to check the need for a new view.
func (c *Core) isEvaluationDue() bool {
	switch {
	case c.left:
		return false
	case c.nowTick < c.idleUntilTick && !c.recount.shrinkDue:
		return false // nothing has happened that could change the result
	}
	// A proposal must start from the CIB that results from this step's effects. The EffectsDone step evaluates instead.
	return !NeedsEffectsDone(c.out)
}

// deferEvaluation reports whether the evaluation after an event can wait for a later tick, and records that it is
// pending. It defers only in a large cluster. There, each arriving node causes hellos between all nodes, and the cost
// of an evaluation grows with the number of nodes.
func (c *Core) deferEvaluation(ev Event) bool {
	if !c.isBootstrapping() && !c.delaysHellos() {
		return false
	}
	switch ev := ev.(type) {
	case Receive:
		c.evaluationPending = true
		return ev.Message.Kind == Hello
	case Tick:
		due := c.evaluationPending || c.nowTick-c.lastEvaluationTick >= evaluationTicks
		if due {
			c.evaluationPending = false
			c.lastEvaluationTick = c.nowTick
		}
		return !due
	}
	c.evaluationPending = true
	return false
}

// NeedsEffectsDone reports whether the caller must send an EffectsDone event after it has executed these effects.
func NeedsEffectsDone(effects []Effect) bool {
	return slices.ContainsFunc(effects, func(e Effect) bool {
		switch e.(type) {
		case Adopt, Entered, Opened:
			return true
		}
		return false
	})
}

func (c *Core) emit(e Effect) { c.out = append(c.out, e) }

func (c *Core) send(to Peer, m Message) { c.emit(Send{To: to, Message: &m}) }

// onStall closes the view and withdraws this node's promises. The peers have declared this node lost, and may have
// formed a view without it. Messages from before that can still be queued.
func (c *Core) onStall() {
	c.stalledBallot = c.promised
	c.proposal = nil
	if c.isBootstrapping() { // a large cluster is still starting, so there is no view to close
		return
	}
	c.stalled = true
	c.closeView()
	c.noProposalUntilTick = c.nowTick + helloTicks // wait for current hellos
	c.broadcastHello()
}

// leave sends Bye to the reachable peers, and to members that have left but may still be waiting for this node's
// response. The Bye tells them that this node has stopped its resources, so that they need not fence it.
func (c *Core) leave() {
	for _, p := range c.byID {
		if p.up || p.hasLeft() {
			c.send(p.Peer, c.bye())
		}
	}
	c.closeView()
	c.left = true
}

// stepAfterLeave repeats the Bye on each new stream, because it may have been lost with the previous one.
func (c *Core) stepAfterLeave(ev Event) []Effect {
	if r, ok := ev.(Reach); ok && r.Up {
		return []Effect{Send{To: r.Peer, Message: new(c.bye())}}
	}
	return nil
}

// configure applies a new configuration and forgets the peers that are not in it. If the quorum settings have changed,
// the DC forms a new view, and any override of the expected votes ends.
func (c *Core) configure(ev Configure) {
	if !c.cfg.Quorum.Equal(ev.Quorum) {
		c.recordVoteChange(ev.Quorum)
		c.recount.votesChanged = true
		c.memory.Expected = ev.Quorum.ResetExpected()
		// Adding nodes must not make a quorate node wait for all nodes. According to votequorum(5), wait_for_all
		// applies only after a boot.
		isQuorate := c.hadQuorum() && !c.stalled
		c.memory.SeenAll = c.memory.SeenAll || isQuorate
	}
	c.setPeers(ev.Nodes)
	c.cfg.Nodes = ev.Nodes
	c.cfg.Quorum = ev.Quorum
	c.cfg.Window = ev.Window
	c.cfg.FileID = ev.FileID
	for p := range c.reachablePeers() {
		// Record the mismatch now, so that a later hello with a matching configuration causes a ConfigMismatch effect.
		p.configDiffers = p.hello != nil && c.usesOtherConfig(p.hello)
	}
	if c.proposal != nil && !c.membersReachable(c.proposal) {
		c.proposal = nil
	}
	c.broadcastHello()
}

// closeView marks the installed view as no longer valid and emits Closed, unless the view is already closed.
func (c *Core) closeView() {
	if !c.phase.closed() {
		c.phase = phaseClosed
		c.endIdle()
		c.emit(Closed{})
	}
}

// tick advances the clock and handles the timers: hellos, the proposal in progress, and last_man_standing_window.
func (c *Core) tick(ev Tick) {
	c.nowTick++
	if c.hellos.delayedDue(c.nowTick) || c.helloDue(ev.Common) {
		c.broadcastHello()
	}
	if c.proposal != nil {
		c.retryProposal()
	}
	canShrink := c.phase.opened() && c.view.Quorum.ShrinkTo > 0
	if canShrink && c.nowTick-c.openedTick >= c.cfg.Window {
		c.recount.shrinkDue = true
	}
}

// receive passes a message to its handler. It drops messages from a daemon that is not reachable, or that has been
// replaced by a new incarnation. Such a message can still be queued, and must not count as that of the present daemon.
func (c *Core) receive(from Peer, m *Message) {
	p := c.peers[from.ID]
	if p == nil || !p.up || p.Incarnation != from.Incarnation {
		return
	}
	p.lastMessageTick = c.nowTick
	switch m.Kind {
	case Hello:
		c.onHello(p, m)
	case Prepare:
		c.onPrepare(p, m)
	case Promise:
		c.onPromise(p, m)
	case Reject:
		c.onReject(m)
	case Install:
		c.onInstall(p, m)
	case Installed:
		c.onInstalled(p, m)
	case RequestOverride:
		if c.isDC() {
			c.recount.override = m.Override
		}
	case Bye:
		c.acceptCededVote(p, m)
		c.onBye(p)
	}
}
