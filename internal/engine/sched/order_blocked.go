package sched

import (
	"slices"

	"gpcs/internal/cib/ophistory"
)

// A stop or demotion can be ordered after the stop of a dependent that will not happen, for example because a member of that
// group is unmanaged. Pacemaker keeps such an input in its graph, so the transition never gets past it. The graphs of gpcs have
// no such inputs, and block the action instead.

// waitForBlockedStops blocks the stops and demotions whose dependent cannot stop, and all that follows them. If they are too
// urgent for that, they only wait for the parts of the dependent that do stop.
func (oa *orderApplier) waitForBlockedStops() {
	var blocked []*action
	for _, a := range oa.actions {
		if !isStopOrDemotion(a) || !belongsInGraph(a) {
			continue
		}
		for _, in := range slices.Clone(a.before) {
			switch f := in.action; {
			case in.flags&thenImpliesFirst == 0 || f.is(runnable) || f.is(optional) || !isStopOrDemotion(f) || f.rsc.top == a.rsc.top:
			case oa.mayWait(a.rsc.top):
				a.setReason("blocked "+f.rsc.ID+" "+plainTask(f.task), true)
				blocked = append(blocked, a)
			default:
				for _, part := range f.before {
					if isStopOrDemotion(part.action) && part.action.is(runnable) {
						oa.link(part.action, a, ordered)
					}
				}
			}
		}
	}
	for i := 0; i < len(blocked); i++ {
		for _, next := range blocked[i].after {
			isInput := func(in *relation) bool { return in.action == blocked[i] && oa.isInput(next.action, in) }
			if belongsInGraph(next.action) && !slices.Contains(blocked, next.action) && slices.ContainsFunc(next.action.before, isInput) {
				blocked = append(blocked, next.action)
			}
		}
	}
	for _, a := range blocked {
		a.clear(runnable)
	}
}

func isStopOrDemotion(a *action) bool {
	task := plainTask(a.task)
	return a.rsc != nil && (task == ophistory.Stop || task == ophistory.Demote)
}

// mayWait reports whether a top-level resource can safely stay as it is until an administrator acts. It cannot if it has failed,
// if another partition or site may take over, or if a node is leaving.
func (oa *orderApplier) mayWait(top *resource) bool {
	hasFailed := false
	top.eachLeaf(func(r *resource) { hasFailed = hasFailed || r.Failed })
	return oa.Quorate && !hasFailed && !oa.hasTickets && !slices.ContainsFunc(oa.Nodes, func(n *node) bool { return n.Unclean || n.ShuttingDown })
}
