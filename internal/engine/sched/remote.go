package sched

import (
	"slices"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// Actions on a remote or guest node run through its connection, so they must be ordered relative to the connection's
// start and stop.

func (ab *actionBuilder) orderRemote() {
	for _, a := range slices.Backward(ab.actions) {
		r := a.rsc
		if r == nil {
			continue
		}
		if r.IsRemoteConnection && a.task == graph.ClearFailCount {
			ab.order(ordering{firstAct: a, then: r, thenKey: r.key(ophistory.Start), flags: ordered})
			continue
		}
		if a.node == nil || a.node.Kind == model.Member || a.is(pseudo) || a.node.Connection == nil {
			continue
		}
		conn := a.node.Connection
		if a.task == ophistory.Start {
			ab.stopsAfterConnection(a, conn)
		}
		if conn.ContainedBy != nil {
			ab.orderOnGuest(a, conn)
		} else {
			ab.orderOnRemote(a, conn)
		}
	}
}

// stopsAfterConnection delays the stop of a resource that moves to a remote node until the connection to that node has
// started.
//
// Unlike in Pacemaker, the stop does not wait for a connection that is open and in use. If that connection
// restarts, the resources on its remote node stop first, and their stops may in turn wait for the stop of the moving
// resource. A stop on an unclean node does not wait either, because fencing takes the resource down anyway.
func (ab *actionBuilder) stopsAfterConnection(start *action, conn *resource) {
	if ab.nativeRules() && connected(start.node) && len(start.node.Active) > 0 {
		return
	}
	for _, s := range slices.Backward(start.rsc.actions) {
		if ab.nativeRules() && s.node != nil && s.node.Unclean {
			continue
		}
		if s.task == ophistory.Stop && s.node != start.node {
			ab.order(ordering{first: conn, firstKey: conn.key(ophistory.Start), thenAct: s, flags: ordered})
		}
	}
}

func (ab *actionBuilder) afterStart(conn *resource, a *action, more orderFlags) {
	ab.order(ordering{first: conn, firstKey: conn.key(ophistory.Start), thenAct: a, flags: unrunnableFirstBlocks | guestAllowed | more})
}

// beforeStop orders a before the stop of the connection. Unlike Pacemaker, gpcs keeps the connection to a remote node if
// a cannot run, because it would lose track of a running resource. That does not apply to a connection that only moves
// or restarts. A guest's resources end with the guest.
func (ab *actionBuilder) beforeStop(a *action, conn *resource, more orderFlags) {
	if ab.nativeRules() && conn.ContainedBy == nil && conn.assignedTo == nil {
		more |= unrunnableFirstBlocks
	}
	ab.order(ordering{firstAct: a, then: conn, thenKey: conn.key(ophistory.Stop), flags: guestAllowed | more})
}

// leavesNode reports whether a is a stop or part of a live migration. Both run before the connection stops.
func (a *action) leavesNode() bool {
	return a.task == ophistory.Stop || a.task == ophistory.MigrateTo || a.task == ophistory.MigrateFrom
}

// leavesNodeOf reports whether a, which may be nil, is such an action on the node behind the connection conn.
func (a *action) leavesNodeOf(conn *resource) bool {
	return a != nil && a.leavesNode() && a.node != nil && a.node.Connection == conn
}

// orderOnGuest orders an action on a guest node after the start, or before the stop, of the guest's launcher and
// connection.
func (ab *actionBuilder) orderOnGuest(a *action, conn *resource) {
	launcher := conn.ContainedBy
	switch {
	case a.task == ophistory.Start || a.task == ophistory.Promote:
		ab.afterStart(launcher, a, firstImpliesThen)
		ab.afterStart(conn, a, 0)
	case a.leavesNode() || a.task == ophistory.Demote:
		// If the launcher has failed, stopping it implies this action.
		if !launcher.Failed {
			ab.beforeStop(a, conn, 0)
		}
	case a.task == ophistory.Cancel: // does not need to wait for the connection to start
	case a.interval > 0:
		ab.afterStart(conn, a, firstImpliesThen)
	case a.task == ophistory.Monitor && a.node.Online && ab.probesUseOpenConnection(a.node):
		ab.beforeStop(a, conn, 0)
	default:
		ab.afterStart(conn, a, 0)
	}
}

// connectionState describes whether actions can run through a remote connection.
type connectionState int

const (
	connAlive   connectionState = iota // running on a healthy node
	connUnknown                        // not running, but may start
	connResting                        // must be re-established on another node first
	connFailed                         // unrecoverable, so the remote node must be fenced
	connStopped                        // stopped or stopping cleanly
)

// connectionHolder returns the node that has the connection open. After migrate_to, a connection counts as active on
// two nodes, but only the source is connected until migrate_from succeeds.
func (ws *workspace) connectionHolder(conn *resource) *node {
	if source := ws.node(conn.MigrationSource); ws.nativeRules() && source != nil && slices.Contains(conn.RunningOn, source) {
		return source
	}
	return conn.current()
}

// probesUseOpenConnection reports whether probes on a remote or guest node run before its connection is restarted or
// moved, as stops do. A stop may wait for a probe, so a probe that waited for the new connection would create an
// ordering cycle. A failed connection is used for probes only if a resource has to stop through it anyway.
func (ws *workspace) probesUseOpenConnection(n *node) bool {
	conn := n.Connection
	if ws.isProbedBeforeStop(n) {
		return true
	}
	if !ws.nativeRules() || conn.StartPending || ws.connectionState(n) != connAlive {
		return false
	}
	return slices.ContainsFunc(n.Active, func(active *model.Resource) bool {
		r := ws.resource(active)
		return !conn.Failed || r.Failed || r.assignedTo != n
	})
}

func (ws *workspace) connectionState(n *node) connectionState {
	conn := n.Connection
	host := ws.connectionHolder(conn)
	if conn.NextRole == model.RoleStopped || conn.assignedTo == nil {
		switch {
		case host != nil && host.Unclean:
			return connFailed
		case !conn.Failed:
			return connStopped
		case conn.NextRole == model.RoleStopped && conn.ReconnectMS > 0 && n.Fenced && !n.ShutdownRequested():
			return connUnknown // the state is unknown until the next connection attempt
		}
		return connFailed
	}
	switch {
	case host == nil:
		return connUnknown
	case host.Unclean || !host.Online, len(conn.RunningOn) > 1 && conn.PartialSource != nil && conn.PartialTarget != nil:
		return connResting
	}
	return connAlive
}

func (ab *actionBuilder) orderOnRemote(a *action, conn *resource) {
	state := ab.connectionState(a.node)
	switch {
	case a.task == ophistory.Start || a.task == ophistory.Promote:
		if state == connFailed {
			ab.afterStart(conn, a, firstImpliesThen)
		} else {
			ab.afterStart(conn, a, 0)
		}
	case a.leavesNode():
		ab.orderRemoteStop(a, conn, state)
	case a.task == ophistory.Demote:
		// If the connection is stopping, the demote already precedes the connection's stop, by way of the resource's
		// stop.
		if state == connResting || state == connUnknown {
			ab.afterStart(conn, a, 0)
		}
	case a.interval > 0:
		ab.afterStart(conn, a, firstImpliesThen)
	default:
		if a.task == ophistory.Monitor && state == connFailed {
			ab.markFence(a.node, a.node.LossCause(), "resources are in unknown state and connection is unrecoverable")
		}
		if conn.current() != nil && state == connStopped || a.task == ophistory.Monitor && ab.probesUseOpenConnection(a.node) {
			ab.beforeStop(a, conn, unrunnableFirstBlocks)
		} else {
			ab.afterStart(conn, a, 0)
		}
	}
}

func (ab *actionBuilder) orderRemoteStop(a *action, conn *resource, state connectionState) {
	switch {
	case ab.isStranded(a.node):
		// The stop cannot run, and must not block the recovery of the connection.
	case state == connAlive:
		ab.beforeStop(a, conn, thenImpliesFirst)
	case state == connFailed:
		// Only fencing the remote node can stop the resource now.
		ab.markFence(a.node, a.node.LossCause(), "resources are active but connection is unrecoverable")
	case conn.NextRole == model.RoleStopped:
		ab.beforeStop(a, conn, thenImpliesFirst)
	default:
		ab.afterStart(conn, a, 0)
	}
}

// isStranded reports whether n is an unclean remote node that cannot be fenced. Nothing runs on such a node until it
// is connected again or confirmed to be off.
func (ab *actionBuilder) isStranded(n *node) bool {
	return ab.nativeRules() && n.Kind == model.RemoteNode && n.Unclean && !ab.canFence(n)
}

// blockStrandedStops marks the stops and demotes on stranded nodes as unrunnable. The graph omits every action on an
// unclean node. If such a stop still counted as runnable, the start on another node would not wait for it.
func (ab *actionBuilder) blockStrandedStops() {
	for _, a := range ab.actions {
		if (a.task == ophistory.Stop || a.task == ophistory.Demote) && a.node != nil && !a.is(pseudo) && ab.isStranded(a.node) {
			a.clear(runnable)
		}
	}
}
