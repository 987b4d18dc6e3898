package node

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/membership"
)

// Heartbeats is the core's interface to the heartbeat and lease layer. The core calls it during
// a step, so its methods must not block.
type Heartbeats interface {
	// SetLeaseTerms applies new lease terms before any later heartbeat is sent.
	SetLeaseTerms(membership.LeaseTerms)
	// SetDeviceVote sets the time that remains on this node's quorum device vote.
	SetDeviceVote(time.Duration)
	// GrantedLeases returns the time left on the leases that this node has granted; see lease.Holder.Given.
	GrantedLeases() map[uint32]time.Duration
	// Silence returns the time since a peer was last heard, or false if it never was.
	Silence(id uint32) (time.Duration, bool)
	// Token returns the token timeout.
	Token() time.Duration
}

// Status is a snapshot of this node's membership state.
type Status struct {
	Self membership.Peer
	// View is the view that was installed last, or nil before the first.
	View *membership.View
	// Open is false while the next view is being formed.
	Open bool
	// Isolated is true from the loss of the membership lease until it is acquired again.
	Isolated bool
	// Isolations counts how often Isolated became true. It lets a reader that skips snapshots detect a brief loss of
	// the lease.
	Isolations int
	// TwoNode is true if two_node is set, so that both nodes can be quorate during a partition.
	TwoNode bool
	// Absent describes the configured nodes outside the view, by node id.
	Absent map[uint32]Absence
}

// Quorate reports whether the view has quorum and this node has not lost its lease.
func (s Status) Quorate() bool { return s.View != nil && s.View.Quorum.Quorate && !s.Isolated }

// CommandView returns the ballot counter of the view in which this node accepts commands from the node dc, or 0 if it
// accepts none.
func (s Status) CommandView(dc uint32) uint64 { return s.View.CommandView(dc, s.Open, s.Isolated) }

// Absence describes a node that is not a member.
type Absence struct {
	// Left is true if the node announced a clean departure.
	Left bool
	// LastHeard is when the absent node's last heartbeat arrived. It is zero if none has arrived.
	LastHeard time.Time
	// LeaseEnd is the latest time until which the node may hold its lease. ReleasedBy is the
	// time by which it has removed its virtual IPs, unless it is stalled or its daemon is down.
	// Both are known only on the DC of an open view.
	LeaseEnd, ReleasedBy time.Time
	// LastView is the counter of the last installed view that contained the node, or 0. It lets a reader detect that
	// the node was in a view that never opened, or that the reader missed.
	LastView uint64
}

// absences tracks the nodes outside the view.
type absences struct {
	heartbeats Heartbeats
	lost       map[uint32]Absence // nodes that were lost or have left; LeaseEnd, ReleasedBy and LastView are not set here
	lastViews  map[uint32]uint64
	installed  *membership.View
	entered    time.Time
	// level is the minimum of the feature levels of the installed view and the previous view.
	level int
	// grantEnds holds, for each node, the latest expiry of the leases that members of the installed view granted to it.
	// The entry for id 0 applies to every node. The map is filled only on the DC.
	grantEnds map[uint32]time.Time
}

// noteLost records when a peer was last heard, unless it left cleanly.
func (a *absences) noteLost(id uint32, now time.Time) {
	if a.lost[id].Left {
		return
	}
	var lost Absence
	if silence, ok := a.heartbeats.Silence(id); ok {
		lost.LastHeard = now.Add(-silence)
	}
	a.lost[id] = lost
}

func (a *absences) noteEntered(v *membership.View, self uint32, now time.Time) {
	a.level = v.Level
	if before := a.installed; before != nil {
		a.level = min(a.level, before.Level)
		for _, id := range slices.DeleteFunc(before.IDs(), v.Has) {
			a.noteLost(id, now)
		}
	}
	if a.lastViews == nil {
		a.lastViews = map[uint32]uint64{}
	}
	for _, m := range v.Members {
		delete(a.lost, m.ID)
		a.lastViews[m.ID] = v.Ballot.Counter
	}
	a.installed, a.entered, a.grantEnds = v, now, nil
	if v.DC == self {
		a.grantEnds = map[uint32]time.Time{}
		a.noteGrants(a.heartbeats.GrantedLeases(), now)
	}
}

// noteGrants records when one member's lease grants end. A delayed report can only overestimate these times, which is
// safe.
func (a *absences) noteGrants(left map[uint32]time.Duration, now time.Time) {
	if left == nil { // an older release reports no leases, so assume that it has just granted one to every node
		left = map[uint32]time.Duration{0: a.heartbeats.Token()}
	}
	for id, d := range left {
		a.grantEnds[id] = later(a.grantEnds[id], now.Add(d))
	}
}

func (a *absences) describe(id uint32, open bool) Absence {
	out := a.lost[id]
	out.LastView = a.lastViews[id]
	if a.grantEnds == nil || !open {
		return out
	}
	token, end := a.heartbeats.Token(), later(a.grantEnds[0], a.grantEnds[id])
	if q := a.installed.Quorum; q.Device && !q.Majority {
		// The absent node may have held the quorum device's vote until this view received it. The device reassigns the
		// vote as soon as that node's daemon exits. However, the node's stored lease lasts for up to one token timeout,
		// and a restarted daemon keeps its virtual IPs until then.
		end = later(end, a.entered.Add(token))
	}
	out.LeaseEnd, out.ReleasedBy = end, end.Add(lease.Guard(token, a.level))
	return out
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Status returns a snapshot of the membership.
func (c *Core) Status() Status {
	s := Status{Self: c.self, View: c.View(), Open: c.Open(), Isolated: c.Isolated(), Isolations: c.isolations,
		TwoNode: c.votes.TwoNode}
	for _, id := range c.nodes {
		if id == c.self.ID || s.View.Has(id) {
			continue
		}
		if s.Absent == nil {
			s.Absent = map[uint32]Absence{}
		}
		s.Absent[id] = c.absences.describe(id, s.Open)
	}
	return s
}

// HasLeft reports whether a node announced a clean departure and has not joined since.
func (c *Core) HasLeft(id uint32) bool { return c.absences.lost[id].Left }

func (c *Core) setNodes(nodes []uint32) {
	c.nodes = nodes
	maps.DeleteFunc(c.absences.lost, func(id uint32, _ Absence) bool { return !slices.Contains(nodes, id) })
}

// observe updates the records of leases and absent nodes from an event, before the membership core processes it.
func (c *Core) observe(ev membership.Event) {
	switch ev := ev.(type) {
	case membership.Reach:
		if !ev.Up {
			c.absences.noteLost(ev.Peer.ID, c.now)
		}
	case membership.Device:
		c.absences.heartbeats.SetDeviceVote(ev.For)
	case membership.Receive:
		switch m := ev.Message; {
		case m.Kind == membership.Bye:
			c.absences.lost[ev.From.ID] = Absence{Left: true, LastHeard: c.now}
		case m.Kind == membership.Installed && c.absences.grantEnds != nil && m.Ballot == c.View().Ballot && !c.Open():
			c.absences.noteGrants(m.Grants, c.now)
		}
	}
}
