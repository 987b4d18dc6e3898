package sched

import (
	"cmp"
	"slices"
	"strconv"

	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// This file schedules the fencing and shutdown of nodes.

// markFence marks n as unclean and creates its fencing action. It is used for nodes that turn out to need fencing
// during scheduling.
func (as *actionSet) markFence(n *node, why *cause.Cause, reason string) {
	n.FenceCause = cmp.Or(n.FenceCause, why)
	var conn, launcher *model.ResourceStatus
	if n.Connection != nil {
		conn, launcher = &n.Connection.ResourceStatus, n.Connection.ContainedBy.status()
	}
	if n.MarkUnclean(n.Kind, conn, launcher) {
		as.fenceAction(n, "", true, reason, false)
	}
}

func (ws *workspace) canFence(n *node) bool {
	return ws.FencingPossible(n.Node, func(n *model.Node) bool { return ws.node(n).Online })
}

// fenceAction returns the fencing action for n, and creates it if necessary. op is "on" for unfencing, or "" for the
// result of fencingActionFor.
func (as *actionSet) fenceAction(n *node, op string, isOptional bool, reason string, delay bool) *action {
	if op == "" {
		op = as.fencingActionFor(n)
	}
	key := "stonith-" + n.Name + "-" + op
	a := as.globalActions[key]
	if a == nil {
		a = as.ensureAction(nil, key, graph.Fence, n, true)
		a.meta.Set("on_node", n.Name)
		a.meta.Set("on_node_uuid", n.ID)
		a.meta.Set("stonith_action", op)
		isChanged := as.deviceDigests(a)
		if op == "on" {
			waitsUntilIdle := n.unfencingDue() == ophistory.DueWhenIdle && !isChanged && len(as.activeDependents(n)) > 0
			n.keepsAccessAsIs = n.UnfencingWithheld() || n.isPostponed || waitsUntilIdle
			isChanged = isChanged || n.unfencingDue() != ""
		}
		isOptional = isOptional && !isChanged
	}
	_, has := a.meta.Lookup("priority-fencing-delay")
	if as.Config.PriorityFencingDelay > 0 && (delay || has) {
		a.meta.Set("priority-fencing-delay", strconv.FormatInt(as.priorityDelay(n), 10))
	}
	if !isOptional && as.canFence(n) && !(op == "on" && n.keepsAccessAsIs) {
		a.clear(optional)
	}
	a.setReason(reason, false)
	return a
}

// priorityDelay returns the delay in seconds before n is fenced. Only the lost node with the highest resource priority
// gets priority-fencing-delay, so that it survives a split brain. There is no delay if n is online, if the local
// partition has a majority, or if all nodes have the same priority.
func (ws *workspace) priorityDelay(n *node) int64 {
	if n.Kind != model.Member || n.Online {
		return 0
	}
	online := 0
	var priorities []int
	for _, m := range ws.Nodes {
		if m.Kind != model.Member {
			continue
		}
		priorities = append(priorities, m.Priority)
		if m.Online {
			online++
		}
	}
	top := slices.Max(priorities)
	if online > len(priorities)/2 || slices.Min(priorities) == top || n.Priority < top {
		return 0
	}
	return ws.Config.PriorityFencingDelay / 1000
}

// scheduleFencing schedules fencing for unclean nodes, and shutdown for nodes that have requested it. The DC is fenced
// or shut down last.
func (ab *actionBuilder) scheduleFencing() {
	managed := slices.ContainsFunc(ab.All, func(r *resource) bool { return r.Managed })
	var dc *action
	var fences, shutdowns []*action
	for _, n := range ab.Nodes {
		switch {
		case n.Kind == model.GuestNode:
			if n.RequiresReset && managed && ab.canFence(n) {
				ab.fenceGuest(n)
			}
		case managed && n.Unclean && ab.canFence(n):
			if n.Unseen {
				n.FenceCause = cmp.Or(n.FenceCause, causeOf(cause.NodeUnseen, n))
			}
			a := ab.fenceAction(n, "", false, "node is unclean", false)
			ab.orderVsFencing(a)
			if n.DC {
				dc = a
				break
			}
			if !ab.Config.ConcurrentFencing && len(fences) > 0 {
				ab.link(fences[len(fences)-1], a, ordered)
			}
			fences = append(fences, a)
		case n.Kind == model.Member && n.Online && n.ShuttingDown:
			a := ab.shutdownAction(n)
			if n.DC {
				dc = a
			} else {
				shutdowns = append(shutdowns, a)
			}
		}
	}
	ab.orderDCLast(dc, fences, shutdowns)
}

func (ab *actionBuilder) orderDCLast(dc *action, fences, shutdowns []*action) {
	if dc == nil {
		return
	}
	before := fences
	if !ab.Config.ConcurrentFencing { // the fencing actions are chained, so waiting for the last is enough
		before = fences[max(0, len(fences)-1):]
	}
	if dc.task == graph.Shutdown {
		before = append(before, shutdowns...)
	}
	for _, a := range slices.Backward(before) {
		ab.link(a, dc, ordered)
	}
}

func (ab *actionBuilder) shutdownAction(n *node) *action {
	a := ab.ensureAction(nil, "do_shutdown-"+n.Name, graph.Shutdown, n, false)
	a.meta.Set("op_no_wait", "true")
	for _, stop := range slices.Backward(ab.actions) {
		if stop.task != ophistory.Stop || stop.node != n || stop.rsc == nil || stop.rsc.Maintenance || n.Maintenance ||
			!stop.rsc.Managed && !stop.rsc.Blocked {
			continue
		}
		stop.clear(optional)
		ab.order(ordering{firstAct: stop, first: stop.rsc, thenAct: a, flags: ordered | unrunnableFirstBlocks})
	}
	return a
}

// orderVsFencing orders resource actions relative to the fencing of a node.
func (ab *actionBuilder) orderVsFencing(fence *action) {
	for _, top := range ab.Resources {
		top.eachLeaf(func(r *resource) {
			if !r.Managed {
				return
			}
			// A remote node's connection cannot run in a guest. Waiting for the guest would create an ordering cycle,
			// because the guest counts as fenced only after its container was probed on all nodes, including that
			// remote node.
			if ab.nativeRules() && fence.node.Kind == model.GuestNode && r.IsRemoteConnection && r.ContainedBy == nil {
				return
			}
			if fence.node.Releases(r.ConfiguredID()) {
				ab.orderVsRelease(r, ab.releaseAction(fence.node))
				return
			}
			requires := r.RequiresOf(fence.node.Node)
			for _, a := range slices.Backward(r.actions) {
				needs := a.needs
				if requires < r.Requires {
					needs = min(needs, requires)
				}
				switch {
				case needs >= model.RequiresFencing:
					ab.link(fence, a, ordered)
				case needs == model.RequiresQuorum && a.task == ophistory.Start && r.Allowed[fence.node.Index].In && !r.probedOn(fence.node):
					// The resource's state on the fenced node is unknown, so it may be active there.
					ab.link(fence, a, ordered|unrunnableFirstBlocks)
				}
			}
			ab.stopsVsFencing(r, fence)
		})
	}
}

// probedOn reports whether the state of r on n is known. One probe covers all instances of an anonymous clone.
func (r *resource) probedOn(n *node) bool {
	return r.Known[n.Index] || r.Parent != nil && r.Parent.Kind == model.Clone && !r.Parent.Unique && r.Parent.Known[n.Index]
}

// stopsVsFencing turns the stops and demotes of r on the fenced node into pseudo-actions, because fencing implies them.
// fence is the node's fencing or its release.
func (ab *actionBuilder) stopsVsFencing(r *resource, fence *action) {
	n := fence.node
	implied := r.RequiresOf(n.Node) >= model.RequiresFencing || n.Kind == model.GuestNode
	stops := r.findAll(r.key(ophistory.Stop), n)
	var parentStop *action
	if len(stops) > 0 && implied {
		parentStop = r.top.find("", ophistory.Stop, nil)
	}
	for _, a := range stops {
		a.set(pseudo | runnable)
		if implied {
			if !r.InBundle() { // in a bundle, this would create a cycle; ordering the parent's stop is enough
				ab.link(fence, a, guestAllowed)
			}
			ab.link(fence, parentStop, guestAllowed)
		}
		if r.Notify {
			ab.notifyAfterFencing(r, a, fence)
		}
	}
	for _, a := range r.findAll(r.key(ophistory.Demote), n) {
		if !n.Online || n.Unclean || r.Failed {
			a.set(pseudo | runnable)
			if implied && !r.InBundle() {
				ab.link(fence, a, guestAllowed|ordered)
			}
		}
	}
}

// fenceGuest creates a fencing pseudo-action for a guest node. The guest is actually fenced by stopping or restarting
// its launcher.
func (ab *actionBuilder) fenceGuest(n *node) {
	launcher := n.Connection.ContainedBy
	op := "off"
	var stop *action
	if launcher != nil {
		stop = launcher.find("", ophistory.Stop, nil)
		if launcher.find("", ophistory.Start, nil) != nil {
			op = "reboot"
		}
	}
	a := ab.fenceAction(n, op, false, "guest is unclean", false)
	a.set(pseudo | runnable)
	switch {
	case stop != nil && stop.is(pseudo):
		ab.link(ab.fenceAction(stop.node, "", false, "", false), a, unrunnableFirstBlocks|firstImpliesThen)
	case stop != nil:
		ab.link(stop, a, unrunnableFirstBlocks|firstImpliesThen)
	default:
		// The launcher appears to be stopped, but perhaps only because its history was cleaned up. Wait for the
		// connection's stop, which is ordered after the launcher's probe.
		if s := n.Connection.find("", ophistory.Stop, nil); s != nil {
			ab.link(s, a, ordered)
		}
	}
	ab.orderVsFencing(a)
}
