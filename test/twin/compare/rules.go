package compare

import (
	"slices"
	"strings"

	"gpcs/test/twin/sequence"
)

// Rule accepts one kind of difference that docs/differences.md describes.
type Rule struct {
	Name    string
	accepts func(*step, Difference) bool
	// endsComparison is true if the two clusters are in different states afterwards.
	endsComparison bool
}

// Rules returns the rules that page, the text of docs/differences.md, has a table row for.
func Rules(page string) []Rule {
	return slices.DeleteFunc(slices.Clone(allRules), func(r Rule) bool {
		return !strings.Contains(page, "\n| `"+r.Name+"` |")
	})
}

var allRules = []Rule{
	{Name: "remote-node-entry", accepts: isRemoteNodeEntry},
	{Name: "probe-after-cleanup", accepts: isProbeAfterCleanup},
	{Name: "post-notification", accepts: isPostNotification},
	{Name: "announced-start-not-needed", accepts: isAnnouncedStartNotNeeded},
	{Name: "move-to-current-node", accepts: isMoveToCurrentNode, endsComparison: true},
	{Name: "connection-with-unmanaged-resource", accepts: isConnectionWithUnmanagedResource, endsComparison: true},
	{Name: "stop-after-node-left", accepts: isStopAfterNodeLeft, endsComparison: true},
	{Name: "left-in-maintenance", accepts: isLeftInMaintenance, endsComparison: true},
}

func (s *step) runs(words string) bool { return strings.Contains(strings.Join(s.Argv, " "), words) }

func isProbeAfterCleanup(s *step, d Difference) bool {
	return d.Aspect == Probes && d.Real == "" && s.runs("cleanup") && strings.HasPrefix(s.real[Key{Calls, d.Subject}], "start@")
}

// gpcsOnlyNotification parses a notification that only gpcs sent. It returns the event, such as "post-start", and the
// key of the calls of the instance that the event is about.
func gpcsOnlyNotification(d Difference) (event string, calls Key) {
	fields := strings.Fields(d.Subject) // resource@node: event on node
	if d.Aspect != Notifications || d.Real != "" || len(fields) != 4 {
		return "", Key{}
	}
	resource, _, _ := strings.Cut(fields[0], "@")
	return fields[1], Key{Calls, resource + "@" + fields[3]}
}

func isPostNotification(s *step, d Difference) bool {
	event, calls := gpcsOnlyNotification(d)
	action, isPost := strings.CutPrefix(event, "post-")
	return isPost && strings.Contains(s.real[calls], action+"@")
}

func isAnnouncedStartNotNeeded(s *step, d Difference) bool {
	event, calls := gpcsOnlyNotification(d)
	return event == "pre-start" && s.gpcs[calls] == "" && s.gpcs[Key{Probes, calls.Subject}] != ""
}

func isMoveToCurrentNode(s *step, d Difference) bool {
	if !s.runs("pcs resource move-with-constraint") || len(s.Argv) < 5 || !strings.Contains(s.realOutput, "already exists") {
		return false
	}
	return d == Difference{Key{ExitStatus, ""}, "1", "0"} ||
		d.Key == Key{Configuration, "/constraints/rsc_location[cli-prefer-" + s.Argv[3] + "]"}
}

func isConnectionWithUnmanagedResource(s *step, d Difference) bool {
	remote := s.seq.Remote
	if !strings.HasPrefix(s.real[Key{Resource, remote}], "Stopped") || !strings.HasPrefix(s.gpcs[Key{Resource, remote}], "Started") {
		return false
	}
	isNodeState := d.Subject == remote && (d.Aspect == Node || d.Aspect == Resource)
	return s.hasUnmanagedResource(remote) && (isNodeState || d.Aspect == Attribute && d.Real == "" && strings.HasSuffix(d.Subject, "@"+remote))
}

func isRemoteNodeEntry(s *step, d Difference) bool {
	return d.Key == Key{Configuration, "/nodes/node[" + s.seq.Remote + "]"} && d.Real == "" && d.Gpcs == "<type=remote uname="+s.seq.Remote+">"
}

// isStopAfterNodeLeft accepts one more stop of a resource, after a node has left with an unmanaged resource running.
func isStopAfterNodeLeft(s *step, d Difference) bool {
	if s.Kind != sequence.StopNode || !s.hasUnmanagedResource(s.Node) {
		return false
	}
	for key, calls := range s.gpcs {
		extra, extends := strings.CutPrefix(calls, s.real[key])
		if key.Aspect != Calls || !extends || !strings.HasPrefix(strings.TrimPrefix(extra, ", "), "stop@") || strings.Count(extra, "@") != 1 {
			continue
		}
		resource, node, _ := strings.Cut(key.Subject, "@")
		consequences := []Key{key, {Placement, key.Subject}, {Resource, resource}, {Order, "stop " + resource + ", then start " + resource}}
		isMonitor := d.Aspect == Monitor && strings.HasPrefix(d.Subject, resource+"_monitor_") && strings.HasSuffix(d.Subject, "@"+node)
		if isMonitor || slices.Contains(consequences, d.Key) {
			return true
		}
	}
	return false
}

// isLeftInMaintenance accepts that gpcs shows a resource on a node that has left with that resource running.
func isLeftInMaintenance(s *step, d Difference) bool {
	return s.Kind == sequence.StopNode && d.Aspect == Resource && strings.Contains(d.Gpcs, s.Node) && !strings.Contains(d.Real, s.Node) &&
		s.real[Key{Placement, d.Subject + "@" + s.Node}] != ""
}

// hasUnmanagedResource reports whether an unmanaged resource is active on a node.
func (s *step) hasUnmanagedResource(node string) bool {
	for key := range s.real {
		resource, onNode := strings.CutSuffix(key.Subject, "@"+node)
		if onNode && key.Aspect == Placement && !strings.Contains(s.gpcs[Key{Resource, resource}], "managed") {
			return true
		}
	}
	return false
}
