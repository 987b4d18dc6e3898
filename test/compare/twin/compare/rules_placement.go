package compare

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
	"gpcs/test/compare/twin/sequence"
)

// This file has the rules for placements that depend on when the scheduler runs, or on the order of its input.

// followsFromPlacement reports whether a different placement can explain a difference. It cannot explain a failure, or
// actions that gpcs has run in the wrong order.
func (d Difference) followsFromPlacement() bool {
	switch d.Aspect {
	case Placement, Resource, Monitor, Calls, Notifications:
		return true
	case Attribute:
		return strings.HasPrefix(d.Subject, "master-")
	}
	return d.Aspect == Order && d.Gpcs == ""
}

func (s *step) samePlacement() bool {
	return maps.Equal(s.real.facts.subjects(Placement), s.gpcs.facts.subjects(Placement))
}

// hasIntermediateStates reports whether the scheduler's input has changed during the step for a reason other than its
// own plan: an agent has set or removed a promotion score, a connection to a remote or guest node was being
// established, or the shutdown requests of all nodes have arrived one after another.
func (s *step) hasIntermediateStates() bool {
	for _, id := range promotablePrimitives(s.real.doc) {
		if s.real.ran(id, "start", "stop") && s.gpcs.ran(id, "start", "stop") {
			return true
		}
	}
	remote := s.seq.Remote
	startsGuest := slices.ContainsFunc(s.seq.Guests, func(g sequence.Guest) bool {
		return s.real.ran(g.Container, "start") && s.gpcs.ran(g.Container, "start")
	})
	if startsGuest || s.Kind == sequence.Restart || s.Kind == sequence.PowerCycle && remote != "" || s.movesConnection() {
		return true
	}
	if remote == "" || s.gpcs.before.has(remote, "online") && s.gpcs.facts.has(remote, "online") {
		return false
	}
	// Fail counts reveal attempts to connect to a remote node that is down before or after the step.
	return s.gpcs.before.has(remote, "online") != s.gpcs.facts.has(remote, "online") || s.runs(remote) ||
		!maps.Equal(s.real.before.failCounts(remote, ""), s.real.facts.failCounts(remote, ""))
}

// promotablePrimitives returns the IDs of the primitives in promotable clones and bundles.
func promotablePrimitives(doc *cib.Document) (ids []string) {
	for _, pair := range doc.Configuration().FindElements("resources/clone/meta_attributes/nvpair[@name='promotable']") {
		ids = append(ids, primitiveIDs(pair.Parent().Parent())...)
	}
	for _, container := range doc.Configuration().FindElements("resources/bundle/podman[@promoted-max]") {
		ids = append(ids, primitiveIDs(container.Parent())...)
	}
	return ids
}

// sameArguments reports whether each start, promotion and migration has the same parameters and timeout on both stacks.
func (s *step) sameArguments() bool {
	return !slices.ContainsFunc(s.real.calls, func(r call) bool {
		return r.action != "stop" && r.action != "notify" && slices.ContainsFunc(s.gpcs.calls, func(g call) bool {
			return g.resource == r.resource && g.action == r.action && !slices.Equal(g.detail, r.detail)
		})
	})
}

// sameFailures reports whether the same actions have failed on both stacks.
func (s *step) sameFailures() bool {
	failures := func(calls []call) (list []string) {
		for _, c := range calls {
			if c.status != "0" && c.action != "probe" {
				list = append(list, c.action+" "+c.instance())
			}
		}
		return slices.Sorted(slices.Values(list))
	}
	return slices.Equal(failures(s.real.calls), failures(s.gpcs.calls))
}

// mayNeedRestart reports whether the step can justify restarting a resource. That is the case if the step names the
// resource, its parent or a sibling, or if an order constraint makes one of them depend on another resource.
func (s *step) mayNeedRestart(resource string) bool {
	for e := cib.FindResource(s.real.doc, resource, "primitive"); e != nil && cib.IsResource(e); e = e.Parent() {
		for _, id := range append([]string{cib.ID(e)}, primitiveIDs(e)...) {
			if id == s.Resource || slices.Contains(s.Argv, id) || s.real.doc.Configuration().FindElement("constraints/rsc_order[@then='"+id+"']") != nil {
				return true
			}
		}
	}
	return false
}

func primitiveIDs(resource *cib.Element) (ids []string) {
	for _, p := range cib.Primitives(resource) {
		ids = append(ids, cib.ID(p))
	}
	return ids
}

// skipsRestart reports whether only the real stack has stopped a resource that may need a restart.
func (s *step) skipsRestart(resource string) bool {
	return s.real.ran(resource, "stop") && !s.gpcs.ran(resource, "stop") && s.mayNeedRestart(resource)
}

// isIntermediateMove reports whether the two stacks reached the same placement through different actions.
func isIntermediateMove(s *step, d Difference) bool {
	resource, _ := d.instance()
	if d.Aspect == Notifications {
		// A notification may differ only if its subject or its receiver is an instance whose calls differ.
		_, _, about := d.notification()
		_, receiver := d.instance()
		if s.sameCalls(resource, about) && s.sameCalls(resource, receiver) {
			return false
		}
	}
	return (d.Aspect == Calls || d.Aspect == Notifications || d.Aspect == Order && d.Gpcs == "") &&
		s.samePlacement() && s.hasIntermediateStates() && s.sameFailures() && s.sameArguments() && !s.skipsRestart(resource)
}

func (s *step) sameCalls(resource, node string) bool {
	key := Key{Calls, resource + "@" + node}
	return s.real.facts[key] == s.gpcs.facts[key]
}

// isEquivalentPlacement reports whether the two placements differ but are equivalent: each resource has the same number
// of instances in each role, and gpcs's scheduler would leave the real stack's placement unchanged.
func isEquivalentPlacement(s *step, d Difference) bool {
	roles := func(f Facts) map[string]int {
		counts := map[string]int{}
		for instance, role := range f.subjects(Placement) {
			resource, _, _ := strings.Cut(instance, "@")
			counts[resource+" "+role]++
		}
		return counts
	}
	dependsOnTiming := s.hasIntermediateStates() || s.Kind == sequence.Overlap
	if !d.followsFromPlacement() || s.samePlacement() && !d.isDeviceElsewhere() || !dependsOnTiming || !s.sameFailures() || !s.sameArguments() ||
		!maps.Equal(roles(s.real.facts), roles(s.gpcs.facts)) {
		return false
	}
	settled, ok := s.real.settledPlacement()
	return ok && maps.Equal(settled, s.real.facts.subjects(Placement))
}

// isDeviceElsewhere reports whether a difference is that the fence device is started on different nodes. The device is
// not part of the placement, which comes from the resource agent.
func (d Difference) isDeviceElsewhere() bool {
	const started = "Started managed "
	return d.Key == Key{Resource, "fence"} && strings.HasPrefix(d.Real, started) && strings.HasPrefix(d.Gpcs, started)
}

// isLeftForRecheck reports whether the real stack is idle although a scheduler run on its CIB would produce the actions
// that gpcs has run. One run cannot predict the promotion of an instance that it starts, because the agent has yet to
// set the promotion score.
func isLeftForRecheck(s *step, d Difference) bool {
	if !d.followsFromPlacement() || s.samePlacement() {
		return false
	}
	settled, ok := s.real.settledPlacement()
	for instance, role := range s.gpcs.facts.subjects(Placement) {
		if role == "promoted" && settled[instance] == "started" && s.real.facts[Key{Placement, instance}] == "" {
			settled[instance] = role
		}
	}
	return ok && maps.Equal(settled, s.gpcs.facts.subjects(Placement))
}

// isPlacementByStatusOrder reports whether the order of the node states alone explains the two placements after a command:
// the real stack's input gives the real stack's placement, and the same input in gpcs's order gives gpcs's placement.
func isPlacementByStatusOrder(s *step, d Difference) bool {
	if s.Kind != sequence.Command || !d.followsFromPlacement() || s.samePlacement() || !s.sameFailures() || !s.sameArguments() {
		return false
	}
	for _, stack := range []side{s.real, s.gpcs} {
		planned, ok := s.real.inputInOrderOf(stack.docBefore).settledPlacement()
		if !ok || !maps.Equal(planned, stack.facts.subjects(Placement)) {
			return false
		}
	}
	return true
}

// inputInOrderOf returns the configuration after the step with the state before it. The node states are those that
// other has, in its order.
func (s side) inputInOrderOf(other *cib.Document) side {
	doc := s.doc.Copy()
	status := doc.Section("status")
	for _, state := range cib.NodeStates(doc) {
		status.RemoveChild(state)
	}
	for _, position := range cib.NodeStates(other) {
		for _, state := range cib.NodeStates(s.docBefore) {
			if cib.Value(state, "uname") == cib.Value(position, "uname") {
				status.AddChild(state.Copy())
			}
		}
	}
	return side{doc: doc, facts: s.before}
}

// settledPlacement returns the placement that results from running the scheduler on the CIB. ok is false if the
// CIB cannot be scheduled.
func (s side) settledPlacement() (placement map[string]string, ok bool) {
	const now = 2_000_000_000 // no sequence has rules or timeouts that depend on the time
	doc := s.doc.Copy()
	result, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		return nil, false
	}
	placement = s.facts.subjects(Placement)
	for _, a := range simulate.Run(doc, result.Graph, func(id string) bool { return result.Cluster.Named(id) != nil }, now).Actions {
		if a.Rsc == nil || a.Rsc.Provider != "twin" && a.Rsc.Type != "podman" {
			continue
		}
		switch instance := model.BaseName(a.Rsc.ID) + "@" + a.Node; a.Operation {
		case "start", "migrate_from", "demote":
			placement[instance] = "started"
		case "promote":
			placement[instance] = "promoted"
		case "stop":
			delete(placement, instance)
		}
	}
	return placement, true
}
