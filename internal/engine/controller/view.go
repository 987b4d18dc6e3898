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
	// FenceAfter, LeaseEnd, ReleasedBy and LastView describe a node that is not online; see Absence in cluster/node.
	FenceAfter, LeaseEnd, ReleasedBy time.Time
	LastView                         uint64
	Unrecorded                       Membership // a membership that the CIB may not show; see View in cluster/membership
	RunsCorosync                     bool       // this node receives the packets of Corosync from the node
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
	c.view, c.viewInstalledAt = v, now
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
		c.log(0, "this node is the DC now")
		c.resetDCState()
	}
	for _, tr := range append(slices.Clone(c.draining), c.tr) {
		if tr != nil {
			v.abort(tr, before, c.fencing.hasProof)
		}
	}
	c.recordLostNodes(now, before)
	c.abandonLostActions(now, before)
	c.series.viewChanged(now)
	c.queryInFlight()
	c.fencing.viewChanged(now, before)
	c.dirty = true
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
func (c *Controller) abandonLostActions(now time.Time, before View) {
	for _, key := range c.sentActions(func(f *sentAction) bool {
		was, is := before.executingNode(f.act), c.view.executingNode(f.act)
		return !is.Online || is.membershipID() != was.membershipID()
	}) {
		a := c.inFlight[key].act
		if c.view.executingNode(a).Online {
			c.actionLost(key, isNotification(a)) // the other instances are still notified
		} else {
			c.actionDone(key, isNotification(a))
		}
	}
}

// isUnknown reports whether the node has never been a member and has no name. As in Pacemaker, it has no CIB entry until it
// joins, so it is not subject to startup fencing.
func (n Node) isUnknown() bool { return n.Unnamed && !n.Online }

// membershipID identifies one uninterrupted membership of one daemon, as INCARNATION-SINCE. The history from a
// different membership says nothing reliable about the node's current state.
func (n Node) membershipID() string { return fmt.Sprintf("%d-%d", n.Incarnation, n.Since) }

// MembershipID returns this node's membership ID, which the incarnation attribute of its node_state stores.
func (v View) MembershipID() string {
	for _, n := range v.Nodes {
		if n.ID == v.Self {
			return n.membershipID()
		}
	}
	return Node{}.membershipID()
}

// node returns the node with the given decimal ID, or the zero Node.
func (v View) node(id string) Node {
	for _, n := range v.Nodes {
		if idText(n.ID) == id {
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

func idText(id uint32) string { return strconv.FormatUint(uint64(id), 10) }
