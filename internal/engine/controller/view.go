package controller

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib/graph"
)

// Node is a configured cluster node and its state in a view.
type Node struct {
	ID          uint32
	Name        string
	Unnamed     bool   // corosync.conf gives no name and the node has not stated one, so Name is its ID
	Online      bool   // the node is a member of the view
	Incarnation uint64 // identifies the node's daemon; 0 if the node is offline
	FeatureSet  string // the node's crm_feature_set; "" means Config.FeatureSet
	Since       uint64 // view since which the node has been a member without interruption
	Restarted   bool   // this daemon has replaced another one without a reboot
	Left        bool   // the node is offline because it left cleanly
	LeftAs      uint64 // the incarnation that left
	// These times and LastView describe a node that is not online; see Absence in cluster/node.
	FenceAfter, LeaseEnd, ReleasedBy, RejoinBy time.Time
	LastView                                   uint64
	// Unrecorded is a membership of the node that the CIB may not show; see View in cluster/membership.
	Unrecorded Membership
	// RunsCorosync is true if this node receives the packets of Corosync from the node.
	RunsCorosync bool
}

// View is the membership that this node has installed.
type View struct {
	Number  uint64 // increases with every view
	Self    uint32
	DC      bool // this node is the DC
	Quorate bool
	Nodes   []Node // all configured nodes, including offline ones
	// LinksDown is true if none of this node's cluster links had a carrier when the view was installed.
	LinksDown bool
	// Frozen, if not empty, is the reason why the partition must not fence or start stopped resources. NotBefore is the
	// time before which that is not known. See Freeze in cluster/node.
	Frozen    string
	NotBefore time.Time
}

// View handles a newly installed view. The zero View means that this node is not in any view.
func (c *Controller) View(now time.Time, v View) []Effect {
	before := c.view
	c.view = v
	c.viewInstalledAt = now
	// Every node tracks these, because it may become the DC later. trackRenumbered and dropOutdatedDepartures correct
	// c.view, so they precede all decisions.
	c.trackQuorumLoss(now, before)
	c.trackRenumbered(now, before)
	c.dropOutdatedDepartures()
	if c.firstViewAt.IsZero() && v.Number > 0 {
		c.firstViewAt = now
	}
	if !v.DC {
		c.resetDCState()
		return c.flushEffects()
	}
	if !before.DC {
		c.log(noTransition, "this node is the DC now")
		c.resetDCState()
	}
	for _, tr := range append(slices.Clone(c.draining), c.tr) {
		if tr != nil {
			v.abort(tr, before, c.fencing.hasProof)
		}
	}
	// recordLostNodes reads the actions in flight on a lost node, so it precedes abandonLostActions.
	c.recordLostNodes(now, before)
	c.abandonLostActions(before)
	c.series.viewChanged(now)
	c.queryInFlight()
	c.fencing.viewChanged(now, before)
	c.mustSchedule = true
	c.addReason(reason{Cause: Cause{View: v.Number}})
	return c.advance(now)
}

// hasMajority reports whether more than half of the configured nodes are members.
func (v View) hasMajority() bool {
	online := 0
	for _, n := range v.Nodes {
		if n.Online {
			online++
		}
	}
	return online*2 > len(v.Nodes)
}

// abandonLostActions abandons the actions in flight on nodes that have left or rejoined in the new view.
//
// The other actions stay in flight but are not resent, because they may now be wrong: a new member may already run the
// resource that is to be started. A node that has accepted an action reports its result. A node that receives the
// action only in the new view refuses it; see Refused.
func (c *Controller) abandonLostActions(before View) {
	hasLostExecutor := func(f *sentAction) bool {
		return !c.view.executingNode(f.act).hasStayedSince(before.executingNode(f.act))
	}
	for _, key := range c.sentActions(hasLostExecutor) {
		a := c.inFlight[key].act
		if c.view.executingNode(a).Online {
			c.actionLost(key, outcomeIfUndelivered(a))
		} else {
			c.actionDone(key, outcomeIfUndelivered(a))
		}
	}
}

// isClusterNode reports whether n is in corosync.conf. The methods of View return the zero Node for any other name or
// ID, such as that of a remote node.
func (n Node) isClusterNode() bool { return n.ID != 0 }

// cibID returns the node's ID as the CIB and the actions have it.
func (n Node) cibID() string { return idText(n.ID) }

// hasStayedSince reports whether n is a member, and has neither restarted nor been absent since an earlier view in
// which its state was the given one.
func (n Node) hasStayedSince(was Node) bool {
	return n.Online && n.membershipID() == was.membershipID()
}

// isUnknown reports whether the node has never been a member and has no name. As in Pacemaker, it has no CIB entry
// until it joins, so it is not subject to startup fencing.
func (n Node) isUnknown() bool { return n.Unnamed && !n.Online }

// wasLostDuringRestart reports whether the node was a member until this node's daemon restarted, and has not joined since.
func (n Node) wasLostDuringRestart() bool { return !n.RejoinBy.IsZero() }

// membershipID identifies one uninterrupted membership of one daemon, as INCARNATION-SINCE. The history from a
// different membership says nothing reliable about the node's current state.
func (n Node) membershipID() string { return fmt.Sprintf("%d-%d", n.Incarnation, n.Since) }

// MembershipID returns this node's membership ID, which the incarnation attribute of its node_state stores.
func (v View) MembershipID() string { return v.self().membershipID() }

// self returns this node, or the zero Node if it is not in any view.
func (v View) self() Node {
	for _, n := range v.Nodes {
		if n.ID == v.Self {
			return n
		}
	}
	return Node{}
}

// node returns the node with the given decimal ID, or the zero Node.
func (v View) node(id string) Node {
	for _, n := range v.Nodes {
		if n.cibID() == id {
			return n
		}
	}
	return Node{}
}

// executingNode returns the member that executes an action. For an action on a remote node, that is the router, which
// holds the connection.
func (v View) executingNode(a *graph.Action) Node {
	if a.Router == "" {
		return v.node(a.NodeID)
	}
	return v.named(a.Router)
}

// named returns the node with the given name, or the zero Node.
func (v View) named(name string) Node {
	if i := slices.IndexFunc(v.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return v.Nodes[i]
	}
	return Node{}
}

// idText formats a node ID as the CIB has it.
func idText(id uint32) string { return strconv.FormatUint(uint64(id), 10) }

// position returns the place of a node in the node list, starting at 1, or 0 if it is not a cluster node.
func (v View) position(name string) int {
	return 1 + slices.IndexFunc(v.Nodes, func(n Node) bool { return n.Name == name })
}
