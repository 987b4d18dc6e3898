package membership

import (
	"time"

	"gpcs/internal/cluster/quorum"
)

// Config holds the parameters of a Core.
type Config struct {
	Self   Peer
	Nodes  []uint32 // all configured nodes, including this one
	Quorum quorum.Config
	// Memory is the quorum memory that the previous daemon on this node stored.
	Memory quorum.Memory
	// Floor is an upper bound of the ballot counters that this node used before its start. It prevents the reuse of a
	// ballot.
	Floor uint64
	// Tolerance returns how long a silent member stays a member. It is called during a step and must not block.
	Tolerance func() time.Duration
	// LeaseTicks is the tick at which the lease that this daemon has inherited ends.
	LeaseTicks int
	// Window is last_man_standing_window in ticks.
	Window int
	// LargeCluster is the smallest number of nodes at which hellos are throttled.
	LargeCluster int
	// Features are the feature levels that this node supports.
	Features Features
	// RequiredLevel returns the lowest feature level of a node that may share this node's CIB. It is called during a
	// step, and may be nil.
	RequiredLevel func() int
	// FileID is a hash of the configuration.
	FileID uint64
	// Stamp identifies this node's current CIB. It is called during a step and must have no side effects.
	Stamp func() Stamp
	// Hears reports whether heartbeats from a node arrive, even if it is not reachable yet. It may be nil.
	Hears func(id uint32) bool
	// IsReserved reports whether this node has reserved a ballot on disk. If it is nil, every ballot counts as
	// reserved.
	IsReserved func(Ballot) bool
}

// Event is an input of the core.
type Event interface{ event() }

// Reach reports that a peer has become reachable in both directions, or has become unreachable.
type Reach struct {
	Peer Peer
	Up   bool
}

// Receive delivers a message from a peer. The core may keep the message, so the caller must not modify it afterwards.
type Receive struct {
	From    Peer
	Message *Message
}

// Tick advances the core's clock by one tick.
type Tick struct {
	// Common is the tick number according to a clock that all nodes share, or 0 if there is no such clock. It aligns
	// the periodic hellos of all nodes, so that a receiver wakes up only once for them.
	Common int
}

// Stalled reports that this node was stalled for so long that its peers must have declared it lost.
type Stalled struct{}

// Lease reports that this node acquired or lost its membership lease.
type Lease struct{ Held bool }

// MemoryStored reports that the quorum memory of the given view is on this node's disk.
type MemoryStored struct{ View Ballot }

// Impair reports that this node's disk has started to fail, or has recovered.
type Impair struct{ Now bool }

// Adjust requests an override of the quorum rules. The DC forms a new view with the same members and records the
// override in View.Override. The request is lost if the DC fails, so the caller must watch the views and retry.
type Adjust struct{ Override quorum.Override }

// Device is a node's quorum device state. It is both an event and a part of hellos.
type Device struct {
	// Votes is true if the quorum device has given its vote to this node and the other members of the view that Ring
	// identifies. No other partition has the vote then. The vote counts toward quorum only in that view. In a later
	// view, it only lets this node keep its running resources.
	Votes bool   `json:"votes,omitempty"`
	Ring  Ballot `json:"ring,omitzero"`
	// Decides is true if the qnetd server is reachable and has not denied its vote to the installed view.
	Decides bool `json:"decides,omitempty"`
	// Confirmed is true if the server has replied since this node learned that its peer is leaving; see cede.go.
	Confirmed bool `json:"confirmed,omitempty"`
	// Refused is true if the qnetd server has denied its vote to the installed view. That overrides any vote that
	// another member received earlier.
	Refused bool `json:"-"`
	// Exclusive is true if the vote proves that no node outside Ring still has a lease from an earlier vote.
	Exclusive bool `json:"-"`
	// For is the time for which the vote stays valid, unless a later event withdraws it. It is not sent to peers.
	For time.Duration `json:"-"`
}

// Configure gives the core the new settings after a change of corosync.conf. The fields are those of Config.
type Configure struct {
	Nodes  []uint32
	Quorum quorum.Config
	Window int // in ticks
	FileID uint64
}

// EffectsDone reports that the caller has executed the effects of the previous step. It must follow every step that
// returned Adopt, Entered or Opened, because the next proposal must start from the resulting CIB.
type EffectsDone struct{}

// Leaving reports that this node has stopped its resources and is about to leave, or that it stays after all. The caller
// should send Leave only once Core.IsCeding is false.
type Leaving struct{ Now bool }

// Leave makes this node leave the cluster cleanly.
type Leave struct{}

func (Reach) event()       {}
func (Receive) event()     {}
func (Tick) event()        {}
func (Stalled) event()     {}
func (EffectsDone) event() {}
func (Impair) event()      {}
func (Lease) event()       {}
func (Leave) event()       {}
func (Leaving) event()     {}
func (Adjust) event()      {}
func (Device) event()      {}

func (Configure) event()    {}
func (MemoryStored) event() {}

// Effect is an output of the core. The caller must execute effects in order.
type Effect interface{ effect() }

// Send asks the caller to send a message to a peer. Several effects may share one message, so it must not be modified.
// If Attach is true, the caller must send a copy whose Document is the replica's current snapshot.
type Send struct {
	To      Peer
	Message *Message
	Attach  bool
}

// Closed reports that the installed view is no longer valid on this node. The node must not accept CIB changes from
// that view's DC any more. This state lasts until the next Entered.
type Closed struct{}

// Entered reports that this node has installed a view. Document is the CIB snapshot with which the view begins, or nil
// if this node already has that CIB.
type Entered struct {
	View     *View
	Document []byte
}

// Opened reports, on the DC, that all members have installed the view.
type Opened struct{ View *View }

// Adopt tells the proposer to replace its CIB with a member's snapshot, which takes precedence.
type Adopt struct{ Document []byte }

// Isolated reports that this node lost its membership lease, or acquired it again.
type Isolated struct{ Now bool }

// IncompatibleChanged reports that the result of Core.IncompatiblePeers has changed.
type IncompatibleChanged struct{}

// ConfigMismatch reports that a peer uses a different configuration than this node, or has stopped doing so.
// Core.ConfigMismatches returns the current state. The effect is repeated while the difference lasts, because this node
// may have missed a change of its own corosync.conf.
type ConfigMismatch struct{ Peer uint32 }

func (Send) effect()                {}
func (ConfigMismatch) effect()      {}
func (IncompatibleChanged) effect() {}
func (Closed) effect()              {}
func (Entered) effect()             {}
func (Opened) effect()              {}
func (Adopt) effect()               {}
func (Isolated) effect()            {}
