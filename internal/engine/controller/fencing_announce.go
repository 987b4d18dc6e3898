package controller

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/transition"
)

// Recording a fencing aborts the transition and erases the node's history, so no later transition announces the end of
// its clone instances. The scheduler's notifications do that only if they wait for nothing else. They cannot if the
// clone has actions in flight, or if they also name another node. This file replaces such notifications with a separate
// series for each fenced node, which follows the fencing and the actions in flight.

// announcement is a series of notifications about the instances on one fenced node, for one set of related resources.
type announcement struct {
	root string // of the set
	// gate is a pseudo action that follows the fencing and precedes the notifications.
	gate *graph.Synapse
}

// announcements holds the changes that announceFencing has made to a graph.
type announcements struct {
	series   []*announcement
	added    map[*graph.Action]bool
	replaced map[*graph.Action]bool // the scheduler's notifications, which must be withheld
}

// announcedEvents lists the notifications about a fenced instance in the order in which they are sent.
var announcedEvents = []string{"pre-demote", "post-demote", "pre-stop", "post-stop"}

// announceFencing adds a separate series of notifications for each fenced node to g, wherever the scheduler's own
// notifications could be lost. The caller must withhold the actions in announcements.replaced.
func (c *Controller) announceFencing(g *graph.Graph, r reconciliation) announcements {
	fencings := fencingActions(g)
	if len(fencings) == 0 {
		return announcements{}
	}
	related := relationsOf(c.doc)
	bySet := map[string][]*graph.Action{} // the stops, the demotions and their notifications
	for _, s := range g.Synapses {
		if a := s.Actions[0]; isOperation(a, ophistory.Stop, ophistory.Demote) || isAnnouncement(a) {
			root := related.root(a.Rsc.ID)
			bySet[root] = append(bySet[root], a)
		}
	}
	all := announcements{added: map[*graph.Action]bool{}, replaced: map[*graph.Action]bool{}}
	before := precedenceOf(g)
	releases := releaseActions(g)
	for _, root := range slices.Sorted(maps.Keys(bySet)) {
		actions := bySet[root]
		ends := endsOfInstances(fencings, releases, func(id string) bool { return related.root(id) == root })
		if !r.isBusy(actions[0]) && !isEntangled(actions, ends, before) {
			continue // the scheduler's notifications wait for nothing else
		}
		originals := slices.DeleteFunc(actions, func(a *graph.Action) bool { return !isNotification(a) })
		recipients := c.remainingInstances(originals, r)
		for _, node := range slices.Sorted(maps.Keys(fencings)) {
			aboutNode := slices.DeleteFunc(slices.Clone(originals), func(a *graph.Action) bool {
				return !recipients[instancePath(a)] || !slices.Contains(notifiedNodes(a), node)
			})
			all.add(g, root, ends[node], aboutNode)
		}
		for _, a := range originals {
			all.replaced[a] = true
		}
	}
	return all
}

// endsOfInstances returns the action that ends the instances of one set of related resources on each fenced node. That
// is the node's release if it has a primitive of the set, and its fencing otherwise. The other functions in this file
// treat such a release as a fencing.
func endsOfInstances(fencings, releases map[string]*graph.Action, isInSet func(string) bool) map[string]*graph.Action {
	ends := maps.Clone(fencings)
	for node, release := range releases {
		if slices.ContainsFunc(releasedPrimitives(release), isInSet) {
			ends[node] = release
		}
	}
	return ends
}

// isAnnouncement reports whether an action is a notification of a stop or a demotion.
func isAnnouncement(a *graph.Action) bool {
	return isNotification(a) && slices.Contains(announcedEvents, eventOf(a))
}

// isEntangled reports whether the notifications among the actions of a set name a fenced node, and also wait for
// another fencing or for an ordinary stop. It returns false if an instance can stop or be demoted without any fencing,
// because withholding its notifications would delay that. If it returns true, the first proof would abort the
// transition before those notifications are ready.
func isEntangled(actions []*graph.Action, fencings map[string]*graph.Action, before precedence) bool {
	var namesFenced, namesOther bool
	isNotified := map[string]bool{} // by resource
	for _, a := range actions {
		if !isNotification(a) {
			continue
		}
		isNotified[a.Rsc.ID] = true
		for _, node := range notifiedNodes(a) {
			if fencings[node] != nil {
				namesFenced = true
			} else {
				namesOther = true
			}
		}
	}
	if !namesFenced {
		return false
	}
	awaited := map[*graph.Action]bool{} // the fencings for which any of the actions waits
	for _, a := range actions {
		preceding := precedingFencings(a, fencings, before)
		isOrdinaryStop := len(preceding) == 0 && !isNotification(a)
		if isOrdinaryStop && isNotified[a.Rsc.ID] {
			return false
		}
		for _, fencing := range preceding {
			awaited[fencing] = true
		}
	}
	return len(awaited) > 1 || (len(awaited) == 1 && namesOther)
}

// precedingFencings returns the releases and the fencings by a device for which an action waits, directly or indirectly.
func precedingFencings(a *graph.Action, fencings map[string]*graph.Action, before precedence) (found []*graph.Action) {
	before.anyPredecessor(a.ID, func(b *graph.Action) bool {
		isByGuestStop := b.Kind == graph.Pseudo && isFencing(b)
		if fencings[b.Node] == b && !isByGuestStop {
			found = append(found, b)
		}
		return false // visit all predecessors
	})
	return found
}

// remainingInstances returns the instancePath of each recipient of the notifications that can be reached and keeps
// running. The scheduler sends a post-stop notification only to instances that do not stop themselves.
func (c *Controller) remainingInstances(notifications []*graph.Action, r reconciliation) map[string]bool {
	instances := map[string]bool{}
	for _, a := range notifications {
		if eventOf(a) == "post-stop" && !r.changing[a.NodeID] {
			instances[instancePath(a)] = true
		}
	}
	for _, f := range c.inFlight {
		if f.act.Operation == ophistory.Stop {
			delete(instances, instancePath(f.act))
		}
	}
	return instances
}

// add adds to g a copy of each notification that mentions only the target of a fencing. The copies are ordered by
// event, and run in an aborted transition. The gate has no priority, so that a failed fencing does not open it.
func (all *announcements) add(g *graph.Graph, root string, fencing *graph.Action, originals []*graph.Action) {
	if len(originals) == 0 {
		return
	}
	gate := addAction(g, graph.Action{Kind: graph.Pseudo, Operation: "announce", Key: "announce-" + fencing.Node})
	gate.Inputs = []int{fencing.ID}
	previous := []int{gate.Actions[0].ID}
	for _, event := range announcedEvents {
		var current []int
		for _, a := range originals {
			if eventOf(a) != event {
				continue
			}
			s := addAction(g, mentioningOnly(*a, fencing.Node))
			s.Inputs = previous
			s.Priority = transition.Infinity
			all.added[s.Actions[0]] = true
			current = append(current, s.Actions[0].ID)
		}
		if len(current) > 0 {
			previous = current
		}
	}
	all.series = append(all.series, &announcement{root: root, gate: gate})
}

// mentioningOnly returns a notification without any planned actions except the stops and demotions on one node. The
// other actions may not take place before the transition is aborted.
func mentioningOnly(a graph.Action, fenced string) graph.Action {
	lists := map[string]string{}
	for _, task := range []string{ophistory.Stop, ophistory.Demote, ophistory.Start, ophistory.Promote} {
		prefix := "CRM_meta_notify_" + task
		instances := strings.Fields(a.Attr(prefix + "_resource"))
		isImpliedByFencing := task == ophistory.Stop || task == ophistory.Demote
		var keptInstances, keptNodes []string
		for i, node := range strings.Fields(a.Attr(prefix + "_uname")) { // parallel to instances
			if isImpliedByFencing && node == fenced && i < len(instances) {
				keptInstances = append(keptInstances, instances[i])
				keptNodes = append(keptNodes, node)
			}
		}
		lists[prefix+"_resource"] = notifyList(keptInstances)
		lists[prefix+"_uname"] = notifyList(keptNodes)
	}
	a.Attrs = slices.Clone(a.Attrs)
	for i, attr := range a.Attrs {
		if list, ok := lists[attr.Name]; ok {
			a.Attrs[i].Value = list
		}
	}
	return a
}

// notifyList formats a list for a notification. Agents get an empty list as a single space.
func notifyList(items []string) string {
	if len(items) == 0 {
		return " "
	}
	return strings.Join(items, " ")
}

// deferAnnouncements makes the notifications about a fenced node wait until the related resources have no action in
// flight, and none left in an aborted transition. Other actions are withheld in that case, and left to the next
// transition. These notifications would then be lost, because the proof erases the history from which the scheduler
// derives them. Each series waits at its gate; see announcement.
func (c *Controller) deferAnnouncements(all announcements) {
	if len(all.series) == 0 {
		return
	}
	earlier := slices.Clone(c.draining) // the current transition may be added later, and must not wait for itself
	related := relationsOf(c.doc)
	for _, one := range all.series {
		inSet := func(a *graph.Action) bool { return a.Rsc != nil && related.root(a.Rsc.ID) == one.root }
		hasWorkLeft := func(tr *transition.Transition) bool {
			return slices.Contains(c.draining, tr) && slices.ContainsFunc(tr.RemainingActions(), inSet)
		}
		c.tr.Defer(one.gate.Actions[0].ID, func() bool {
			return !c.anyInFlight(inSet) && !slices.ContainsFunc(earlier, hasWorkLeft)
		})
	}
}
