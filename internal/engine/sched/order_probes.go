package sched

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// This file adds orderings to the finished graph that Pacemaker does not have. They prevent the cluster from assuming
// that a node runs no resources before its probes have completed.

// orderProbesBeforeShutdown makes the shutdown of each node wait for all probes on that node. Pacemaker orders a
// shutdown only after the stops that it knows about. A resource that has not been probed yet would
// keep running on the node, and would be started elsewhere because the node left cleanly.
func orderProbesBeforeShutdown(g *graph.Graph) {
	probes := map[string][]int{} // by node
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if isGraphProbe(a) {
				probes[a.Node] = append(probes[a.Node], a.ID)
			}
		}
	}
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Operation == graph.Shutdown && len(probes[a.Node]) > 0 {
			s.Inputs = append(s.Inputs, probes[a.Node]...)
			slices.Sort(s.Inputs)
			s.Inputs = slices.Compact(s.Inputs)
		}
	}
}

// orderProbesBeforeGuestFencing makes the implied fencing of a guest node wait for all probes of the resource that
// hosts the guest. After the daemon on the guest's host has restarted, the state of that resource is unknown, and the
// guest may still be running.
func orderProbesBeforeGuestFencing(c *model.Cluster, g *graph.Graph) {
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Kind != graph.Pseudo || a.Operation != graph.Fence {
			continue
		}
		guest := c.Node(a.Node)
		if guest == nil || guest.Connection == nil || guest.Connection.ContainedBy == nil {
			continue
		}
		for _, other := range g.Synapses {
			if p := other.Actions[0]; p.Kind == graph.RscOp && isGraphProbe(p) && p.Rsc.ID == guest.Connection.ContainedBy.ID {
				s.Inputs = append(s.Inputs, p.ID)
			}
		}
		slices.Sort(s.Inputs)
		s.Inputs = slices.Compact(s.Inputs)
	}
}

// orderProbesBeforeRestarts makes the stop or demotion of a healthy resource wait for the probes that its next start or
// promotion waits for. Such a probe can find that the resource has no reason to restart. Pacemaker misses some of
// them, so a refresh of a group can restart the resources that are ordered after it. Only probes without inputs are
// used, because they cannot create a cycle. A resource that is active on several nodes is not healthy.
func orderProbesBeforeRestarts(c *model.Cluster, g *graph.Graph) {
	type operation struct{ instance, task string }
	byID, byOperation := map[int]*graph.Synapse{}, map[operation]*graph.Synapse{}
	instance := func(a *graph.Action) string { return cmp.Or(a.Rsc.LongID, a.Rsc.ID) }
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if byID[a.ID] = s; a.Kind == graph.RscOp {
			byOperation[operation{instance(a), a.Operation}] = s
		}
	}
	awaited := map[int][]int{} // the sorted IDs of the probes without inputs that precede each action
	var probesBefore func(s *graph.Synapse) []int
	probesBefore = func(s *graph.Synapse) []int {
		a := s.Actions[0]
		probes, isKnown := awaited[a.ID]
		if isKnown {
			return probes
		}
		awaited[a.ID] = nil // ends the recursion if the graph has a cycle
		if a.Kind == graph.RscOp && isGraphProbe(a) && len(s.Inputs) == 0 {
			probes = []int{a.ID}
		}
		for _, id := range s.Inputs {
			if input := byID[id]; input != nil {
				probes = append(probes, probesBefore(input)...)
			}
		}
		slices.Sort(probes)
		awaited[a.ID] = slices.Compact(probes)
		return awaited[a.ID]
	}
	undoes := map[string]string{ophistory.Stop: ophistory.Start, ophistory.Demote: ophistory.Promote}
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Kind != graph.RscOp || undoes[a.Operation] == "" {
			continue
		}
		next, r := byOperation[operation{instance(a), undoes[a.Operation]}], c.Named(instance(a))
		if next != nil && r != nil && !r.Failed && len(r.RunningOn) == 1 {
			s.Inputs = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Inputs, probesBefore(next)))))
		}
	}
}

// orderProbesBeforeNotifications makes the notifications before an action wait for the probes of the clone's instances, and for
// the same probes as the action. Such a probe can cancel the action or find another instance to notify, and agents act on the
// notification: mysql becomes read-only.
//
// A probe that follows a notification is omitted, because it could create a cycle. A stop or demotion waits only for probes
// without inputs, so that an unreachable remote node does not delay it.
func orderProbesBeforeNotifications(g *graph.Graph) {
	isNotification := func(s *graph.Synapse) bool {
		return s.Actions[0].Kind == graph.RscOp && s.Actions[0].Operation == ophistory.Notify
	}
	if !slices.ContainsFunc(g.Synapses, isNotification) {
		return
	}
	type operation struct{ rsc, task string }
	followsNotification, probes := follows(g, isNotification), map[int]*graph.Synapse{}
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Kind == graph.RscOp && isGraphProbe(a) && !followsNotification(s) {
			probes[a.ID] = s
		}
	}
	awaited := map[operation][]int{} // the task of a resource's own probes is ""
	for _, s := range g.Synapses {
		switch a := s.Actions[0]; {
		case probes[a.ID] != nil:
			own := operation{rsc: model.BaseName(a.Rsc.ID)}
			awaited[own] = append(awaited[own], a.ID)
		case a.Kind == graph.RscOp:
			op := operation{a.Rsc.ID, a.Operation}
			awaited[op] = append(awaited[op], slices.DeleteFunc(slices.Clone(s.Inputs), func(id int) bool { return probes[id] == nil })...)
		}
	}
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if !isNotification(s) || a.Attr("CRM_meta_notify_type") != "pre" {
			continue
		}
		task := a.Attr("CRM_meta_notify_operation")
		for _, id := range slices.Concat(awaited[operation{a.Rsc.ID, task}], awaited[operation{rsc: model.BaseName(a.Rsc.ID)}]) {
			if ophistory.Activates(task) || len(probes[id].Inputs) == 0 {
				s.Inputs = append(s.Inputs, id)
			}
		}
		slices.Sort(s.Inputs)
		s.Inputs = slices.Compact(s.Inputs)
	}
}

// follows returns a function that reports whether a synapse waits, directly or not, for one for which matches is true.
func follows(g *graph.Graph, matches func(*graph.Synapse) bool) func(*graph.Synapse) bool {
	byID, known := map[int]*graph.Synapse{}, map[*graph.Synapse]bool{}
	for _, s := range g.Synapses {
		byID[s.Actions[0].ID] = s
	}
	var check func(s *graph.Synapse) bool
	check = func(s *graph.Synapse) bool {
		result, isKnown := known[s]
		if !isKnown {
			known[s] = true // ends the recursion if the graph has a cycle
			result = slices.ContainsFunc(s.Inputs, func(id int) bool { return byID[id] != nil && (matches(byID[id]) || check(byID[id])) })
			known[s] = result
		}
		return result
	}
	return check
}

func isGraphProbe(a *graph.Action) bool { return strings.HasSuffix(a.Key, "_monitor_0") }
