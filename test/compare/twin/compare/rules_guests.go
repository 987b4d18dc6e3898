package compare

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"gpcs/test/compare/twin/sequence"
)

// This file has the rules for guest nodes, including the replicas of a bundle.

// isAbout reports whether a difference is a failed action or a fail count of a resource.
func (d Difference) isAbout(resource string) bool {
	return d.Aspect == Failure && strings.HasPrefix(d.Subject, resource+"_") ||
		d.Aspect == Attribute && (strings.HasPrefix(d.Subject, "fail-count-"+resource+"#") || strings.HasPrefix(d.Subject, "last-failure-"+resource+"#"))
}

// failCounts returns the fail counts of a resource whose operation begins with a prefix, by subject.
func (f Facts) failCounts(resource, prefix string) map[string]string {
	counts := f.subjects(Attribute)
	maps.DeleteFunc(counts, func(subject, _ string) bool { return !strings.HasPrefix(subject, "fail-count-"+resource+"#"+prefix) })
	return counts
}

// countedFailure reports whether the fail count of a monitor of a resource has changed in the step.
func (s side) countedFailure(resource string) bool {
	return !maps.Equal(s.before.failCounts(resource, "monitor"), s.facts.failCounts(resource, "monitor"))
}

// movesGuestConnection reports whether a guest node has stayed up while its connection moved to another node.
func (s *step) movesGuestConnection(node string) bool {
	return slices.ContainsFunc(s.seq.Guests, func(g sequence.Guest) bool {
		return g.Node == node && s.gpcs.before.has(node, "online") && s.gpcs.facts.has(node, "online") &&
			!s.gpcs.ran(g.Container, "start") && s.gpcs.before[Key{Resource, node}] != s.gpcs.facts[Key{Resource, node}]
	})
}

// killedGuest returns the guest node whose container the step kills, or "".
func (s *step) killedGuest() string {
	for _, fault := range []*sequence.Step{&s.Step, s.Second} {
		if fault != nil && fault.Kind == sequence.KillContainer {
			return fault.Node
		}
	}
	return ""
}

// isMissedConnectionLoss reports whether the real stack found a killed container through the container's monitor, and
// gpcs through the closed connection.
func isMissedConnectionLoss(s *step, d Difference) bool {
	return slices.ContainsFunc(s.seq.Guests, func(g sequence.Guest) bool {
		return g.Node == s.killedGuest() && s.gpcs.countedFailure(g.Node) && !s.real.countedFailure(g.Node) && s.real.countedFailure(g.Container) &&
			(d.isAbout(g.Node) || d.isAbout(g.Container) || d.Aspect == Notifications)
	})
}

// isOtherReplica reports whether the stacks have replaced a killed container with different replicas of the bundle.
// Apart from the replica numbers, the placements are the same.
func isOtherReplica(s *step, d Difference) bool {
	withoutNumbers := func(f Facts) (instances []string) {
		for instance, role := range f.subjects(Placement) {
			instances = append(instances, replicaNumber.ReplaceAllString(instance, "")+" "+role)
		}
		return slices.Sorted(slices.Values(instances))
	}
	_, node := d.instance()
	isAboutGuest := slices.ContainsFunc(s.seq.GuestNodes(), func(guest string) bool {
		return d.isAbout(guest) || d.Key == Key{Node, guest} || d.Aspect == Probes && node == guest
	})
	return s.killedGuest() != "" && !s.samePlacement() && slices.Equal(withoutNumbers(s.real.facts), withoutNumbers(s.gpcs.facts)) &&
		(isAboutGuest || d.followsFromPlacement())
}

var replicaNumber = regexp.MustCompile(`-\d+\b`)

// followsFromGuestRestart reports whether an additional restart of a guest node by the real stack can explain a
// difference. isRestarted selects the guest nodes concerned.
func (s *step) followsFromGuestRestart(d Difference, isRestarted func(sequence.Guest) bool) bool {
	_, node := d.instance()
	return slices.ContainsFunc(s.seq.Guests, func(g sequence.Guest) bool {
		return isRestarted(g) && s.gpcs.facts.has(g.Node, "online") &&
			(d.followsFromPlacement() || d.isAbout(g.Node) || d.Aspect == Probes && node == g.Node)
	})
}

// isConnectionToDeadContainer reports whether only the real stack failed to start the connection to a guest node whose
// container was killed.
func isConnectionToDeadContainer(s *step, d Difference) bool {
	return s.followsFromGuestRestart(d, func(g sequence.Guest) bool {
		hasFailed := func(s side) bool {
			return len(s.facts.failCounts(g.Node, "start")) > len(s.before.failCounts(g.Node, "start"))
		}
		return g.Node == s.killedGuest() && hasFailed(s.real) && !hasFailed(s.gpcs)
	})
}

// isGuestRestartedByCleanup reports whether only the real stack restarted a running container after a cleanup or a
// refresh.
func isGuestRestartedByCleanup(s *step, d Difference) bool {
	return (s.runs("cleanup") || s.runs("refresh")) && s.followsFromGuestRestart(d, func(g sequence.Guest) bool {
		return s.real.before.has(g.Node, "online") && s.real.ran(g.Container, "stop") && !s.gpcs.ran(g.Container, "stop")
	})
}
