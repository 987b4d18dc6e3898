package model

import (
	"cmp"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A resource whose state on a node is unknown is probed there before it starts. A disconnected remote or guest node
// cannot be probed, and only an active resource makes it unclean. A resource therefore still counts as active on such a
// node if its history was erased, or if its last result is a failure that has expired. Pacemaker counts it as stopped.

// assumedRole returns the role of a resource on n if its history does not determine one. The result is RoleUnknown if
// n can be probed, or if the resource has not been active there.
func (u *unpacker) assumedRole(n *Node, history *cib.Element) Role {
	if n.Kind == Member || n.canBeProbed() || !u.forExecution && !n.recordedByGPCS() {
		return RoleUnknown
	}
	switch ophistory.PossibleRole(history) {
	case ophistory.PossiblyStarted:
		return RoleStarted
	case ophistory.PossiblyPromoted:
		return RolePromoted
	}
	return RoleUnknown
}

// isMarkedAndRemoved reports whether a resource that is no longer configured may be active. No probe will tell, so it is stopped.
func (u *unpacker) isMarkedAndRemoved(history *cib.Element) bool {
	base := BaseName(cib.ID(history))
	r := cmp.Or(u.rscByID[cib.ID(history)], u.rscByID[base], u.rscByID[base+":0"])
	return (r == nil || r.Removed) && ophistory.PossibleRole(history) != ""
}

// canBeProbed reports whether the remote or guest node n is clean, and connected to a node that is online and clean.
func (n *Node) canBeProbed() bool {
	return n.Online && !n.Unclean && !n.Connection.StartPending &&
		slices.ContainsFunc(n.Connection.RunningOn, func(router *Node) bool { return router.Online && !router.Unclean })
}

// assume applies the result of assumedRole, unless the entries that have been read determine the role.
func (s *stateReader) assume(role Role) {
	if s.rsc.Role != RoleUnknown || role == RoleUnknown {
		return
	}
	s.setActive()
	if role == RolePromoted && s.rsc.Top().Promotable {
		s.rsc.Role = RolePromoted
	}
}
