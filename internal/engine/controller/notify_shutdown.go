package controller

import (
	"slices"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
)

// stayForNotifications delays this node's own shutdown in the current transition until all clone notifications have
// been sent. The next DC finds the actions in flight in the CIB, but not the notifications that are due after them.
func (c *Controller) stayForNotifications(g *graph.Graph, r reconciliation) {
	i := slices.IndexFunc(g.Synapses, func(s *graph.Synapse) bool {
		return s.Actions[0].Operation == graph.Shutdown && s.Actions[0].NodeID == idText(c.view.Self)
	})
	if i < 0 {
		return
	}
	shutdown := g.Synapses[i].Actions[0]
	current := c.tr // c.tr may have changed when the condition below is evaluated
	if current.Has(func(a *graph.Action) bool { return isNotification(a) && r.withholds(a) }) {
		current.Withhold(shutdown.ID) // the next transition has these notifications
		return
	}
	willNotify := func(tr *transition.Transition) bool {
		return slices.ContainsFunc(tr.RemainingActions(), isNotification)
	}
	current.Defer(shutdown.ID, func() bool {
		return !c.anyInFlight(isNotification) && !willNotify(current) && !slices.ContainsFunc(c.draining, willNotify)
	})
}
