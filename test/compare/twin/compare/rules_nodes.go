package compare

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/test/compare/twin/sequence"
)

// This file has the rules for remote nodes, and for nodes that leave.

func isRemoteNodeEntry(s *step, d Difference) bool {
	return d.Key == Key{Configuration, "/nodes/node[" + s.seq.Remote + "]"} && d.Real == "" && d.Gpcs == "<type=remote uname="+s.seq.Remote+">"
}

// isRemoteReturn reports whether only gpcs has connected to a remote node that was started. The next step of every
// sequence is the cleanup that makes the real stack connect.
func isRemoteReturn(s *step, _ Difference) bool {
	remote := s.seq.Remote
	return s.Kind == sequence.StartNode && !s.gpcs.before.has(remote, "online") && s.gpcs.facts.has(remote, "online") &&
		!s.real.facts.has(remote, "online")
}

// isRemoteNotReconnected reports whether the real stack left a remote node disconnected even after a cleanup. That
// happens if it never tried to connect, so that the cleanup has no failure to clear.
func isRemoteNotReconnected(s *step, d Difference) bool {
	remote := s.seq.Remote
	if !s.runs("--cleanup -r "+remote) || s.real.facts.has(remote, "online") || !s.gpcs.facts.has(remote, "online") {
		return false
	}
	for subject := range s.real.before.subjects(Attribute) {
		if strings.HasPrefix(subject, "fail-count-"+remote+"#") {
			return false
		}
	}
	_, node := d.instance()
	return d.Key == Key{Node, remote} || d.Aspect == Probes && node == remote || d.followsFromPlacement()
}

// isRemoteReconnect accepts failed attempts by gpcs to connect to a remote node that is down, if the real stack made
// none.
func isRemoteReconnect(s *step, d Difference) bool {
	remote := s.seq.Remote
	if remote == "" || d.Real != "" || s.real.facts.has(remote, "online") {
		return false
	}
	name, _ := d.instance()
	return d.Aspect == Failure && name == remote+"_start_0" ||
		d.Aspect == Attribute && (name == "fail-count-"+remote+"#start_0" || name == "last-failure-"+remote+"#start_0")
}

// isRemoteFencedWhileDown reports whether the real stack fenced a remote node that was already fenced or had shut
// down cleanly.
func isRemoteFencedWhileDown(s *step, d Difference) bool {
	remote := s.seq.Remote
	if d.Aspect != Fenced || remote == "" {
		return false
	}
	split := func(list string) (others []string, count int) {
		all := strings.Fields(strings.ReplaceAll(list, ",", ""))
		others = slices.DeleteFunc(slices.Clone(all), func(node string) bool { return node == remote })
		return others, len(all) - len(others)
	}
	realOthers, realCount := split(d.Real)
	gpcsOthers, gpcsCount := split(d.Gpcs)
	wasDown := !s.gpcs.before.has(remote, "online") && !s.gpcs.before.has(remote, "unclean") && !s.runs(remote)
	return slices.Equal(realOthers, gpcsOthers) && realCount > gpcsCount &&
		(gpcsCount > 0 || wasDown || s.Kind == sequence.StopNode && s.Node == remote) && len(s.gpcs.facts.activeOn(remote)) == 0
}

// isFencedConnectionFailure accepts a failure of the remote connection that gpcs has recorded as asyncmon, if the real
// stack has recorded it for the recurring monitor.
func isFencedConnectionFailure(s *step, d Difference) bool {
	const reported, monitored = "asyncmon_0", "monitor_3000"
	name, _ := d.instance()
	if d.Aspect != Attribute && d.Aspect != Failure || !strings.Contains(name, s.seq.Remote+"#") && !strings.HasPrefix(name, s.seq.Remote+"_") {
		return false
	}
	gpcsKey := Key{d.Aspect, strings.Replace(d.Subject, monitored, reported, 1)}
	realKey := Key{d.Aspect, strings.Replace(d.Subject, reported, monitored, 1)}
	if s.seq.Remote == "" || gpcsKey == realKey || s.gpcs.facts[gpcsKey] == "" || s.real.facts[gpcsKey] != "" || s.real.facts[realKey] == "" {
		return false
	}
	count := func(f Facts, key Key) int {
		n, _ := strconv.Atoi(f[key]) // an absent attribute counts as 0
		return n
	}
	return !strings.HasPrefix(name, "fail-count-") || count(s.gpcs.facts, gpcsKey)+count(s.gpcs.facts, realKey) == count(s.real.facts, realKey)
}

// isControllerCrash accepts the probes and the lost transient attributes of a cluster node whose Pacemaker controller
// has crashed after the fencing of a remote node with an unmanaged connection.
func isControllerCrash(s *step, d Difference) bool {
	remote := s.seq.Remote
	_, node := d.instance()
	connection := strings.Fields(s.real.before[Key{Resource, remote}])
	if s.real.facts[Key{Fenced, ""}] != remote || !slices.Contains(connection, node) || slices.Contains(connection, "managed") {
		return false
	}
	isProbed := slices.ContainsFunc(s.real.calls, func(c call) bool { return c.action == "probe" && c.node == node })
	return isProbed && (d.Aspect == Probes && d.Gpcs == "" || d.Aspect == Attribute && d.Real == "")
}

// movesConnection reports whether the remote node was online before and after the step, but through different nodes.
func (s *step) movesConnection() bool {
	remote := s.seq.Remote
	return s.gpcs.before.has(remote, "online") && s.gpcs.facts.has(remote, "online") &&
		s.gpcs.before[Key{Resource, remote}] != s.gpcs.facts[Key{Resource, remote}]
}

// isRemoteHistoryKept accepts probes by the real stack on a remote node whose connection was reopened because its cluster
// node went down. It also accepts the failed actions that the real stack no longer lists from then on, and gpcs's probe
// of the resource whose action was in flight. The same applies to probes on a guest node whose connection has moved.
func isRemoteHistoryKept(s *step, d Difference) bool {
	resource, node := d.instance()
	if d.Aspect == Probes && d.Gpcs == "" && s.movesGuestConnection(node) {
		return true
	}
	isInFlight := s.Kind == sequence.Overlap && resource == s.Resource
	isUnlisted := d.Aspect == Failure && d.Real == "" && s.real.facts.countsFailure(d.Subject)
	if node == s.seq.Remote && isUnlisted && s.real.before[d.Key] == "" && s.gpcs.before[d.Key] != "" { // accepted in the previous step
		return true
	}
	if !isUnlisted && (d.Aspect != Probes || d.Gpcs != "" && !isInFlight) || node != s.seq.Remote || !s.movesConnection() {
		return false
	}
	return slices.ContainsFunc(strings.Fields(s.gpcs.before[Key{Resource, node}]), func(router string) bool {
		return s.gpcs.before.has(router, "online") && !s.gpcs.facts.has(router, "online")
	})
}

// countsFailure reports whether there is a fail count for a failed action of the form "op_key@node".
func (f Facts) countsFailure(action string) bool {
	for subject := range f.subjects(Attribute) {
		if strings.Replace(subject, "#", "_", 1) == "fail-count-"+action {
			return true
		}
	}
	return false
}

func isConnectionWithUnmanagedResource(s *step, d Difference) bool {
	remote := s.seq.Remote
	if !strings.HasPrefix(s.real.facts[Key{Resource, remote}], "Stopped") || !strings.HasPrefix(s.gpcs.facts[Key{Resource, remote}], "Started") {
		return false
	}
	isNodeState := d.Subject == remote && (d.Aspect == Node || d.Aspect == Resource)
	return s.hasUnmanagedResource(remote) && (isNodeState || d.Aspect == Attribute && d.Real == "" && strings.HasSuffix(d.Subject, "@"+remote))
}

// isLeftInMaintenance accepts the differences that arise when a node leaves with a resource still running. The real
// stack forgets the resource, while gpcs still shows it on that node.
func isLeftInMaintenance(s *step, d Difference) bool {
	return s.Kind == sequence.StopNode && d.followsFromPlacement() && s.forgetsResourceOn(s.Node)
}

// isLostInMaintenance accepts that only gpcs shows an unmanaged resource on a node that has just been lost, without fencing.
func isLostInMaintenance(s *step, d Difference) bool {
	return !s.seq.Fencing && d.Aspect == Resource && slices.ContainsFunc(s.seq.Nodes(), func(node string) bool {
		isLost := s.gpcs.before.has(node, "online") && !s.gpcs.facts.has(node, "online") && !s.real.facts.has(node, "online")
		return isLost && !strings.Contains(d.Real, node) && slices.ContainsFunc(strings.Split(d.Gpcs, ", "), func(instance string) bool {
			state := strings.Fields(instance)
			return slices.Contains(state, node) && !slices.Contains(state, "managed")
		})
	})
}

// isRemoteUncleanWithoutFencing accepts the state of a disconnected remote node and of its connection, if only the real stack calls
// the node unclean. It accepts no difference in the node's resources.
func isRemoteUncleanWithoutFencing(s *step, d Difference) bool {
	remote := s.seq.Remote
	return !s.seq.Fencing && d.Subject == remote && (d.Aspect == Node || d.Aspect == Resource) &&
		s.real.facts[Key{Node, remote}] == "unclean" && s.gpcs.facts[Key{Node, remote}] == ""
}

// isUnreachableRemote accepts the differences that arise when a remote node is disconnected and is not fenced. The real
// stack forgets the node's resources, while gpcs still shows them.
func isUnreachableRemote(s *step, d Difference) bool {
	remote := s.seq.Remote
	return !s.seq.Fencing && !s.real.facts.has(remote, "online") && !s.gpcs.facts.has(remote, "online") &&
		d.followsFromPlacement() && s.forgetsResourceOn(remote)
}

// isGroupNotShown reports whether the real crm_mon omits an unmanaged resource whose node is down.
func isGroupNotShown(s *step, d Difference) bool {
	key := Key{Resource, d.Subject}
	if d.Aspect != Resource && d.Aspect != Failure || s.real.facts[key] != "" {
		return false
	}
	return slices.ContainsFunc(strings.Split(s.gpcs.facts[key], ", "), func(instance string) bool {
		state := strings.Fields(instance)
		return !slices.Contains(state, "managed") &&
			slices.ContainsFunc(s.seq.Nodes(), func(node string) bool { return slices.Contains(state, node) && !s.real.facts.has(node, "online") })
	})
}

// forgetsResourceOn reports whether a resource is active on a node, and only gpcs shows it there.
func (s *step) forgetsResourceOn(node string) bool {
	return slices.ContainsFunc(s.gpcs.facts.activeOn(node), func(resource string) bool {
		key := Key{Resource, resource}
		return strings.Contains(s.gpcs.facts[key], node) && !strings.Contains(s.real.facts[key], node)
	})
}

// isAttributeAfterJoin accepts the differences that arise when a transient attribute is set while its node is down.
// Only the real stack keeps the attribute.
func isAttributeAfterJoin(s *step, d Difference) bool {
	for subject := range s.gpcs.before.subjects(Attribute) {
		key := Key{Attribute, subject}
		_, node := key.instance()
		isKept := !s.gpcs.before.has(node, "online") && s.real.before[key] == "" && s.real.facts[key] != "" && s.gpcs.facts[key] == ""
		if isKept && (d.Key == key || d.Key == Key{Node, node} || d.followsFromPlacement()) {
			return true
		}
	}
	return false
}

// isStopBeforeFencing accepts calls that differ only in successful stops and demotions, on a node that both stacks
// have fenced in the step or on one of its guest nodes.
func isStopBeforeFencing(s *step, d Difference) bool {
	_, host := d.instance()
	for _, g := range s.seq.Guests {
		for _, member := range s.seq.Members {
			if g.Node == host && s.gpcs.before[Key{Placement, g.Container + "@" + member}] != "" {
				host = member
			}
		}
	}
	others := func(calls string) []string {
		return slices.DeleteFunc(strings.Split(calls, ", "), func(c string) bool {
			return c == "" || (strings.HasPrefix(c, "stop@") || strings.HasPrefix(c, "demote@")) && strings.Contains(c, "=0(")
		})
	}
	fenced := Key{Fenced, ""}
	return d.Aspect == Calls && s.real.facts[fenced] == host && s.gpcs.facts[fenced] == host && slices.Equal(others(d.Real), others(d.Gpcs))
}

// isAttributeKept accepts the failure attributes that only the real stack keeps when a node loses power without fencing.
// They belong to that node or to a guest node.
func isAttributeKept(s *step, d Difference) bool {
	name, node := d.instance()
	isFailure := strings.HasPrefix(name, "fail-count-") || strings.HasPrefix(name, "last-failure-")
	wasLost := s.gpcs.before.has(node, "online") && !s.gpcs.facts.has(node, "online")
	hasMoved := slices.Contains(s.seq.GuestNodes(), node) && s.gpcs.before[Key{Resource, node}] != s.gpcs.facts[Key{Resource, node}]
	return d.Aspect == Attribute && isFailure && d.Gpcs == "" && !s.seq.Fencing && s.cutsPower() && (wasLost || hasMoved)
}

// isAttributeOfRemoteNode accepts the differences that arise when attrd_updater sets an attribute of a remote or guest
// node, and only gpcs stores it.
func isAttributeOfRemoteNode(s *step, d Difference) bool {
	return slices.ContainsFunc(append(s.seq.GuestNodes(), s.seq.Remote), func(node string) bool {
		key := Key{Attribute, "link@" + node}
		return s.runs("attrd_updater -N "+node+" ") && s.real.facts[key] == "" && s.gpcs.facts[key] != "" && s.gpcs.facts.has(node, "online") &&
			(d.Key == key || d.followsFromPlacement())
	})
}

// activeOn returns the resources that are active on a node according to their agent.
func (f Facts) activeOn(node string) (resources []string) {
	for instance := range f.subjects(Placement) {
		if resource, onNode := strings.CutSuffix(instance, "@"+node); onNode {
			resources = append(resources, resource)
		}
	}
	return resources
}

// hasUnmanagedResource reports whether an unmanaged resource is active on a node.
func (s *step) hasUnmanagedResource(node string) bool {
	return slices.ContainsFunc(s.real.facts.activeOn(node), func(resource string) bool {
		return !strings.Contains(s.gpcs.facts[Key{Resource, resource}], "managed")
	})
}

// isFailureHiddenByMaintenance accepts a monitor's "not running" that only one stack lists, if the order of the node states
// explains that.
func isFailureHiddenByMaintenance(s *step, d Difference) bool {
	operation, node := d.instance()
	resource, _, isMonitor := strings.Cut(operation, "_monitor_")
	realHides, gpcsHides := s.real.isUnmanagedBefore(resource, node), s.gpcs.isUnmanagedBefore(resource, node)
	return d.Aspect == Failure && isMonitor && d.Real+d.Gpcs == "7" && realHides == (d.Real == "") && gpcsHides == (d.Gpcs == "")
}

// isUnmanagedBefore reports whether crm_mon shows a resource on a node in maintenance that precedes node in the status section.
func (s side) isUnmanagedBefore(resource, node string) bool {
	for _, state := range cib.NodeStates(s.doc) {
		switch name := cib.Value(state, "uname"); {
		case name == node:
			return false
		case s.facts.has(name, "maintenance") && slices.Contains(strings.Fields(s.facts[Key{Resource, resource}]), name):
			return true
		}
	}
	return false
}
