package sched

import (
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/model"
)

// fenceCause returns why n has to be fenced, or nil if that is unknown. A guest node is fenced together with its launcher.
func (n *node) fenceCause() *cause.Cause {
	if launcher := n.launcher(); launcher != nil {
		if why := launcher.recoveryCause(launcher.current()); why != nil {
			return why
		}
	}
	return n.FenceCause
}

// recoveryCause returns the fault that makes r leave its state on n, or nil if there is none. n may be nil. The controller
// knows the causes of the other decisions, such as a change of the configuration.
func (r *resource) recoveryCause(n *node) *cause.Cause {
	switch {
	case n != nil && (n.Unclean || n.RequiresReset):
		return n.fenceCause()
	case n != nil && !n.Online && n.Kind == model.Member:
		return &cause.Cause{Kind: cause.NodeLost, Node: n.Name}
	case r.Failed:
		return r.Failure
	}
	return nil
}

// causeOf returns the cause of the given kind for the fencing of n.
func causeOf(kind cause.Kind, n *node) *cause.Cause { return &cause.Cause{Kind: kind, Node: n.Name} }
