package sched

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// onlyPaired reports whether an ordering between two clones can be omitted, because each instance needs to wait only
// for its interleaved partner. That is not the case with notifications, which must reach all instances first. Pacemaker
// keeps the ordering.
func onlyPaired(first, then *action) bool {
	return canInterleave(first, then) && first.rsc.Kind == model.Clone && then.rsc.Kind == model.Clone && !first.rsc.Notify
}

func isProbe(a *action) bool { return a.task == ophistory.Monitor && a.interval == 0 }

// Invalid orderings are dropped after all flags have been propagated.

// dropInvalidOrderings disables two kinds of orderings: user-defined orderings between an action on a guest node and
// the guest's launcher, and implicit orderings that would create a cycle. For example, if two resources swap nodes by
// migration, the utilization orderings would make each wait for the other.
func (oa *orderApplier) dropInvalidOrderings() {
	for _, a := range slices.Backward(oa.actions) {
		for j := len(a.before) - 1; j >= 0; j-- {
			if oa.isInvalid(a, a.before[j]) {
				a.before[j].flags = 0
			}
		}
	}
}

func (oa *orderApplier) isInvalid(a *action, in *relation) bool {
	f := in.action
	if in.flags&guestAllowed == 0 && f.rsc != nil && a.rsc.launches(f.node) {
		return true
	}
	// A bundle's connection is probed after its container has started. If the container restarts or moves, the stops
	// that precede that start cannot wait for the probe. Likewise, a stop cannot wait for the start of a connection that
	// moves only after that stop; see stopsAfterConnection.
	if oa.nativeRules() && in.flags == ordered && a.task == ophistory.Stop && (isProbe(f) || f.task == ophistory.Start) &&
		f.rsc != nil && f.rsc.IsRemoteConnection {
		return oa.isInput(a, in) && oa.waitsFor(f, a)
	}
	// Constraints can make a live migration on a remote node wait for the move of the connection; see orderMigration.
	if in.flags == ordered|guestAllowed && a.task == ophistory.MigrateTo && f.is(migratable) && f.leavesNodeOf(a.rsc) {
		return oa.isInput(a, in) && oa.waitsFor(f, a)
	}
	return in.flags == ifOnSameNodeOrTarget && a.rsc != nil && a.task == ophistory.MigrateTo && oa.isInput(a, in) && oa.waitsFor(f, a)
}

// launches reports whether r is the launcher of the guest node n.
func (r *resource) launches(n *node) bool {
	return r != nil && len(r.Fillers) > 0 && n != nil && n.Connection != nil && n.Connection.ContainedBy == r
}

// waitsFor reports whether a depends on target in the graph, directly or indirectly.
func (oa *orderApplier) waitsFor(a, target *action) bool {
	seen := map[*action]bool{}
	var walk func(a *action) bool
	walk = func(a *action) bool {
		if a == target {
			return true
		}
		if seen[a] {
			return false
		}
		seen[a] = true
		for _, in := range a.before {
			if oa.isInput(a, in) && walk(in.action) {
				return true
			}
		}
		return false
	}
	return walk(a)
}
