package sched

import "gpcs/internal/cib/ophistory"

// orderAfterPartialStops makes a stop or demotion wait for the members of a dependent group that do stop, if another member is
// unmanaged. The group's own stop then never completes. Pacemaker keeps it as an input, so that transition ends after the
// members have stopped, and a later one continues. The graphs of gpcs have no such inputs.
func (oa *orderApplier) orderAfterPartialStops() {
	for _, a := range oa.actions {
		if !isStopOrDemotion(a) {
			continue
		}
		for _, in := range a.before { // link appends, which the loop does not see
			f := in.action
			if in.flags&thenImpliesFirst == 0 || f.is(runnable) || !isStopOrDemotion(f) || f.rsc.top == a.rsc.top {
				continue
			}
			for _, part := range f.before {
				if isStopOrDemotion(part.action) && part.action.rsc.top == f.rsc.top && belongsInGraph(part.action) {
					oa.link(part.action, a, ordered)
				}
			}
		}
	}
}

func isStopOrDemotion(a *action) bool {
	task := plainTask(a.task)
	return a.rsc != nil && (task == ophistory.Stop || task == ophistory.Demote)
}
