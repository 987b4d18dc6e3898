package controller

import (
	"slices"

	"gpcs/internal/cib/graph"
)

// Settled returns the given primitives that need no further action. Actions of unrelated resources are ignored. It
// returns nil on a node that is not the DC.
//
// A health endpoint relies on the result: a settled primitive has no surplus instance that the cluster is going to stop
// or demote. The scheduler has seen the current view and CIB, so each probe, stop and demotion that the primitive needs
// is in the latest graph, and all of those have succeeded. Only an action of a related resource or a fencing can lead
// to further actions of the primitive, so those must have succeeded too.
func (c *Controller) Settled(primitives []string) []string {
	if !c.isScheduleCurrent() || c.schedulerFailed {
		return nil
	}
	if c.Idle() {
		return primitives
	}
	var open []*graph.Action
	if c.latest != nil {
		open = c.latest.Unconfirmed()
	}
	for _, tr := range c.draining {
		open = append(open, tr.RemainingActions()...)
	}
	for _, f := range c.inFlight {
		open = append(open, f.act)
	}
	related := relationsOf(c.doc)
	busy := map[string]bool{} // by the root of a set of related resources
	for _, a := range open {
		if a.Operation == graph.Fence {
			return nil
		}
		if a.Rsc != nil {
			busy[related.root(a.Rsc.ID)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(primitives), func(id string) bool { return busy[related.root(id)] })
}
