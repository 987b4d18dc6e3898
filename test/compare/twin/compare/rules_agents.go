package compare

import (
	"slices"
	"strings"

	"gpcs/test/compare/twin/sequence"
)

// This file has the rules for differences in individual resource agent calls.

// notification parses the subject of a notification. It returns the event, such as "post-start", and the resource and
// node of the instance that the event is about.
func (k Key) notification() (event, resource, node string) {
	fields := strings.Fields(k.Subject) // resource@node: event on node
	if k.Aspect != Notifications || len(fields) != 4 {
		return "", "", ""
	}
	resource, _ = k.instance()
	return fields[1], resource, fields[3]
}

// hasCall reports whether an action was called for a resource on a node.
func (f Facts) hasCall(action, resource, node string) bool {
	return strings.Contains(f[Key{Calls, resource + "@" + node}], action+"@")
}

func isPostNotification(s *step, d Difference) bool {
	event, resource, node := d.notification()
	action, isPost := strings.CutPrefix(event, "post-")
	return isPost && d.Real == "" && s.real.facts.hasCall(action, resource, node)
}

// isAnnouncedActionNotRun accepts a pre-notification for an action that was never run. gpcs may send one only for a
// start that a probe has made unnecessary, or for a start on a remote node that did not connect. The real stack may
// also send the post-notification of a start whose node went down, or, without fencing, of such a stop.
func isAnnouncedActionNotRun(s *step, d Difference) bool {
	event, resource, node := d.notification()
	action, isPre := strings.CutPrefix(event, "pre-")
	switch {
	case !isPre:
		action = strings.TrimPrefix(event, "post-")
		return (event == "post-start" || event == "post-stop" && !s.seq.Fencing && !s.gpcs.facts.has(node, "online")) &&
			d.Gpcs == "" && s.cutsPower() && !s.real.facts.hasCall(action, resource, node)
	case d.Gpcs == "":
		wasFenced := strings.Contains(s.real.facts[Key{Fenced, ""}], node) // fencing implies a stop and a demotion
		return !s.real.facts.hasCall(action, resource, node) && (!wasFenced || action == "start")
	}
	return action == "start" && !s.gpcs.facts.hasCall(action, resource, node) &&
		(s.gpcs.facts[Key{Probes, resource + "@" + node}] != "" || node == s.seq.Remote && !s.gpcs.facts.has(node, "online"))
}

// isReceiverStoppedFirst accepts a missing notification of a demotion during a restart of the cluster, if the receiver
// had already stopped on the stack that omits it.
func isReceiverStoppedFirst(s *step, d Difference) bool {
	event, resource, node := d.notification()
	_, receiver := d.instance()
	calls := s.gpcs.calls
	if d.Real == "" {
		calls = s.real.calls
	}
	index := func(action, node string) int {
		return slices.IndexFunc(calls, func(c call) bool { return c.resource == resource && c.action == action && c.node == node })
	}
	stop := index("stop", receiver)
	return s.Kind == sequence.Restart && strings.HasSuffix(event, "-demote") && stop >= 0 && stop < index("demote", node)
}

// isStopParameters accepts calls that differ only in the parameters of stops, if gpcs has passed the parameters with
// which it started the resource.
func isStopParameters(s *step, d Difference) bool {
	if d.Aspect != Calls {
		return false
	}
	others := func(c call) bool { return c.instance() != d.Subject || c.action == "probe" || c.action == "notify" }
	real, gpcs := slices.DeleteFunc(slices.Clone(s.real.calls), others), slices.DeleteFunc(slices.Clone(s.gpcs.calls), others)
	started := s.startParameters[d.Subject]
	return slices.EqualFunc(real, gpcs, func(r, g call) bool {
		if g.activates() {
			started = g.parameters()
		}
		sameTimeout := len(r.detail) > 0 && len(g.detail) > 0 && r.detail[len(r.detail)-1] == g.detail[len(g.detail)-1]
		return r.String() == g.String() ||
			r.action == "stop" && g.action == "stop" && r.status == g.status && sameTimeout && g.parameters() == started
	})
}

func isProbeAfterUnfinishedMigration(s *step, d Difference) bool {
	resource, _ := d.instance()
	return d.Aspect == Probes && d.Real == "" && s.gpcs.ran(resource, "migrate_to") && !s.gpcs.ran(resource, "migrate_from")
}

// isRepeatedProbe reports whether the real stack re-probed a node that stayed online while another node joined.
func isRepeatedProbe(s *step, d Difference) bool {
	_, node := d.instance()
	return d.Aspect == Probes && d.Gpcs == "" && s.Kind == sequence.StartNode && s.gpcs.before.has(node, "online")
}

// isFailureFoundByRepeatedProbe reports whether a repeated probe by the real stack (see isRepeatedProbe) detected the
// failure of an unmonitored resource.
func isFailureFoundByRepeatedProbe(s *step, d Difference) bool {
	return slices.ContainsFunc(s.real.calls, func(c call) bool {
		probe := Difference{Key{Probes, c.instance()}, "probed", s.gpcs.facts[Key{Probes, c.instance()}]}
		return c.action == "probe" && c.status == "1" && isRepeatedProbe(s, probe) &&
			(d.Key == Key{Resource, c.resource} || d.Key == Key{Failure, c.resource + "_monitor_0@" + c.node})
	})
}

// isRepeatedAction reports whether the real stack ran the action that was in flight during the loss of a node twice.
func isRepeatedAction(s *step, d Difference) bool {
	resource, _ := d.instance()
	if d.Aspect != Calls || s.Kind != sequence.Overlap || s.Second.Kind != sequence.PowerOff || resource != s.Resource {
		return false
	}
	calls := slices.CompactFunc(strings.Split(d.Real, ", "), func(a, b string) bool { return a == b && strings.HasPrefix(a, s.Hold+"@") })
	return strings.Join(calls, ", ") == d.Gpcs
}

// isMissedMonitorFailure reports whether a monitor failed on both stacks while another action was held, and only gpcs
// counted the failure.
func isMissedMonitorFailure(s *step, d Difference) bool {
	if s.Kind != sequence.Overlap || s.Second.Kind != sequence.FailResource {
		return false
	}
	resource := s.Second.Resource
	hasFailed := slices.ContainsFunc(s.real.calls, func(c call) bool { return c.resource == resource && c.action == "monitor" && c.status != "0" })
	return hasFailed && !s.real.countedFailure(resource) && s.gpcs.countedFailure(resource) && (d.isAbout(resource) || d.followsFromPlacement())
}
