// Package coordinator decides what a node's resource manager does when the membership
// changes: when it releases its virtual IPs, which view its controller works in, and which
// commands of the DC it accepts. The daemon and the simulator both run this code.
// The package is deterministic and performs no I/O.
package coordinator

import (
	"reflect"
	"slices"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cluster/node"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
)

// Node is a node that is listed in corosync.conf.
type Node struct {
	ID      uint32
	Name    string
	Unnamed bool // see controller.Node
}

// Actions describes what to do after a membership change. The caller performs the steps in field order.
type Actions struct {
	// Withdraw means that the lease was lost. Unless Retention.KeepsAll is true, the node
	// removes its virtual IPs and disconnects from remote nodes.
	Withdraw bool
	// Recheck means that this node has regained its lease. It then checks the resources whose virtual IPs it had
	// removed.
	Recheck bool
	// MemberLost is true if View lacks a member of the previous view.
	MemberLost bool
	// View is the controller's next view, or nil if the view is unchanged.
	View *controller.View
}

// Tracker turns membership snapshots into Actions. The zero value is ready for use.
type Tracker struct {
	// isolations is the value of Status.Isolations in the last snapshot. A different value means that the lease was
	// lost, even if the caller skipped the snapshot that showed it.
	isolations int
	// withdrawn is true from an action with Withdraw until the next action with Recheck.
	withdrawn bool
	// view is the last view that Update returned for the controller.
	view controller.View
}

// Update returns the actions for the newest snapshot. The caller may skip snapshots.
func (t *Tracker) Update(s node.Status, nodes []Node) Actions {
	var a Actions
	if s.Isolations != t.isolations {
		t.isolations, t.withdrawn, a.Withdraw = s.Isolations, true, true
	}
	if t.withdrawn && !s.Isolated {
		t.withdrawn, a.Recheck = false, true
	}
	// While the next view is forming, nodes that have already entered it would refuse the controller's commands.
	if !s.Open {
		return a
	}
	// The DC of a new quorate view either regains its lease within one heartbeat, or the view ends. If the DC scheduled
	// now, without the lease, it would stop every resource for lack of quorum.
	if s.Isolated && s.View.Quorum.Quorate && s.View.DC == s.Self.ID {
		return a
	}
	if v := View(s, nodes); !reflect.DeepEqual(v, t.view) {
		a.MemberLost = slices.ContainsFunc(t.view.Nodes, func(n controller.Node) bool { return n.Online && !s.View.Has(n.ID) })
		t.view, a.View = v, &v
	}
	return a
}

// View converts a membership snapshot to a controller.View.
func View(s node.Status, nodes []Node) controller.View {
	v := controller.View{Self: s.Self.ID, Quorate: s.Quorate(), NotBefore: s.ListenUntil}
	if s.View != nil {
		v.Number, v.DC = s.View.Ballot.Counter, s.Open && s.View.DC == s.Self.ID
	}
	for _, node := range nodes {
		absent := s.Absent[node.ID]
		n := controller.Node{ID: node.ID, Name: node.Name, Unnamed: node.Unnamed, Left: absent.Left, FenceAfter: absent.FenceAfter,
			LeaseEnd: absent.LeaseEnd, ReleasedBy: absent.ReleasedBy, LastView: absent.LastView, RunsCorosync: slices.Contains(s.Freeze.Heard, node.ID)}
		n.LeftAs = absent.LeftAs
		n.RejoinBy = absent.RejoinBy
		if slices.Contains(s.Freeze.Corosync, node.ID) {
			v.Frozen = "node " + node.Name + " was running Corosync instead of gpcs"
		} else if slices.Contains(s.Freeze.Incompatible, node.ID) {
			v.Frozen = "node " + node.Name + " has quorum with an incompatible gpcs release"
		}
		if s.View != nil {
			n.Restarted = slices.Contains(s.View.Restarted, node.ID)
			n.Unrecorded = controller.Membership(s.View.Unrecorded[node.ID])
			for _, m := range s.View.Members {
				if m.ID == n.ID {
					n.Online, n.Incarnation, n.Since, n.FeatureSet = true, m.Incarnation, s.View.Since[m.ID], s.View.Sets[m.ID]
				}
			}
		}
		v.Nodes = append(v.Nodes, n)
	}
	return v
}

// FencerCluster converts a membership snapshot to the fencer's input. v is the result of View. The caller must add the CIB
// and the suspects.
func FencerCluster(s node.Status, v controller.View, holdsLease bool) fencer.Cluster {
	c := fencer.Cluster{View: v, NoLease: !MayFence(s, holdsLease), Tolerance: s.Tolerance, Dispensable: s.Dispensable}
	if s.Open {
		c.DC = s.View.DC
	}
	for _, m := range s.LeftMembers {
		c.LeftMembers = append(c.LeftMembers, m.ID)
	}
	return c
}

// MayActivate reports whether this node may begin to start or promote a resource. In a quorate
// view, that requires the lease. Without quorum, the DC has already applied no-quorum-policy.
func MayActivate(s node.Status, holdsLease bool) bool {
	return holdsLease || s.View == nil || !s.View.Quorum.Quorate
}

// MayFence reports whether this node may begin to power off or reset a node. In a quorate view,
// that requires the lease, except under two_node. There, a node grants itself the lease, and
// rejecting an order would use up its head start in the fencing race. A frozen partition never fences.
func MayFence(s node.Status, holdsLease bool) bool {
	return !s.Freeze.Active() && (s.TwoNode || MayActivate(s, holdsLease))
}

// AcceptingView returns the number of the view in which this node accepts a command from the
// node dc, or 0 if the node must refuse it. agreed is the tolerance that every member is known to have in effect.
func AcceptingView(s node.Status, holdsLease bool, agreed time.Duration, dc uint32, a *graph.Action) uint64 {
	if ophistory.Activates(a.Operation) && (!MayActivate(s, holdsLease) || agreed < s.DataTolerance && hasData(a)) {
		return 0
	}
	return s.CommandView(dc)
}

func hasData(a *graph.Action) bool {
	return !stateless.IsAgent(a.Rsc.Class, a.Rsc.Provider, a.Rsc.Type)
}
