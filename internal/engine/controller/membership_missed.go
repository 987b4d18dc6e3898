package controller

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
)

// An absent node may have had a membership that the CIB does not record, or that this node has not seen. It may then
// run resources, whatever is known about an earlier membership.

// Membership identifies one uninterrupted membership of one daemon.
type Membership struct{ Incarnation, Since uint64 }

// id returns the membership in the form of Node.membershipID.
func (m Membership) id() string {
	return Node{Incarnation: m.Incarnation, Since: m.Since}.membershipID()
}

// recordedMembership returns the membership in a node_state, which may be nil. It is zero if the node was never a
// member.
func recordedMembership(state *cib.Element) (m Membership) {
	if state != nil {
		_, _ = fmt.Sscanf(cib.Incarnation(state), "%d-%d", &m.Incarnation, &m.Since)
	}
	return m
}

// RecordedIncarnation returns the incarnation of a cluster node's last membership in the CIB, or 0.
func RecordedIncarnation(doc *cib.Document, id uint32) uint64 {
	return recordedMembership(cib.NodeState(doc, idText(id))).Incarnation
}

// mayHaveBeenAdmitted reports whether an absent node has had a later membership than the one in its node_state, which
// may be nil. The record of its join may have been lost with the DC, so the node is unclean.
func mayHaveBeenAdmitted(state *cib.Element, n Node) bool {
	hasLaterMembership := n.Unrecorded.Since > recordedMembership(state).Since
	return hasLaterMembership && !n.Left && !isFenced(state, n.Unrecorded.Incarnation)
}

// dropOutdatedDepartures clears Node.Left if another daemon of that node has since been a member of a view that this
// node has missed. It must be called after the view or the CIB has changed. That daemon may have started resources, so
// the earlier clean departure must not spare the node its fencing.
func (c *Controller) dropOutdatedDepartures() {
	if c.doc == nil {
		return
	}
	for i, n := range c.view.Nodes {
		if !n.Left || n.LeftAs == 0 {
			continue
		}
		latest := recordedMembership(c.stateOf(n))
		if n.Unrecorded.Since > latest.Since {
			latest = n.Unrecorded
		}
		hasLaterDaemon := latest.Since > n.LastView && latest.Incarnation != n.LeftAs
		if hasLaterDaemon {
			c.view.Nodes = slices.Clone(c.view.Nodes) // the slice belongs to the caller of View
			c.view.Nodes[i].Left = false
		}
	}
}
