package model

import "slices"

// activeOnOffline handles a managed resource that is recorded as active on an offline node. In most cases it schedules
// fencing of the node.
func (u *unpacker) activeOnOffline(r *Resource, n *Node) {
	switch {
	case u.runningButDisconnected(n), u.guestAwaitsProbes(n):
		n.Unclean, n.Unseen = true, true
	case n.Kind == GuestNode:
		r.Failed, r.StopIfFailed = true, true
		u.fenceNode(n, n.LossCause(), r.ID+" is thought to be active there", false)
	case !u.Config.Fencing:
	case n.Kind == RemoteNode && n.Connection != nil && !n.Connection.Failed:
		n.Unseen = true
		u.fenceNode(n, n.LossCause(), r.ID+" is active there (fencing will be revoked if remote connection can be re-established elsewhere)", false)
	default:
		u.fenceNode(n, n.LossCause(), r.ID+" is thought to be active there", false)
	}
}

// runningButDisconnected reports whether n is a guest node that is running but has no connection, for example after the
// daemon that held the connection restarted. Such a guest must not be restarted. Its resources are probed once it is
// connected again. Pacemaker restarts the guest, so this does not apply to a state that Pacemaker has written.
func (u *unpacker) runningButDisconnected(n *Node) bool {
	conn := n.Connection
	if n.Kind != GuestNode || conn == nil || conn.Failed || conn.containerLost || conn.Role != RoleStopped || conn.ContainedBy == nil {
		return false
	}
	if !u.forExecution && !n.recordedByGPCS() {
		return false
	}
	launcher := conn.ContainedBy
	return launcher.Role == RoleStarted && !launcher.Failed && len(launcher.RunningOn) == 1 && launcher.RunningOn[0].Online && !launcher.RunningOn[0].Unclean
}

// guestAwaitsProbes reports whether n is a guest node whose launcher is not known to be running and has not yet been
// probed on every online cluster node.
func (u *unpacker) guestAwaitsProbes(n *Node) bool {
	if !u.forExecution || n.Kind != GuestNode || n.Connection == nil || n.Connection.Failed || n.Connection.ContainedBy == nil {
		return false
	}
	launcher := n.Connection.ContainedBy
	return len(launcher.RunningOn) == 0 && !launcher.Failed && slices.ContainsFunc(u.Nodes, func(m *Node) bool {
		return m.Kind == Member && m.Online && !m.Unclean && !launcher.Known[m.Index]
	})
}

// setRunning records that r and its ancestors are active on n.
func (u *unpacker) setRunning(r *Resource, n *Node, failed bool) {
	if slices.Contains(r.RunningOn, n) {
		return
	}
	r.RunningOn = append(r.RunningOn, n)
	if r.Kind == Primitive {
		n.Active = append(n.Active, r)
		u.countPriority(r, n, failed)
		if n.Maintenance {
			r.Managed, r.Maintenance = false, true
		}
	}
	if !r.Managed {
		u.addScore(r, n, Infinity) // an unmanaged resource stays on its node
		for p := r.Parent; p != nil && n.Online; p = p.Parent {
			if !slices.Contains(p.RunningOn, n) {
				p.RunningOn = append(p.RunningOn, n)
			}
		}
		return
	}
	if r.Kind == Primitive && len(r.RunningOn) > 1 {
		r.multiplyActive()
	}
	if r.Parent != nil {
		u.setRunning(r.Parent, n, false)
	}
}

// countPriority adds the priority of r to that of n, for priority-fencing-delay. A promoted resource adds 1 extra
// point. A resource on a guest node also adds to the priority of the guest's host.
func (u *unpacker) countPriority(r *Resource, n *Node, failed bool) {
	if r.Priority == 0 || failed {
		return
	}
	priority := r.Priority
	if r.Role == RolePromoted {
		priority++
	}
	n.Priority += priority
	if n.Connection != nil && n.Connection.ContainedBy != nil {
		for _, host := range n.Connection.ContainedBy.RunningOn {
			host.Priority += priority
		}
	}
}

func (r *Resource) multiplyActive() {
	switch r.MultipleActive {
	case StopOnly:
		r.Allowed.BanAll()
	case BlockMultiple:
		r.Managed, r.Blocked = false, true
		if p := r.Parent; p != nil && p.Kind != Clone && p.MultipleActive == BlockMultiple {
			for _, k := range p.Children {
				k.Managed, k.Blocked = false, true
			}
		}
	}
}

// BundleHost returns the node that runs the container of a bundle replica. For any other node, and for a replica whose
// container is stopped, it returns n.
func (n *Node) BundleHost() *Node {
	if c := n.Connection; n.InBundle && c != nil && c.ContainedBy != nil && len(c.ContainedBy.RunningOn) > 0 {
		return c.ContainedBy.RunningOn[0]
	}
	return n
}
