package model

import (
	"maps"
	"slices"

	"gpcs/internal/cib/stateless"
)

// HasReleased reports whether n is a lost member that is not fenced yet, and the DC has recorded that it has stopped
// the primitive with the given ID at the end of its lease.
func (n *Node) HasReleased(primitive string) bool { return slices.Contains(n.Released, primitive) }

// Releases reports whether n is a lost member that stops the primitive with the given ID at the end of its lease, and
// the DC has yet to record that.
func (n *Node) Releases(primitive string) bool { return slices.Contains(n.Releasing, primitive) }

// RequiresOf returns what r requires if the node n has to be fenced. That is r.Requires, unless n has released r.
func (r *Resource) RequiresOf(n *Node) Requirement {
	if len(n.Released) > 0 && n.HasReleased(r.ConfiguredID()) {
		return min(r.Requires, RequiresQuorum)
	}
	return r.Requires
}

// findReleased sets n.Released and n.Releasing if the member n is lost. A member that is fenced for a failure still
// holds its lease, and one that has left has no daemon to stop its resources.
func (u *unpacker) findReleased(n *Node) {
	if !n.Online && n.ExpectedUp && !n.LeftRunning {
		n.Released = stateless.Released(n.State)
		promised := slices.Sorted(maps.Keys(stateless.ReleasedBy(u.doc, n.State)))
		n.Releasing = slices.DeleteFunc(promised, n.HasReleased)
	}
}
