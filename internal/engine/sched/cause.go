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

// recoveryCause returns the fault that makes r leave its state on n, or nil if there is none. n may be nil.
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

// cause returns why the resource changes its state on n, or nil if that is unknown. n is nil if the resource is not active. An
// inactive resource needs no cause to start.
func (s *changeLine) cause(n *node) *cause.Cause {
	r := s.r
	if why := r.recoveryCause(n); why != nil {
		return why
	}
	if n != nil {
		if why := s.stateCause(n); why != nil {
			return why
		}
		if why := s.placementCause(n); why != nil {
			return why
		}
	}
	switch {
	case r.Role != model.RolePromoted && r.NextRole == model.RolePromoted && s.next != nil:
		return r.causeOn(cause.BestCandidate, s.next)
	case r.Role == model.RolePromoted && r.NextRole != model.RolePromoted && n != nil:
		return r.causeOn(cause.NotCandidate, n)
	}
	return nil
}

// stateCause returns the state of the resource or of n that forbids the resource to continue there, or nil.
func (s *changeLine) stateCause(n *node) *cause.Cause {
	r := s.r
	switch disabled := r.disabledAncestor(); {
	case r.Removed:
		return r.causeOn(cause.Removed, n)
	case s.isAllDisabled:
		return r.causeOn(cause.AllDisabled, n)
	case disabled != nil:
		return disabled.causeOn(cause.Disabled, n)
	case len(r.RunningOn) > 1 && r.PartialTarget == nil && !r.abandonsMigration:
		return r.causeOn(cause.MultipleActive, n)
	case s.start != nil && s.start.reason == reasonNoQuorum:
		return r.causeOn(cause.QuorumLost, n)
	case n.Standby:
		return r.causeOn(cause.Standby, n)
	case n.ShuttingDown:
		return r.causeOn(cause.Leaving, n)
	}
	return nil
}

// placementCause returns why the resource leaves n or restarts there if stateCause has no reason.
func (s *changeLine) placementCause(n *node) *cause.Cause {
	r := s.r
	switch allowed := r.Allowed[n.Index]; {
	case s.next != n && (!allowed.In || allowed.Score < 0):
		return r.causeOn(cause.Excluded, n)
	case s.next != n && s.next != nil:
		return r.causeOn(cause.Preferred, s.next)
	case r.reload || r.outdatedOn == n:
		return r.causeOn(cause.Redefined, n)
	}
	for _, a := range []*action{s.start, s.stop, s.demote, s.promote} {
		if a != nil && a.dependency != nil && (a.dependency.top != r.top || a.dependency.Kind == model.Primitive) { // not its own parent
			return a.dependency.causeOn(cause.Dependency, n)
		}
	}
	return nil
}

// disabledAncestor returns the outermost of r and its parents whose target-role forbids the current role of r, or nil.
func (r *resource) disabledAncestor() (outermost *resource) {
	for k := r; k != nil; k = k.Parent {
		if k.TargetRole == model.RoleStopped || k.TargetRole == model.RoleUnpromoted && r.Role == model.RolePromoted {
			outermost = k
		} else if k == r {
			break // a member can override its parent
		}
	}
	return outermost
}

func (r *resource) causeOn(kind cause.Kind, n *node) *cause.Cause {
	return &cause.Cause{Kind: kind, Resource: r.ConfiguredID(), Node: n.Name}
}

// causeOf returns the cause of the given kind for the fencing of n.
func causeOf(kind cause.Kind, n *node) *cause.Cause { return &cause.Cause{Kind: kind, Node: n.Name} }
