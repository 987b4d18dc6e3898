package controller

import (
	"slices"
	"strings"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/transition"
)

// withReturningAddress adds graph.ReturningAddress to the stop of a virtual IP that is expected to start on the same node
// again. It returns any other action as it is.
func (c *Controller) withReturningAddress(tr *transition.Transition, a *graph.Action) *graph.Action {
	if a.Kind != graph.RscOp || a.Operation != ophistory.Stop || !trait.IPaddr2.Is(a.Rsc.Class, a.Rsc.Provider, a.Rsc.Type) {
		return a
	}
	isStart := func(b *graph.Action) bool {
		return b.Kind == graph.RscOp && b.Operation == ophistory.Start && b.Rsc.ID == a.Rsc.ID
	}
	startsHere := tr.Has(func(b *graph.Action) bool { return isStart(b) && b.NodeID == a.NodeID })
	if !startsHere && (tr.Has(isStart) || !c.isInRestartCommand(a.Rsc.ID)) {
		return a
	}
	marked := *a
	marked.Attrs = append(slices.Clone(a.Attrs), value.Attr{Name: graph.ReturningAddress, Value: a.Attr("ip")})
	slices.SortFunc(marked.Attrs, func(x, y value.Attr) int { return strings.Compare(x.Name, y.Name) })
	return &marked
}

// isInRestartCommand reports whether "pcs resource restart" is stopping a resource, or one that is related to it.
func (c *Controller) isInRestartCommand(id string) bool {
	return slices.ContainsFunc(override.Records(c.doc), func(r override.Record) bool {
		if !r.IsRestart {
			return false
		}
		related := relationsOf(c.doc)
		return related.root(r.Target) == related.root(id)
	})
}
