package sched

import (
	"slices"
	"strings"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
)

// A lost node stops some of its resources by itself when its lease ends. For those, the pseudo action graph.Release
// takes the place of the node's fencing. The controller holds it back until that time, and records the stops.

// releaseAction returns the release by the lost node n, and creates it if necessary.
func (ab *actionBuilder) releaseAction(n *node) *action {
	key := graph.Release + "-" + n.Name
	if a := ab.globalActions[key]; a != nil {
		return a
	}
	a := ab.ensureAction(nil, key, graph.Release, n, false)
	a.set(pseudo | runnable)
	a.meta.Set("released", strings.Join(n.Releasing, " "))
	return a
}

// orderVsRelease orders the actions of r after the release by a lost node. The state of r on that node does not matter,
// because the node has promised to stop it in any case.
func (ab *actionBuilder) orderVsRelease(r *resource, release *action) {
	for _, a := range slices.Backward(r.actions) {
		if a.needs >= model.RequiresQuorum {
			ab.link(release, a, ordered)
		}
	}
	ab.stopsVsFencing(r, release)
}
