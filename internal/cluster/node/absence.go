package node

import (
	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/membership"
	"slices"
	"time"
)

// Absence describes a node that is not a member.
type Absence struct {
	// Left is true if the node announced a clean departure. LeftAs is the incarnation that announced it.
	Left   bool
	LeftAs uint64
	// LastHeard is when the absent node's last heartbeat arrived. It is zero if none has arrived.
	LastHeard time.Time
	// LeaseEnd is the latest time until which the node may hold its lease. ReleasedBy is the
	// time by which it has removed its virtual IPs, unless it is stalled or its daemon is down.
	// Both are known only on the DC of an open view.
	LeaseEnd, ReleasedBy time.Time
	// FenceAfter is the earliest time at which the node may be fenced without evidence that it is off. It is normally
	// in the past, because the node was silent for one tolerance before it was excluded.
	FenceAfter time.Time
	// RejoinBy is set only for a node that was lost while this node's daemon restarted within its lease. It is when the
	// previous daemon would have given up on that node at the latest, including the grace period of a restart.
	RejoinBy time.Time
	// LastView is the counter of the last installed view that contained the node, or 0. It lets a reader detect that
	// the node was in a view that never opened, or that the reader missed.
	LastView uint64
}

const (
	// rejoinTime is how long after its last heartbeat an excluded node is not fenced, because it may be reconnecting.
	// It is well below the delays that decide a fencing race, which it must not cancel out.
	rejoinTime = 500 * time.Millisecond
	// regroupTime is how long absent nodes are not fenced after this node has regained quorum. The end of an outage does
	// not reach all nodes at the same moment.
	regroupTime = 2 * time.Second
)

// absences tracks the nodes outside the view.
type absences struct {
	heartbeats Heartbeats
	lost       map[uint32]Absence // nodes that were lost or have left; LeaseEnd, ReleasedBy and LastView are not set here
	lastViews  map[uint32]uint64
	installed  *membership.View
	// overdue lists the members of the installed view that were silent for half the tolerance when a peer was lost.
	overdue []uint32
	// inherited lists the members of the previous daemon's last view, if only the daemon has restarted.
	inherited []uint32
	// hasInheritedLease is true if the previous daemon's lease was still valid when this daemon started.
	hasInheritedLease bool
	// grace is Timing.Grace when this daemon started.
	grace time.Duration
	// startedAt is the time of the first tick. No absent node is fenced before sparedUntil, unless it is seen to be off.
	startedAt, sparedUntil time.Time
	// grantEnds holds, for each node, the latest expiry of the leases that members of the installed view granted to it.
	// The entry for id 0 applies to every node. The map is filled only on the DC.
	grantEnds map[uint32]time.Time
	// guard is the guard time when the view was installed.
	guard time.Duration
}

func newAbsences(cfg Config) absences {
	a := absences{heartbeats: cfg.Heartbeats, lost: map[uint32]Absence{}, lastViews: map[uint32]uint64{}}
	if !cfg.Memory.Booted {
		a.inherited = cfg.Memory.Last
		a.hasInheritedLease = cfg.InheritedLease > 0
		a.grace = cfg.Timing.Grace
	}
	return a
}

// noteLost records when a peer was last heard, unless it left cleanly.
func (a *absences) noteLost(id uint32, now time.Time) {
	if a.lost[id].Left {
		return
	}
	lost := a.lost[id]
	if silence, ok := a.heartbeats.Silence(id); ok {
		lost.LastHeard = now.Add(-silence)
		lost.FenceAfter = later(lost.FenceAfter, lost.LastHeard.Add(rejoinTime))
	}
	a.lost[id] = lost
}

// noteOverdue records the members that are silent too when a peer is lost. The outage may then be this node's own.
func (a *absences) noteOverdue() {
	if a.installed == nil {
		return
	}
	for _, id := range a.installed.IDs() {
		_, isLost := a.lost[id]
		if silence, ok := a.heartbeats.Silence(id); ok && !isLost && silence > a.heartbeats.Tolerance()/2 && !slices.Contains(a.overdue, id) {
			a.overdue = append(a.overdue, id)
		}
	}
}

// dispensable returns the members of a view without which the others have quorum. A lost member does not count.
// It stays in the view while another silent member delays the next one.
func (a *absences) dispensable(v *membership.View, isQuorum func(ids []uint32) bool) (list []uint32) {
	for _, m := range v.Members {
		others := slices.DeleteFunc(v.IDs(), func(id uint32) bool { _, isLost := a.lost[id]; return isLost || id == m.ID })
		if isQuorum(others) {
			list = append(list, m.ID)
		}
	}
	return list
}

// leftMembers returns the members of v that have announced a clean departure. v may be nil.
func (a *absences) leftMembers(v *membership.View) (list []membership.Peer) {
	if v == nil {
		return nil
	}
	for _, m := range v.Members {
		if lost := a.lost[m.ID]; lost.Left && lost.LeftAs == m.Incarnation {
			list = append(list, m)
		}
	}
	return list
}

// noteEntered records the installation of a view.
func (a *absences) noteEntered(v *membership.View, self uint32, now time.Time) {
	before, previous, fenceAfter := a.installed, a.inherited, a.startedAt.Add(a.heartbeats.Tolerance())
	if before != nil { // otherwise this daemon has not yet waited for one tolerance
		previous, fenceAfter = before.IDs(), time.Time{}
		if v.Quorum.Quorate && !before.Quorum.Quorate && !before.AwaitsDevice {
			a.sparedUntil = later(a.sparedUntil, now.Add(regroupTime))
		}
	}
	if slices.ContainsFunc(a.overdue, v.Has) { // an outage has just ended, so the lost nodes may be about to return too
		a.sparedUntil = later(a.sparedUntil, now.Add(rejoinTime))
	}
	a.overdue = nil
	for _, id := range previous {
		if a.noteLost(id, now); !a.lost[id].Left {
			lost := a.lost[id]
			lost.FenceAfter = later(lost.FenceAfter, fenceAfter)
			if before == nil && a.hasInheritedLease {
				lost.RejoinBy = later(a.startedAt, lost.LastHeard).Add(max(a.heartbeats.Tolerance(), a.grace))
			}
			a.lost[id] = lost
		}
	}
	for _, m := range v.Members {
		// A member's Bye can arrive before the DC's Install, because they use different streams. That incarnation never returns.
		if lost := a.lost[m.ID]; !lost.Left || lost.LeftAs != m.Incarnation {
			delete(a.lost, m.ID)
		}
		a.lastViews[m.ID] = v.Ballot.Counter
	}
	a.installed, a.grantEnds, a.guard = v, nil, lease.Guard(a.heartbeats.Tolerance())
	if v.DC == self {
		a.grantEnds = map[uint32]time.Time{}
		a.noteGrants(a.heartbeats.GrantedLeases(), now)
	}
}

// noteGrants records when one member's lease grants end. A delayed report can only overestimate these times, which is
// safe.
func (a *absences) noteGrants(left map[uint32]time.Duration, now time.Time) {
	for id, d := range left {
		a.grantEnds[id] = later(a.grantEnds[id], now.Add(d))
	}
}

func (a *absences) describe(id uint32, open bool) Absence {
	out := a.lost[id]
	out.LastView, out.FenceAfter = a.lastViews[id], later(out.FenceAfter, a.sparedUntil)
	if a.grantEnds != nil && open {
		out.LeaseEnd = later(a.grantEnds[0], a.grantEnds[id])
		out.ReleasedBy = out.LeaseEnd.Add(a.guard)
	}
	return out
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
