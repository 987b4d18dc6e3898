package membership

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"gpcs/internal/cluster/quorum"
)

// Core is one node's state in the membership protocol. It is not safe for concurrent use. All times are in ticks.
type Core struct {
	cfg   Config
	peers map[uint32]*peer // all configured nodes except this one
	byID  []*peer          // the same peers, sorted by id

	// promised is the highest ballot that this node has promised to or proposed. It never decreases, and a Prepare with a
	// lower ballot is rejected.
	promised Ballot
	// proposer is the daemon whose Prepare this node answered last. Only that daemon can send the Install.
	proposer Peer
	// promisedToPeers holds the ballots that this node has promised to other nodes since it last installed a view. A view
	// with such a ballot includes this node. enter clears it.
	promisedToPeers []Ballot
	// view is the view that was installed last. It is nil only before the first view.
	view *View
	// phase is the state of the installed view on this node. If it is not closed, view is not nil.
	phase viewPhase

	// memory is the quorum memory of the installed view, or the stored memory before the first view.
	memory quorum.Memory
	// voteChange holds the quorum settings of the last quorate view if they differ from this node's. It is nil
	// otherwise. The value is never modified. See vote_change.go.
	voteChange *quorum.Change
	// voteChangeConfirmed is true if the installed view is quorate under the new settings.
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
	// left is set by a Leave event and never cleared. The core then only repeats its Bye.
	left bool
	// stalledBallot is the value of promised at the last stall. A Prepare or Install with this or a lower ballot is
	// ignored, because its proposer may have continued without this node.
	stalledBallot Ballot
	// memberLeftView is set on the DC when a member of the open view names a different view in its hello, and on a member
	// when the DC has given up its role. It makes the right proposer form a new view. enter clears it.
	memberLeftView bool
	// proposal is this node's proposal in progress, or nil. Its ballot equals promised.
	proposal *proposal

	// nowTick counts the Tick events since the start.
	nowTick int
	// lastArrivalTick is the tick at which a new incarnation of a peer last became reachable.
	lastArrivalTick int
	// hellos limits the rate of broadcast hellos.
	hellos helloSchedule
	// noProposalUntilTick suppresses proposals after a stall, until the peers have had time to send current hellos.
	noProposalUntilTick int
	// mismatchSinceTick is the tick at which the installed view became outdated, or -1 if the view is current.
	// A promise sets it to the current tick, and enter resets it to -1.
	mismatchSinceTick int
	// idleUntilTick is the tick before which Step skips evaluate, because time alone cannot change the result. evaluate
	// sets it to nextDeadline. Any event except a tick or a repeated hello resets it to 0.
	idleUntilTick int
	// evaluationPending is true in a large cluster if an event has arrived since the last evaluation on a tick, which
	// happened at lastEvaluationTick. Only deferEvaluation uses these two fields.
	evaluationPending  bool
	lastEvaluationTick int

	out          []Effect // effects of the current step
	candidateBuf []Peer   // reused by candidates

	// isolated is true from the loss of the membership lease until it is acquired again. Only a Lease event changes it.
	// leaseLostTick is the tick of the last loss.
	isolated      bool
	leaseLostTick int
	// impaired is the value of the last Impair event.
	impaired bool
	// corosyncNodes is the value of the last CorosyncNodes event.
	corosyncNodes []uint32
}

// peer is this node's state for another node. All fields except leftIncarnation are reset when the peer's incarnation
// changes.
type peer struct {
	Peer
	// up is true while the peer is reachable in both directions. Reach events set and clear it, and a Bye message
	// clears it.
	up bool
	// leftIncarnation is the last incarnation that sent Bye. That incarnation never counts as reachable again.
	leftIncarnation uint64
	// fileID is the FileID in the peer's last hello.
	fileID uint64

	// lastMessageTick is the tick at which a message of any kind last arrived.
	lastMessageTick int

	// configDiffers is true if the peer's configuration differs from this node's. lastMismatchTick is the tick of the last
	// ConfigMismatch effect for the peer.
	configDiffers    bool
	lastMismatchTick int
	// hello is the peer's last hello, received or inferred. It is nil if there is none since the peer became reachable.
	// helloTick is the tick at which the peer last sent one.
	hello     *Message
	helloTick int
	// skipUntilTick excludes the peer from proposals after it has failed to respond. The delay grows with missedProposals,
	// which counts consecutive failures and is reset by a promise.
	skipUntilTick   int
	missedProposals int
}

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
	return !c.phase.closed() && (c.phase.opened() || c.view.DC != c.cfg.Self.ID)
}

// Idle reports whether the installed view is valid and current, and no proposal or delayed hello is pending.
func (c *Core) Idle() bool {
	return c.proposal == nil && !c.phase.closed() && !c.stalled && c.mismatchSinceTick < 0 && !c.hellos.pending()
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
	if _, tick := ev.(Tick); !tick && !c.isRepeatedHello(ev) {
		c.idleUntilTick = 0
	}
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
	if !c.left && (c.nowTick >= c.idleUntilTick || c.recount.shrinkDue) && !NeedsEffectsDone(c.out) && !c.deferEvaluation(ev) {
		c.evaluate()
	}
	c.checkStep(promised)
	out := c.out
	c.out = nil
	return out
}

// deferEvaluation reports whether the evaluation after an event can wait for a later tick, and records that it is
// pending. It defers only in a large cluster. There, each arriving node causes hellos between all nodes, and the cost
// of an evaluation grows with the number of nodes.
func (c *Core) deferEvaluation(ev Event) bool {
	if c.bootstrapPause() == 0 && c.helloDelay() == 0 {
		return false
	}
	switch ev := ev.(type) {
	case Receive:
		c.evaluationPending = true
		return ev.Message.Kind == Hello
	case Tick:
		due := c.evaluationPending || c.nowTick-c.lastEvaluationTick >= 4
		if due {
			c.evaluationPending, c.lastEvaluationTick = false, c.nowTick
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

func (c *Core) send(to Peer, m Message, attach bool) {
	c.emit(Send{To: to, Message: &m, Attach: attach})
}

func (c *Core) onReach(ev Reach) {
	p := c.peers[ev.Peer.ID]
	if p == nil || (ev.Up && ev.Peer.Incarnation == p.leftIncarnation) {
		return
	}
	if !ev.Up && ev.Peer.Incarnation != p.Incarnation {
		return // the event is about an earlier incarnation
	}
	c.clearIncompatible(p)
	if ev.Peer.Incarnation != p.Incarnation {
		*p = peer{Peer: ev.Peer, leftIncarnation: p.leftIncarnation}
		c.lastArrivalTick = c.nowTick
	}
	if p.up = ev.Up; p.up {
		c.announceArrival(p)
		if pr := c.proposal; pr != nil && pr.waiting[p.ID] {
			pr.resendTick = c.nowTick // the request may have been lost with the peer's previous stream
		}
		return
	}
	p.hello = nil
	c.announceLoss()
}

func (c *Core) onStall() {
	c.stalledBallot = c.promised
	c.proposal = nil
	if c.bootstrapPause() > 0 { // a large cluster is still starting, so there is no view to close
		return
	}
	c.stalled = true
	c.closeView()
	c.noProposalUntilTick = c.nowTick + helloTicks // wait for current hellos
	c.broadcastHello()
}

// leave sends Bye to the reachable peers, and to members that have left but may still be waiting for this node's response.
func (c *Core) leave() {
	for _, p := range c.byID {
		if p.up || p.leftIncarnation != 0 && p.leftIncarnation == p.Incarnation {
			c.send(p.Peer, Message{Kind: Bye}, false)
		}
	}
	c.closeView()
	c.left = true
}

// stepAfterLeave repeats the Bye on each new stream, because it may have been lost with the previous one.
func (c *Core) stepAfterLeave(ev Event) []Effect {
	if r, ok := ev.(Reach); ok && r.Up {
		return []Effect{Send{To: r.Peer, Message: &Message{Kind: Bye}}}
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
		c.memory.SeenAll = c.memory.SeenAll || (c.view != nil && c.view.Quorum.Quorate && !c.stalled)
	}
	c.setPeers(ev.Nodes)
	c.cfg.Nodes, c.cfg.Quorum, c.cfg.Window, c.cfg.FileID = ev.Nodes, ev.Quorum, ev.Window, ev.FileID
	for p := range c.reachablePeers() {
		// Record the mismatch now, so that a later hello with a matching configuration causes a ConfigMismatch effect.
		p.configDiffers = p.hello != nil && c.usesOtherConfig(p.hello)
	}
	if c.proposal != nil && !c.membersReachable(c.proposal) {
		c.proposal = nil
	}
	c.broadcastHello()
}

func (c *Core) isReachable(id uint32) bool {
	p := c.peers[id]
	return p != nil && p.up
}

// closeView marks the installed view as no longer valid and emits Closed, unless the view is already closed.
func (c *Core) closeView() {
	if !c.phase.closed() {
		c.phase, c.idleUntilTick = phaseClosed, 0
		c.emit(Closed{})
	}
}

// setPeers adds and removes peers to match the configured nodes.
func (c *Core) setPeers(nodes []uint32) {
	for id := range c.peers {
		if !slices.Contains(nodes, id) {
			delete(c.peers, id)
		}
	}
	for _, id := range nodes {
		if id != c.cfg.Self.ID && c.peers[id] == nil {
			c.peers[id] = &peer{Peer: Peer{ID: id}}
		}
	}
	c.byID = slices.SortedFunc(maps.Values(c.peers), func(a, b *peer) int { return cmp.Compare(a.ID, b.ID) })
}

// reachablePeers iterates over the reachable peers in the order of their ids.
func (c *Core) reachablePeers() iter.Seq[*peer] {
	return func(yield func(*peer) bool) {
		for _, p := range c.byID {
			if p.up && !yield(p) {
				return
			}
		}
	}
}

func (c *Core) tick(ev Tick) {
	c.nowTick++
	if c.hellos.delayedDue(c.nowTick) || c.helloDue(ev.Common) {
		c.broadcastHello()
	}
	if c.proposal != nil {
		c.retryProposal()
	}
	if c.phase.opened() && c.view.Quorum.ShrinkTo > 0 && c.nowTick-c.openedTick >= c.cfg.Window {
		c.recount.shrinkDue = true
	}
}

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
		if c.view != nil && c.view.DC == c.cfg.Self.ID {
			c.recount.override = m.Override
		}
	case Bye:
		c.clearIncompatible(p)
		p.up, p.leftIncarnation, p.hello = false, p.Incarnation, nil
		c.announceLoss()
	}
}

func sortPeers(list []Peer) {
	slices.SortFunc(list, func(a, b Peer) int { return cmp.Compare(a.ID, b.ID) })
}
