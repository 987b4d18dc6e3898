package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/fence"
)

// A daemon starts with an empty status section. If the daemons of all running nodes restart together, the DC would
// treat nodes that left cleanly or were fenced as never seen, and fence them. It would also wait dc-deadtime for a lost
// node whose fencing had begun. Each node therefore saves the node_state entries of those nodes in /run, and the next
// daemon restores them in its own copy of the CIB.
//
// The entries take effect only if that copy is chosen as the cluster's CIB when the next view is formed. If a departed
// node rejoined a quorum in the meantime, a member of that quorum has a newer CIB, which is chosen instead.

// Departed returns the node_state elements of the cluster nodes that left cleanly, were fenced or are being fenced,
// and that have not rejoined. The caller must not modify the elements.
//
// Without a majority, a node that was only cut off from its storage is returned as lost, so that it is fenced again. It
// keeps its half of the votes. If its own unfencing was still running, it can regain access and fence this node. See
// withoutUnfencing.
func Departed(doc *cib.Document, v View) []*cib.Element {
	var departed []*cib.Element
	for _, state := range cib.NodeStates(doc) {
		isSelf := cib.ID(state) == idText(v.Self)
		if isSelf || cib.IsRemoteState(state) {
			continue
		}
		n := v.node(cib.ID(state))
		if isDepartureUnrecorded(state, n) {
			departed = append(departed, asStopped(doc, state, n))
			continue
		}
		if !cib.RecordedDown(state) {
			continue
		}
		hasRejoined := n.Online && !isFenced(state, n.Incarnation)
		isTarget := func(r fence.Record) bool { return r.Target == n.Name }
		switch {
		case hasRejoined, mayHaveBeenAdmitted(state, n): // the node_state is outdated
		case cib.ExpectedDown(state) && !v.hasMajority() && fence.IsOnlyCutOff(doc, n.Name):
			departed = append(departed, asLost(state))
		case cib.ExpectedDown(state):
			departed = append(departed, state)
		case v.Quorate && slices.ContainsFunc(fence.Pending(doc), isTarget):
			departed = append(departed, state)
		}
	}
	return departed
}

// isDepartureUnrecorded reports whether the member that a node_state shows has left cleanly. The DC records that only in
// an open view, which may first have to wait for the quorum device. The departure of an earlier daemon says nothing
// about the resources that a later one has started.
func isDepartureUnrecorded(state *cib.Element, n Node) bool {
	recorded := recordedMembership(state)
	hasLeft := !n.Online && n.Left && isOfIncarnation(cib.Incarnation(state), n.LeftAs)
	hasLaterDaemon := n.Unrecorded.Since > recorded.Since && n.Unrecorded.Incarnation != n.LeftAs
	return cib.RecordedUp(state) && hasLeft && !hasLaterDaemon
}

// asStopped returns a copy of a member's node_state with the changes that offlineChanges makes after its departure.
func asStopped(doc *cib.Document, state *cib.Element, n Node) *cib.Element {
	stopped := cib.CopyElement(state)
	for _, a := range offlineState(doc, state, n).Attr {
		stopped.CreateAttr(a.Key, a.Value)
	}
	if attributes := cib.TransientSets(stopped); attributes != nil {
		stopped.RemoveChild(attributes)
	}
	return stopped
}

// AfterDepartures returns v as it is after the members with the given IDs have left cleanly.
func (v View) AfterDepartures(ids []uint32) View {
	if len(ids) == 0 {
		return v
	}
	v.Nodes = slices.Clone(v.Nodes)
	for i, n := range v.Nodes {
		if slices.Contains(ids, n.ID) {
			v.Nodes[i] = Node{ID: n.ID, Name: n.Name, Left: true, LeftAs: n.Incarnation, Unrecorded: n.Unrecorded}
		}
	}
	return v
}

// asLost returns a copy of a fenced node's node_state in which the node is unclean.
func asLost(state *cib.Element) *cib.Element {
	state = cib.CopyElement(state)
	state.CreateAttr("expected", "member")
	state.RemoveAttr("fenced")
	return state
}

// DepartedStillValid reports whether a daemon may use the result of Departed that its predecessor saved.
// A departed node that starts while this daemon is down waits dc-deadtime for this node.
// After that time it may have taken over resources without this node's knowledge.
func DepartedStillValid(doc *cib.Document, now time.Time, downtime time.Duration) bool {
	return downtime >= 0 && downtime < option.Read(doc, now.Unix()).Duration("dc-deadtime")
}
