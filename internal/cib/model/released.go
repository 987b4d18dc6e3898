package model

import (
	"gpcs/internal/cib/stateless"
)

// RequiresOf returns what r requires if the node n has to be fenced. That is r.Requires, unless r has no requires
// attribute, and n is a lost member that gives r up at the end of its lease. The controller waits for that time.
func (r *Resource) RequiresOf(n *Node) Requirement {
	if n.released != nil && n.released[r.ConfiguredID()] && r.Meta.Get("requires") == "" {
		return min(r.Requires, RequiresQuorum)
	}
	return r.Requires
}

// findReleased sets n.released if the member n is lost. A member that is fenced for a failure still holds its lease, and one
// that has left has no daemon to remove its virtual IPs.
func (u *unpacker) findReleased(n *Node) {
	if !n.Online && n.ExpectedUp && !n.LeftRunning {
		n.released = stateless.ReleasedBy(u.doc, n.State)
	}
}
