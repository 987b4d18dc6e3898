package sched

import (
	"cmp"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
)

// This file schedules probes, which check whether a resource is active on a node where its state is unknown.

// probeAll creates the probes for all resources, node by node.
func (ab *actionBuilder) probeAll() {
	isEnabled := ab.Config.Flag("enable-startup-probes")
	for _, n := range ab.Nodes {
		if isEnabled && !n.Online && n.Kind == model.RemoteNode && n.Connection != nil && ab.connectionState(n) == connFailed &&
			!(ab.nativeRules() && isReleased(n)) {
			ab.markFence(n, n.LossCause(), "the connection is unrecoverable")
		}
		n.skipsDiscovery, n.marked = !isEnabled || ab.discoveryDisabled(n), ab.markedOn(n)
		if (!n.Online || n.Unclean) && !ab.mayHideResources(n) || n.skipsDiscovery && len(n.marked) == 0 && !ab.mayReportActive(n) {
			continue
		}
		for _, r := range ab.Resources {
			if r.Parent == nil { // a detached member is probed with its group
				ab.probe(r, n)
			}
		}
	}
}

// markedOn returns the IDs of the primitives that have a mark on n; see remotenode.Mark.
func (ab *actionBuilder) markedOn(n *node) (ids []string) {
	if !ab.nativeRules() || n.Kind == model.Member || n.State == nil {
		return nil
	}
	for _, history := range cib.Histories(n.State) {
		if remotenode.MarkedRole(history) != "" {
			ids = append(ids, model.BaseName(cib.ID(history)))
		}
	}
	return ids
}

// mayReportActive reports whether n is a remote node whose status was lost in a restart of all members. It reports its active
// resources when it is connected.
func (ab *actionBuilder) mayReportActive(n *node) bool {
	return ab.nativeRules() && n.Kind == model.RemoteNode && n.XML != nil && n.Connection != nil && !connected(n) &&
		(n.State == nil || len(cib.Histories(n.State)) == 0 && !cib.RecordedDown(n.State))
}

// discoveryDisabled reports whether a remote or guest node has resource-discovery-enabled=false. On a remote node, the
// attribute needs fencing, because nothing else ensures that the node has no resources.
func (ab *actionBuilder) discoveryDisabled(n *node) bool {
	return n.Attributes.Get("resource-discovery-enabled") == "false" &&
		(n.Kind == model.GuestNode || n.Kind == model.RemoteNode && ab.Config.Fencing)
}

// probe creates the probes that r and its descendants need on n.
func (ab *actionBuilder) probe(r *resource, n *node) {
	switch r.Kind {
	case model.Group:
		for _, m := range r.Children {
			ab.probe(m, n)
		}
		for _, m := range r.detached {
			ab.probe(m, n)
		}
	case model.Clone:
		ab.probeClone(r, n)
	case model.Bundle:
		ab.probeBundle(r, n)
	default:
		if ab.needsProbe(r, n) {
			ab.makeProbe(r, n)
		}
	}
}

func (ab *actionBuilder) probeClone(r *resource, n *node) {
	if c := &r.Allowed[n.Index]; r.ExclusiveDiscovery && c.In && c.Discovery != model.DiscoverExclusive {
		c.In = false
		return
	}
	r.sortByNumber()
	if r.Unique {
		for _, k := range r.Children {
			ab.probe(k, n)
		}
		return
	}
	if len(r.Children) > 0 {
		ab.probe(r.probedInstance(n), n)
	}
}

// probedInstance returns the one instance of an anonymous clone that is probed on n.
func (r *resource) probedInstance(n *node) *resource {
	at := slices.IndexFunc(r.Children, func(k *resource) bool { return k.knownOn(n) })
	if at < 0 {
		at = slices.IndexFunc(r.Children, func(k *resource) bool { return k.plannedNode() == n })
	}
	return r.Children[max(0, at)]
}

func (r *resource) knownOn(n *node) bool {
	return len(r.Children) == 0 && r.Known[n.Index] || slices.ContainsFunc(r.Children, func(k *resource) bool { return k.knownOn(n) })
}

func (ab *actionBuilder) needsProbe(r *resource, n *node) bool {
	if n.Kind != model.Member && (r.IsFenceDevice || r.IsRemoteConnection || n.Kind == model.GuestNode && len(r.Fillers) > 0) {
		return false
	}
	if r.ContainedBy != nil && !r.IsRemoteConnection || r.Removed || r.Known[n.Index] {
		return false
	}
	if ab.staysFenced(n) && (ab.needsUnfencing(r) || ab.Unfencing && r.IsFenceDevice) {
		return false
	}
	if ab.nativeRules() && awaitsReconnect(n) && r.plannedNode() != n {
		return false
	}
	if !isDiscovered(r, n) && !slices.Contains(n.marked, r.ConfiguredID()) {
		if ab.mayReportActive(n) {
			ab.orderAfterReport(r, n)
		}
		return false
	}
	guest := n.launcher()
	return guest == nil || ab.guestNeedsProbe(r, n, guest)
}

// isDiscovered reports whether the configuration allows a probe of r on n.
func isDiscovered(r *resource, n *node) bool {
	c := r.Allowed[n.Index]
	if (r.ExclusiveDiscovery || r.top.ExclusiveDiscovery) && (!c.In || c.Discovery != model.DiscoverExclusive) {
		return false
	}
	return !n.skipsDiscovery && c.Discovery != model.DiscoverNever && (c.In || !n.BundleOnly)
}

// orderAfterReport delays the start and the promotion of r, which is not probed on n, until n has had the chance to report it.
// They wait for the probes of the connection, which may reopen it. If r may run on n, they also wait briefly for its start.
func (ab *actionBuilder) orderAfterReport(r *resource, n *node) {
	top, tasks := r, []string{ophistory.Monitor}
	if r.top.Kind == model.Clone {
		top = r.top
	}
	if c := r.Allowed[n.Index]; c.In && c.Score >= 0 && !ab.mayPrecedeConnection(r) && !ab.connectFailedOrOverdue(n) {
		tasks = append(tasks, ophistory.Start)
	}
	for _, task := range tasks {
		ab.orderTasks(n.Connection, task, top, ophistory.Start, ordered)
		ab.beforePromotions(ordering{first: n.Connection, firstKey: n.Connection.key(task)}, r)
	}
}

// mayPrecedeConnection reports whether the start of any connection may have to wait for r, even through a guest or an unfencing.
func (ab *actionBuilder) mayPrecedeConnection(r *resource) bool {
	if ab.beforeConnections == nil {
		sets, isTied := ab.RelatedSets(), map[string]bool{}
		for _, k := range ab.All {
			if k.IsRemoteConnection || k.IsFenceDevice || len(k.Fillers) > 0 || k.Kind == model.Bundle {
				isTied[sets.Root(k.ID)] = true
			}
		}
		ab.beforeConnections = make([]bool, len(ab.All))
		for _, k := range ab.All {
			ab.beforeConnections[k.Index] = isTied[sets.Root(k.ID)]
		}
	}
	return ab.beforeConnections[r.Index]
}

// guestNeedsProbe reports whether r must be probed on the guest node n, whose launcher is guest. The start of r is
// ordered after the probe of a stopped launcher, and after the stop of one that leaves its node.
func (ab *actionBuilder) guestNeedsProbe(r *resource, n *node, guest *resource) bool {
	top := r.top
	switch {
	case guest.Role == model.RoleStopped:
		if at := guest.assignedTo; at != nil && !guest.Known[at.Index] || ab.waitsForContainerProbes(r, n) {
			ab.orderTasks(guest, ophistory.Monitor, top, ophistory.Start, ordered)
		}
		return false
	case n.RequiresReset || n.Unclean || guest.Failed || guest.leavesItsNode():
		ab.orderTasks(guest, ophistory.Stop, top, ophistory.Start, ordered)
		ab.beforePromotions(ordering{first: guest, firstKey: guest.key(ophistory.Stop)}, r)
		return ab.isProbedBeforeStop(n)
	}
	return true
}

// leavesItsNode reports whether an active primitive stops or moves.
func (r *resource) leavesItsNode() bool {
	return r.NextRole == model.RoleStopped || r.assignedTo != nil && !slices.Contains(r.RunningOn, r.assignedTo)
}

// isProbedBeforeStop reports whether n is a healthy, connected guest node whose launcher stops or moves. Pacemaker does not
// probe it. After a restart of gpcsd, the launcher would then be stopped under the guest's running resources.
func (ws *workspace) isProbedBeforeStop(n *node) bool {
	guest := n.launcher()
	return ws.nativeRules() && guest != nil && guest.leavesItsNode() && !guest.Failed && !n.Connection.Failed &&
		n.Online && !n.RequiresReset && !n.Unclean && connected(n)
}

func (ab *actionBuilder) makeProbe(r *resource, n *node) {
	a := ab.rscAction(r, ophistory.Monitor, n, false)
	a.clear(optional)
	ab.orderVsUnfence(r, n, a, ordered)
	switch {
	case !slices.Contains(r.RunningOn, n):
		a.expect(ophistory.RCNotRunning)
	case r.Role == model.RolePromoted:
		a.expect(ophistory.RCPromoted)
	}
	top, flags := r, ordered
	if r.top.Kind == model.Clone {
		top = r.top
	}
	if !a.is(runnable) && len(top.RunningOn) == 0 {
		flags |= unrunnableFirstBlocks
	}
	ab.order(ordering{firstAct: a, first: r, then: top, thenKey: top.key(ophistory.Start), flags: flags})
	ab.order(ordering{firstAct: a, first: r, then: top, thenKey: top.key(ophistory.ReloadAgent), flags: ordered})
	ab.beforePromotions(ordering{firstAct: a, first: r}, cmp.Or(r.inside(), r))
	for _, instance := range ab.instancesHiddenIn(r) {
		ab.beforePromotions(ordering{firstAct: a, first: r}, instance)
	}
}

// instancesHiddenIn returns an instance of each promotable clone whose state is unknown on a guest node of launcher.
// Only a bundle's own primitive runs on a bundle node, so containers have none.
func (ab *actionBuilder) instancesHiddenIn(launcher *resource) (list []*resource) {
	if len(launcher.Fillers) == 0 {
		return nil
	}
	for _, n := range ab.Nodes {
		if n.launcher() != launcher || n.InBundle {
			continue
		}
		for _, clone := range ab.Resources {
			if clone.Kind == model.Clone && clone.Promotable && len(clone.Children) > 0 && !clone.knownOn(n) {
				list = append(list, clone.Children[0])
			}
		}
	}
	return list
}

// beforePromotions orders the first action of o before the promotions in the clone of instance. That action reveals or
// ends an instance that may be promoted. Pacemaker orders a promotion after it only if an instance also starts.
func (ab *actionBuilder) beforePromotions(o ordering, instance *resource) {
	for clone := instance.Parent; clone != nil && ab.nativeRules(); clone = clone.Parent {
		if clone.Kind == model.Clone && clone.Promotable {
			o.then, o.thenKey, o.flags = clone, clone.key(ophistory.Promote), ordered
			ab.order(o)
		}
	}
}

// probeComesBefore reports whether probe may be ordered before the action "then". A probe must follow the unfencing of
// its node, and it is irrelevant to the shutdown of other nodes.
func probeComesBefore(probe, then *action) bool {
	switch then.task {
	case graph.Fence:
		return probe.node != then.node || then.meta.Get("stonith_action") != "on"
	case graph.Shutdown:
		return probe.node == nil || then.node == nil || probe.node == then.node
	}
	return true
}
