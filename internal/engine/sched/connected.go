package sched

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// Pacemaker treats a remote node as available as soon as its connection is scheduled to start. If the host is down, the
// resources placed there wait until the start has timed out on each cluster node in turn. In gpcs, a resource
// waits only if it can run nowhere else, or briefly if it prefers the remote node.

// connectWaitSeconds is how long a resource waits for a preferred remote node to connect. Connecting to a running host
// takes much less time.
const connectWaitSeconds = 3

// preferConnected returns the node on which to start r. It normally returns the argument chosen. If that node is not
// connected yet, the result may be another usable node.
func (p *placer) preferConnected(r *resource, chosen *node) *node {
	if connected(chosen) || chosen.InBundle || slices.Contains(r.RunningOn, chosen) || r.top.Kind >= model.Clone || !chosen.Available() {
		return chosen
	}
	score := func(n *node) int { return r.Allowed[n.Index].Score }
	usable := func(n *node) bool { return connected(n) && n.Available() && score(n) >= 0 }
	best := p.sortedNodes(r, r.current())
	if at := slices.IndexFunc(best, func(n *node) bool { return usable(n) && slices.Contains(r.RunningOn, n) }); at >= 0 {
		return best[at] // r stays where it is until the chosen node is connected
	}
	i := slices.IndexFunc(best, usable)
	if i < 0 || score(best[i]) < score(chosen) && !p.connectFailedOrOverdue(chosen) {
		return chosen
	}
	// Schedule a recheck, because a successful connection does not abort the current transition.
	if score(best[i]) < score(chosen) {
		p.recheckBy = model.EarlierRecheck(p.recheckBy, p.Now+connectWaitSeconds, p.Now)
	}
	return best[i]
}

// skipNeverConnected keeps resources from waiting for remote nodes that have never been connected and do not connect in
// time. Such nodes cannot be running anything. Pacemaker fences them first, and starts nothing if that fails.
func (cb *constraintBuilder) skipNeverConnected() {
	for _, n := range cb.Nodes {
		if cb.nativeRules() && neverConnected(n) {
			n.Unclean = false
			n.Online = n.Online && !cb.connectFailedOrOverdue(n)
		}
	}
}

// neverConnected reports whether n is a remote node that has never been connected. gpcs adds a <node> element to the
// configuration on the first connection. That element is also missing if Pacemaker wrote the CIB, or if an older
// configuration was pushed, so a node with active resources does not count.
func neverConnected(n *node) bool {
	return n.Kind == model.RemoteNode && n.XML == nil && len(n.Active) == 0 && n.Connection != nil && !connected(n)
}

// orderAfterLauncherProbes delays the start of resources that were last active on an offline guest node until the
// guest's launcher has been probed. The guest may still be running if the daemon on its host has restarted.
func (ab *actionBuilder) orderAfterLauncherProbes() {
	for _, n := range ab.Nodes {
		launcher := n.launcher()
		if !ab.nativeRules() || launcher == nil || n.Online || !slices.ContainsFunc(ab.Nodes, func(m *node) bool {
			return m.Kind == model.Member && m.Online && !launcher.Known[m.Index]
		}) {
			continue
		}
		for _, r := range n.Active {
			ab.orderTasks(launcher, ophistory.Monitor, ab.resource(r), ophistory.Start, ordered)
		}
	}
}

// isReleased reports whether the cluster has disconnected from a remote node that runs no resources, because its host
// was shut down or fenced. A failure to connect to such a node is not a reason to fence it. Pacemaker does fence it,
// which would power the host on.
func isReleased(n *node) bool {
	return n.State != nil && cib.RecordedDown(n.State) && len(n.Active) == 0
}

// awaitsReconnect reports whether n is a remote node that was shut down or fenced (see isReleased) and has not been
// connected again. Starts on other nodes do not need to wait for probes on it.
func awaitsReconnect(n *node) bool {
	return n.Kind == model.RemoteNode && isReleased(n) && !connected(n)
}

// countAssigned updates the counts of resources assigned to n. by is 1 if r is being assigned, and -1 if it is being
// unassigned.
func (ws *workspace) countAssigned(n *node, r *resource, by int) {
	n.assigned += by
	if !ws.nativeRules() || !r.IsRemoteConnection {
		return
	}
	if remote := ws.node(ws.NodeByID(r.ID)); remote != nil && awaitsReconnect(remote) {
		n.reconnecting += by
	}
}

// resourceCount returns the number of resources on n, for load balancing. now is the current node of the resource that
// is being placed. If that resource is running, connections to released remote nodes (see isReleased) are not counted.
// While such a host is down, each cluster node tries to connect in turn, and resources without stickiness would move
// every time.
func (n *node) resourceCount(now *node) int {
	if now != nil && now.Available() {
		return n.assigned - n.reconnecting
	}
	return n.assigned
}

// avoidGuests bans a bundle container from all guest nodes if the container has a remote connection. Such containers
// are not probed on guest nodes, so a container that kept running on a guest would be started a second time.
func (cb *constraintBuilder) avoidGuests(container *resource) {
	for _, n := range cb.Nodes {
		if n.Kind == model.GuestNode && container.Allowed[n.Index].In {
			container.Allowed[n.Index].Score = -model.Infinity
		}
	}
}

// connected reports whether n is a cluster node, or a remote or guest node whose connection is started on an online,
// clean node.
func connected(n *node) bool {
	return n.Connection == nil || !n.Connection.StartPending && !failedToConnect(n) &&
		slices.ContainsFunc(n.Connection.RunningOn, func(on *node) bool { return on.Online && !on.Unclean })
}

// failedToConnect reports whether the connection resource of n failed to reach a node that was shut down or fenced, or
// a remote node of which the CIB has no record. Such a resource counts as active until it is stopped.
func failedToConnect(n *node) bool {
	unknown := n.Kind == model.RemoteNode && n.XML == nil && n.State == nil
	return n.Connection.Failed && (unknown || isReleased(n))
}

// connectFailedOrOverdue reports whether the connection to n has failed before, or has been starting for at least
// connectWaitSeconds. If it is still within that time, a recheck is scheduled.
func (ws *workspace) connectFailedOrOverdue(n *node) bool {
	conn := n.Connection
	if slices.ContainsFunc(ws.Nodes, func(m *node) bool { count, _ := ws.FailCount(conn.Resource, m.modelNode()); return count > 0 }) {
		return true
	}
	since := ws.Now
	if conn.StartPending && conn.PendingSince > 0 {
		since = conn.PendingSince
	}
	ws.recheckBy = model.EarlierRecheck(ws.recheckBy, since+connectWaitSeconds, ws.Now)
	return ws.Now >= since+connectWaitSeconds
}

// mayHideResources reports whether n is a guest node that may run resources unknown to the cluster. That is the case if
// n cannot be probed, because its container is stopped or stopping. The container may still be running, for example after
// all daemons have restarted. A resource without history on n must therefore wait until it is known to be stopped.
func (ab *actionBuilder) mayHideResources(n *node) bool {
	container := n.launcher()
	return ab.nativeRules() && container != nil && !n.InBundle &&
		(container.Role == model.RoleStopped || container.NextRole == model.RoleStopped)
}

// waitsForContainerProbes reports whether a start of r must wait until the guest's container has been probed on all
// nodes. It must not wait if r has resource-discovery=never on an unconnected remote node. That node's connection may
// depend on r, and the container's probe there depends on the connection, so waiting could deadlock.
func (ab *actionBuilder) waitsForContainerProbes(r *resource, guest *node) bool {
	return ab.nativeRules() && !guest.InBundle && !slices.ContainsFunc(ab.Nodes, func(n *node) bool {
		return n.Kind == model.RemoteNode && !connected(n) && r.Allowed[n.Index].Discovery == model.DiscoverNever
	})
}
