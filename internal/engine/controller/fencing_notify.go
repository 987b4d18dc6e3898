package controller

import (
	"slices"

	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/transition"
)

// keepFencingNotifications lets the notifications about a fenced node's instances run in an aborted transition.
//
// Recording a fencing result aborts the transition and erases the node's history, so the next transition knows nothing
// about those instances. The fencing can finish before the pre-notifications have been sent. Without them, the other
// instances would get no post-notifications either.
func keepFencingNotifications(g *graph.Graph) {
	fencings := fencingActions(g)
	if len(fencings) == 0 {
		return
	}
	isOtherNode := func(node string) bool { return fencings[node] == nil }
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if !isAnnouncement(a) {
			continue
		}
		nodes := notifiedNodes(a)
		namesOnlyTargets := len(nodes) > 0 && !slices.ContainsFunc(nodes, isOtherNode)
		if namesOnlyTargets {
			s.Priority = transition.Infinity
		}
	}
}
