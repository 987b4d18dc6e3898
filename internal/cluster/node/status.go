package node

import (
	"maps"
	"slices"
	"time"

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
	// IsGranting reports whether a peer is up and its last heartbeat granted a lease.
	IsGranting(id uint32) bool
	// LongestGrant returns the result of lease.Holder.LongestGrant.
	LongestGrant() time.Duration
	// Tolerance returns the tolerance in effect, which is the shortest among the members.
	Tolerance() time.Duration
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
	// Tolerance is how long a silent member stays a member.
	Tolerance time.Duration
	// Defaults describes which default timeouts this node's CIB selects.
	Defaults Defaults
	// DataTolerance is the tolerance that every member must have in effect before a resource with data starts on this
	// node. It is 0 if the tolerance does not depend on the resources.
	DataTolerance time.Duration
	// Dispensable lists the members without which the other members still have quorum.
	Dispensable []uint32
	// Absent describes the configured nodes outside the view, by node id.
	Absent map[uint32]Absence
	// LeftMembers lists the members of View that have announced a clean departure. The next view lacks them.
	LeftMembers []membership.Peer
	// Freeze lists the nodes that keep this partition from fencing and from starting resources.
	Freeze Freeze
	// ListenUntil is the time before which the partition must do neither, because an absent node that this daemon has
	// never heard may run Corosync. It is zero if there is no such node.
	ListenUntil time.Time
}

// Quorate reports whether the view has quorum and this node has not lost its lease.
func (s Status) Quorate() bool { return s.View != nil && s.View.Quorum.Quorate && !s.Isolated }

// CommandView returns the ballot counter of the view in which this node accepts commands from the node dc, or 0 if it
// accepts none.
func (s Status) CommandView(dc uint32) uint64 { return s.View.CommandView(dc, s.Open, s.Isolated) }

// Status returns a snapshot of the membership.
func (c *Core) Status() Status {
	s := Status{Self: c.self, View: c.View(), Open: c.Open(), Isolated: c.Isolated(), Isolations: c.isolations,
		TwoNode: c.votes.TwoNode, Tolerance: c.absences.heartbeats.Tolerance(), Defaults: c.tolerance.defaults, DataTolerance: c.dataTolerance()}
	if s.Quorate() {
		terms := c.LeaseTerms()
		s.Dispensable = c.absences.dispensable(s.View, func(ids []uint32) bool { return terms.IsQuorum(ids, false) })
	}
	s.LeftMembers = c.absences.leftMembers(s.View)
	for _, id := range c.nodes {
		if id == c.self.ID || s.View.Has(id) {
			continue
		}
		if s.Absent == nil {
			s.Absent = map[uint32]Absence{}
		}
		s.Absent[id] = c.absences.describe(id, s.Open)
	}
	if s.Freeze = c.freeze; c.tolerance.Listen > 0 {
		s.ListenUntil = c.listenUntil(s.Absent)
	}
	for id, a := range s.Absent {
		a.FenceAfter = later(a.FenceAfter, s.ListenUntil) // an administrator's request waits too
		s.Absent[id] = a
	}
	return s
}

// HasLeft reports whether a node announced a clean departure and has not joined since.
func (c *Core) HasLeft(id uint32) bool { return c.absences.lost[id].Left }

// Departed reports whether the other members know that this node has left. A node that exits earlier, for example
// during a short outage, would be fenced. A member knows it if it has left too or no longer grants this node a lease.
// The wait ends after one tolerance at the latest, when a silent member is lost.
func (c *Core) Departed() bool {
	return !slices.ContainsFunc(c.nodes, func(id uint32) bool { return !c.HasLeft(id) && c.absences.heartbeats.IsGranting(id) })
}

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
			c.absences.noteOverdue()
		}
	case membership.Stalled: // the peers may have been paused too, and get one tolerance to resume
		c.absences.sparedUntil = later(c.absences.sparedUntil, c.now.Add(c.absences.heartbeats.Tolerance()))
	case membership.Device:
		c.absences.heartbeats.SetDeviceVote(ev.For)
	case membership.Receive:
		switch m := ev.Message; {
		case m.Kind == membership.Bye:
			c.absences.lost[ev.From.ID] = Absence{Left: true, LeftAs: ev.From.Incarnation, LastHeard: c.now}
		case m.Kind == membership.Installed && c.absences.grantEnds != nil && m.Ballot == c.View().Ballot && !c.Open():
			c.absences.noteGrants(m.Grants, c.now)
		}
	}
}
