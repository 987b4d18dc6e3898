// Package node combines the state machines of packages membership and replica into a single deterministic state machine
// for one node, with one message type. It forwards the effects of each state machine to the other, in the required
// order. It also delays outgoing messages until the state that they depend on is on disk, and tracks the leases of absent
// nodes.
//
// The package performs no I/O. Package cluster runs a Core on real sockets, disks and clocks. The simulator in
// test/safety/simulator runs several on a virtual clock.
package node

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
)

// Config holds the parameters of a Core.
type Config struct {
	Self   membership.Peer
	Nodes  []uint32
	Quorum quorum.Config
	// Memory is the quorum memory that the previous daemon on this node stored.
	Memory quorum.Memory
	// Unshared holds the unshared patches that were stored with the CIB.
	Unshared replica.Unshared
	// BallotDeferred is the stored value of replica.Store.BallotDeferred.
	BallotDeferred bool
	// Fallback is the stored value of replica.Store.Fallback.
	Fallback membership.Lineage
	// IsUnstored is as in replica.Config.
	IsUnstored bool
	// Window is last_man_standing_window in ticks.
	Window int
	// Floor is an upper bound of the ballot counters that this node used before its start. It prevents the reuse of a
	// ballot.
	Floor uint64
	// IsUnreserved is true if the reservation above Floor is not on disk, because its write failed or has not ended. The
	// caller must repeat that write, and report it to Core.Remembered.
	IsUnreserved bool
	// Recent holds the applied requests that were stored with the CIB.
	Recent []replica.Applied
	Timing Timing
	// LongestGrant is the stored value of Remember.LongestGrant, or 0.
	LongestGrant time.Duration
	// InheritedLease is the time that remains on the lease of an earlier daemon.
	InheritedLease time.Duration
	LargeCluster   int // smallest cluster size at which hellos are throttled; 0 means 16
	Name           func(id uint32) string
	// Heartbeats grants and renews the membership leases.
	Heartbeats Heartbeats
	// Features are the feature levels that this node supports.
	Features membership.Features
	FileID   uint64 // see membership.Config
}

const defaultLargeCluster = 16

// retryTicks is the time after which a replication message without a response is sent again.
const retryTicks = 20

// Message is a message between nodes. Exactly one of its fields is set.
type Message struct {
	View    *membership.Message `json:"view,omitempty"`
	Replica *replica.Message    `json:"replica,omitempty"`
}

// String returns a one-line summary of the message.
func (m Message) String() string {
	if m.View != nil {
		return m.View.String()
	}
	if m.Replica != nil {
		return m.Replica.String()
	}
	return "empty"
}

// Send asks the caller to send a message to a peer. The effects of a broadcast share one message, so the caller needs
// to encode it only once.
type Send struct {
	To      membership.Peer
	Message Message
}

// Effect is an output of the core. The caller must execute effects in order. An effect has one of these types:
//   - Send, Remember, DefaultsChanged or FreezeChanged
//   - membership.Closed, Entered, Opened, Isolated, IncompatibleChanged or ConfigMismatch
//   - replica.Store, Lost, Changed or Reply
//
// The core has already loaded the Document of an Entered effect.
type Effect any

// These aliases give the two embedded cores distinct field names.
type (
	membershipCore = membership.Core
	replicaCore    = replica.Core
)

// Core is the state machine of one node. It exposes the accessors of both embedded cores. It is not safe for concurrent
// use.
type Core struct {
	*membershipCore
	*replicaCore
	self       membership.Peer
	nodes      []uint32
	absences   absences
	isolations int
	tolerance  tolerance
	votes      quorum.Config
	deviceVote deviceVote
	journal    journal
	disk       diskHealth
	entered    *quorum.Memory // quorum memory of the view that the current step installed, or nil
	// corosyncAt holds, by node id, when Corosync was last heard on a node that freezes the partition.
	corosyncAt map[uint32]time.Time
	// ownCorosync lists the keys of corosyncAt as they were last reported.
	ownCorosync []uint32
	freeze      Freeze
	now         time.Time
	out         []Effect
}

// New returns the core of a node that starts with the given CIB and its stored lineage. The caller must not modify doc
// afterwards.
func New(cfg Config, doc *cib.Document, lineage membership.Lineage) *Core {
	c := &Core{tolerance: tolerance{Timing: cfg.Timing}, corosyncAt: map[uint32]time.Time{}}
	c.replicaCore = replica.New(replica.Config{
		Self: cfg.Self.ID, Quorum: cfg.Quorum, Retry: retryTicks, Name: cfg.Name, Recent: cfg.Recent, Unshared: cfg.Unshared,
		BallotDeferred: cfg.BallotDeferred, Fallback: cfg.Fallback, IsUnstored: cfg.IsUnstored,
		Restarted: cfg.Memory.Round > 0 && !cfg.Memory.Booted, IsReserved: c.journal.isReserved,
	}, doc, lineage)
	c.membershipCore = membership.New(membership.Config{
		Self: cfg.Self, Nodes: cfg.Nodes, Quorum: cfg.Quorum, Memory: cfg.Memory, Window: cfg.Window, Floor: max(cfg.Floor, lineage.Ballot.Counter),
		Stamp: c.replicaCore.Stamp, IsReserved: c.journal.isReserved, Features: cfg.Features, FileID: cfg.FileID,
		LargeCluster: cmp.Or(cfg.LargeCluster, defaultLargeCluster), Tolerance: cfg.Heartbeats.Tolerance,
		RequiredLevel: c.replicaCore.RequiredLevel,
		LeaseTicks:    membership.Ticks(cfg.InheritedLease),
		Hears: func(id uint32) bool {
			silence, heard := cfg.Heartbeats.Silence(id)
			return heard && silence < cfg.Heartbeats.Tolerance()
		},
	})
	c.self, c.nodes, c.votes = cfg.Self, cfg.Nodes, cfg.Quorum
	reserved := c.Counter() + BallotReserve
	c.journal = journal{last: Remember{Ballots: reserved, LongestGrant: cfg.LongestGrant}, durableBallots: reserved, votes: cfg.Memory}
	if !cfg.IsUnreserved {
		c.journal.ballotsOnDisk = reserved
	}
	c.absences = newAbsences(cfg)
	c.tolerance.read(doc)
	c.updateLeaseTerms()
	return c
}

// Tick advances both cores by one tick. common is membership.Tick.Common. In this and all other methods, now is the
// wall-clock time.
func (c *Core) Tick(common int, now time.Time) []Effect {
	if c.now = now; c.absences.startedAt.IsZero() {
		c.absences.startedAt = now
	}
	c.stepView(membership.Tick{Common: common})
	c.stepReplica(replica.Tick{})
	c.journal.tick(c.Counter())
	if c.disk.tick() {
		c.stepView(membership.Impair{Now: c.disk.failing})
	}
	return c.takeEffects()
}

// Remembered tells the core that the disk write requested by r has finished. If the write failed, the caller must retry
// it.
func (c *Core) Remembered(r Remember, succeeded bool, now time.Time) []Effect {
	if c.now = now; succeeded {
		c.journal.ballotsOnDisk = max(c.journal.ballotsOnDisk, r.Ballots)
		c.stepView(membership.MemoryStored{View: r.View})
	}
	c.journal.durableBallots = max(c.journal.durableBallots, r.Ballots)
	return c.takeEffects()
}

// Configure applies a changed corosync.conf.
func (c *Core) Configure(cfg membership.Configure, timing Timing, now time.Time) []Effect {
	c.now = now
	c.setNodes(cfg.Nodes)
	c.votes, c.tolerance.Timing = cfg.Quorum, timing
	c.replicaCore.Configure(cfg.Quorum)
	c.stepView(cfg)
	return c.takeEffects()
}

// Receive processes a message from a peer.
func (c *Core) Receive(from membership.Peer, m Message, now time.Time) []Effect {
	c.now = now
	if m.View != nil {
		if m.View.Rebooted() { // must precede the hello, which can start a proposal that compares the CIBs
			c.stepReplica(replica.PeerRebooted{})
		}
		c.stepView(membership.Receive{From: from, Message: m.View})
	}
	if m.Replica != nil {
		c.stepReplica(replica.Receive{From: from.ID, Message: *m.Replica})
	}
	return c.takeEffects()
}

// StepView processes a membership event: Reach, Stalled, Lease, Adjust, Device or Leave.
func (c *Core) StepView(ev membership.Event, now time.Time) []Effect {
	c.now = now
	c.stepView(ev)
	if _, leaves := ev.(membership.Leave); leaves {
		return c.journal.release(c.takeEffects()) // send all held messages now, because no step follows a Leave
	}
	return c.takeEffects()
}

// StepReplica processes a replica event: Submit, Read, Cancel or Stored.
func (c *Core) StepReplica(ev replica.Event, now time.Time) []Effect {
	c.now = now
	if stored, ok := ev.(replica.Stored); ok {
		c.disk.noteStored(stored)
	}
	c.stepReplica(ev)
	return c.takeEffects()
}

// takeEffects ends a step and returns its effects. It requests the write that the step needs, and holds back the
// messages that must wait for a write.
func (c *Core) takeEffects() []Effect {
	if c.entered == nil {
		c.entered = c.journal.settledVotes(c.Memory())
	}
	if r, needed := c.journal.request(c.Counter(), c.View(), c.entered, c.longestGrant()); needed {
		c.out = slices.Insert(c.out, 0, Effect(r))
	}
	out := c.journal.filter(c.out, c.Counter())
	c.journal.markUnreserved(out)
	c.out, c.entered = nil, nil
	return out
}

func (c *Core) emit(e Effect) { c.out = append(c.out, e) }

func (c *Core) stepView(ev membership.Event) {
	if withdrawal, ok := c.deviceVote.withdrawal(ev, c.now); ok {
		c.stepView(withdrawal)
	}
	c.observe(ev)
	effects := c.membershipCore.Step(ev)
	// Stop granting leases to excluded nodes before reporting when those leases expire.
	c.updateLeaseTerms()
	for _, e := range effects {
		switch e := e.(type) {
		case membership.Send:
			m := e.Message
			if e.Attach {
				with := *m
				with.Document = c.replicaCore.Snapshot()
				m = &with
			}
			if m.Kind == membership.Installed {
				with := *m
				with.Grants = c.absences.heartbeats.GrantedLeases()
				m = &with
			}
			c.emit(Send{To: e.To, Message: Message{View: m}})
			continue
		case membership.Adopt:
			c.stepReplica(replica.Adopt{Document: e.Document})
			continue
		case membership.Closed:
			c.stepReplica(replica.Close{})
		case membership.Isolated:
			if e.Now {
				c.isolations++
			}
		case membership.Entered:
			c.entered = new(c.Memory())
			c.absences.noteEntered(e.View, c.self.ID, c.now)
			c.stepReplica(replica.Enter{View: e.View, Document: e.Document})
		case membership.Opened:
			c.emit(e)
			c.stepReplica(replica.Open{})
			continue
		}
		c.emit(e)
	}
	if membership.NeedsEffectsDone(effects) {
		c.stepView(membership.EffectsDone{})
	}
	c.updateFreeze()
}

func (c *Core) stepReplica(ev replica.Event) {
	var last *replica.Message
	for _, e := range c.replicaCore.Step(ev, c.now) {
		if s, ok := e.(replica.Send); ok {
			if last == nil || !s.Message.SamePatch(*last) {
				last = &s.Message
			}
			if to, known := c.member(s.To); known {
				c.emit(Send{To: to, Message: Message{Replica: last}})
			}
			continue
		}
		if store, ok := e.(replica.Store); ok {
			c.disk.requested = store.N
		}
		if changed, ok := e.(replica.Changed); ok && c.tolerance.read(changed.Doc) {
			c.updateLeaseTerms()
			c.emit(DefaultsChanged{})
		}
		c.emit(e)
	}
}

func (c *Core) member(id uint32) (membership.Peer, bool) {
	if v := c.membershipCore.View(); v != nil {
		for _, m := range v.Members {
			if m.ID == id {
				return m, true
			}
		}
	}
	return membership.Peer{}, false
}
