package qdevice

import (
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qnetd/wire"
)

// Core is the quorum device client of one node. All times are readings of a monotonic clock. Core is not safe for
// concurrent use.
type Core struct {
	cfg Config
	// storedLeaseEnd returns the end of the membership lease in this node's lease file, or 0.
	storedLeaseEnd func() time.Duration
	// view is the installed view. It is nil before the first one, and the client does not connect until then.
	view *membership.View
	// ring and members identify the membership for which this node requests the vote. Only enterRing sets them. They
	// stay the same if a view only recounts the votes.
	ring    wire.Ring
	members []uint32
	// ringChangedAt is when the ring or the handshake settings last changed. sync_timeout counts from there.
	ringChangedAt time.Duration
	// left is set by Leave and never cleared. The client then neither connects nor holds the vote.
	left bool

	// inStandby is the value of the last SetStandby.
	inStandby bool
	// hasWon is true if this node has held the vote since the members last changed.
	hasWon bool
	// hasYielded is true if the last membership list reported failed heuristics because of a standby.
	hasYielded bool

	connection
	lease
	grant
	checks

	// out collects the effects of the current call. finish returns and clears it.
	out []Effect
	// published and publishedExpiry are the vote state and its expiry time in the last Vote effect.
	published       membership.Device
	publishedExpiry time.Duration
	// reported is the problem in the last Warning effect, and warning is the text of that effect.
	reported problem
	warning  string
}

// New returns a client that is not connected yet. storedLeaseEnd must return the end of the membership lease in this
// node's lease file, or 0 if there is none. It must not block.
func New(now time.Duration, cfg Config, storedLeaseEnd func() time.Duration) *Core {
	return &Core{cfg: cfg, storedLeaseEnd: storedLeaseEnd, connection: connection{firstAttempt: true}, ringChangedAt: now}
}

// Entered handles the installation of a view on this node.
func (c *Core) Entered(now time.Duration, v *membership.View) []Effect {
	before := c.view
	c.view = v
	ring := wire.Ring{Node: v.Ring.Node, Seq: v.Ring.Counter}
	switch {
	case c.left:
	case before == nil || ring != c.ring:
		c.enterRing(now, ring, v.IDs())
	case c.phase != established, c.listsPending: // sendLists will report the quorum
	case before.Quorum.Quorate != v.Quorum.Quorate:
		c.sendQuorumList(now)
	}
	return c.finish(now)
}

// enterRing requests the vote for a new ring. The server's decisions about the previous ring no longer apply. A vote
// that this node holds for that ring stays until it expires or is refused, so that running resources can continue.
func (c *Core) enterRing(now time.Duration, ring wire.Ring, members []uint32) {
	if !slices.Equal(c.members, members) {
		c.hasWon = false
	}
	c.ring = ring
	c.members = members
	c.ringChangedAt = now
	c.verdict = undecided
	c.usableAt = 0
	if c.contested() {
		c.renewBy = 0 // sendLists sets a new deadline, because the missing nodes may now get the vote
	}
	c.reportRing(now)
}

// Tick handles expired timers. It must be called at least as often as the membership core's Tick.
func (c *Core) Tick(now time.Duration) []Effect {
	if c.left || c.view == nil {
		return c.finish(now)
	}
	c.tickVote(now)
	c.tickConnection(now)
	if c.phase == established {
		c.tickLease(now)
		c.tickChecks(now)
		c.recordWin(now)
	}
	return c.finish(now)
}

// Leave releases the vote and disconnects, because this node is leaving the cluster cleanly.
func (c *Core) Leave(now time.Duration) []Effect {
	c.left = true
	c.held = false
	c.publishVote(now)
	switch c.phase {
	case disconnected:
	case established, closing:
		c.disconnectCleanly(now)
	default:
		c.hangUp()
	}
	return c.finish(now)
}

func (c *Core) emit(e Effect) { c.out = append(c.out, e) }

// finish returns the collected effects, after adding a Vote or Warning effect if the respective state has changed.
func (c *Core) finish(now time.Duration) []Effect {
	c.publishVote(now)
	c.updateWarning(now)
	out := c.out
	c.out = nil
	return out
}

// quorateWithoutDevice reports whether the view has quorum without the device's votes.
func (c *Core) quorateWithoutDevice() bool {
	if c.view == nil {
		return false
	}
	total := c.view.Quorum.Total
	if c.view.Quorum.Device {
		total -= c.cfg.Votes
	}
	return total >= c.view.Quorum.Needed
}

// Status returns the client's status. wall is the wall-clock time that corresponds to now.
func (c *Core) Status(now time.Duration, wall time.Time) Status {
	at := func(t time.Duration) time.Time {
		if t == 0 {
			return time.Time{}
		}
		return wall.Add(t - now)
	}
	s := Status{
		Config:      c.cfg,
		Ring:        c.ring,
		Members:     c.members,
		State:       c.state(),
		Warning:     c.warning,
		Votes:       c.published.Votes,
		Checks:      c.checkResult,
		Secure:      c.secure,
		HasPromised: c.gpcsServer && c.hasPromised,
		Heartbeat:   c.heartbeat(),
		Connected:   at(c.connectedAt),
		LastEcho:    at(c.lastEchoAt),
		LastVote:    at(c.lastVerdictAt),
	}
	if c.view != nil {
		s.Quorate = c.view.Quorum.Quorate
		s.Expected = c.view.Quorum.Expected
	}
	return s
}
