package sched

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// This file schedules unfencing. Some fence devices must grant a node access before resources that depend on them can
// run there (Pacemaker Explained, "Unfencing").

// needsUnfencing reports whether r may run only on unfenced nodes.
func (ws *workspace) needsUnfencing(r *resource) bool {
	return ws.Unfencing && r.Requires == model.RequiresUnfencing && !r.IsFenceDevice
}

// orderVsUnfence orders the unfencing of n before the action a, if r requires unfencing. This also applies to fence
// devices, because even their probes may fail before unfencing.
func (ab *actionBuilder) orderVsUnfence(r *resource, n *node, a *action, flags orderFlags) {
	if n == nil || !ab.needsUnfencing(r) && !(ab.Unfencing && r.IsFenceDevice) {
		return
	}
	switch on := ab.fenceAction(n, "on", true, "", false); {
	case n.keptAccess():
		ab.link(on, a, ordered)
	case n.unfencingDue() != "" && a.task == ophistory.Monitor: // the probe may find a resource that must stop first
		ab.link(a, on, ordered)
	default:
		ab.link(on, a, flags)
	}
	if !n.unfenced() {
		ab.unfenceNode(n, "required by "+r.ID+" "+a.task)
	}
}

// unfenceNode schedules unfencing of n if n is online, clean and not shutting down.
func (as *actionSet) unfenceNode(n *node, reason string) {
	if as.Unfencing && n.Online && !n.Unclean && !n.ShuttingDown && !as.staysFenced(n) {
		as.fenceAction(n, "on", false, reason, false)
	}
}

// repeatUnfencing schedules unfencing of n because the device r has changed. If n is nil or cannot be unfenced, it does
// so for all nodes in the device's node table. It skips nodes that are already unfenced with the new parameters.
func (cb *constraintBuilder) repeatUnfencing(r *resource, n *node, reason string) {
	if !cb.Unfencing || !r.IsFenceDevice {
		return
	}
	unfence := func(n *node) {
		if !cb.UnfencedWith(r.Resource, n.modelNode()) {
			cb.unfenceNode(n, reason)
		}
	}
	if n != nil && n.Online && !n.Unclean && !n.ShuttingDown {
		unfence(n)
		return
	}
	for _, m := range cb.Nodes {
		if r.Allowed[m.Index].In {
			unfence(m)
		}
	}
}

// orderRestartVsUnfence orders the stop of r before the unfencing of a node, and the start of r after it.
func (cb *constraintBuilder) orderRestartVsUnfence(r *resource) {
	if !cb.needsUnfencing(r) {
		return
	}
	for _, n := range cb.Nodes {
		if !r.Allowed[n.Index].In {
			continue
		}
		on := cb.fenceAction(n, "on", true, "", false)
		flags := ordered
		if !n.keptAccess() { // on a node that has kept its access, a stop may wait for probes, which wait for the unfencing
			flags = firstImpliesSameNodeThen
			cb.order(ordering{first: r, firstKey: r.key(ophistory.Stop), thenAct: on, flags: ordered | ifOnSameNode})
		}
		cb.order(ordering{firstAct: on, then: r, thenKey: r.key(ophistory.Start), flags: flags | ifOnSameNode})
	}
}

// avoidWithheldNodes keeps a top-level resource that depends on unfencing from moving to a node that may have no access
// to the storage and will not get it. The resource can stay where it is active.
func (cb *constraintBuilder) avoidWithheldNodes(top *resource) {
	if !cb.Unfencing {
		return
	}
	for _, n := range cb.Nodes {
		if (n.isPostponed || n.UnfencingWithheld() && !n.unfenced()) && !slices.Contains(top.activeNodes, n) {
			top.eachLeaf(func(r *resource) {
				if r.IsFenceDevice || cb.needsUnfencing(r) {
					cb.banFrom(r, n)
				}
			})
		}
	}
}

// unfencingDue returns the ophistory.UnfencingDueAttribute of n, or "" if its access has yet to be checked.
func (n *node) unfencingDue() string {
	if !n.unfenced() {
		return ""
	}
	return n.Attributes.Get(ophistory.UnfencingDueAttribute)
}

// activeDependents returns the resources that require unfencing and are active on n.
func (ws *workspace) activeDependents(n *node) (active []*resource) {
	for _, top := range ws.Resources {
		top.eachLeaf(func(r *resource) {
			if ws.needsUnfencing(r) && slices.Contains(r.RunningOn, n) {
				active = append(active, r)
			}
		})
	}
	return active
}

// unfencedUnderDependents returns the nodes that the graph unfences again although a dependent resource does not stop first. The
// scheduler must run again without those unfencings, because each also restarts the other dependents. As in Pacemaker, an unmanaged
// resource does not delay an unfencing that an administrator's change has just caused.
func (d decided) unfencedUnderDependents() (nodes []*model.Node) {
	for _, n := range d.Nodes {
		if !d.Unfencing || !d.nativeRules() || !n.unfenced() || n.isPostponed {
			continue
		}
		on := d.globalActions["stonith-"+n.Name+"-on"]
		if on != nil && belongsInGraph(on) && slices.ContainsFunc(d.activeDependents(n), func(r *resource) bool {
			stop := r.find("", ophistory.Stop, n)
			return (r.Managed || n.unfencingDue() != "") && (stop == nil || !belongsInGraph(stop))
		}) {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}

// keptAccess reports whether n has only lost the record of its unfencing. Its unfencing then only checks its access, and restarts
// nothing. A node that was cut off stops its resources and joins again before it is unfenced.
func (n *node) keptAccess() bool {
	return !n.unfenced() && n.Attributes.Get(ophistory.KeptResourcesAttribute) != ""
}

func (n *node) unfenced() bool {
	v := n.Attributes.Get(ophistory.UnfencedAttribute)
	return v != "" && v != "0"
}

// deviceDigests adds the digests of all unfencing devices to the fencing action a. It reports whether any digest
// differs from the one with which the node was last unfenced.
func (ws *workspace) deviceDigests(a *action) bool {
	if !ws.Unfencing {
		return false
	}
	var all, secure strings.Builder
	changed := false
	var devices []*resource
	for _, r := range ws.Resources {
		r.eachLeaf(func(r *resource) {
			if r.Unfences() {
				devices = append(devices, r)
			}
		})
	}
	for _, d := range slices.Backward(devices) {
		allDigest, secureDigest := ws.UnfencingDigests(d.Resource, a.node.modelNode())
		changed = changed || deviceChanged(a.node, allDigest, secureDigest)
		all.WriteString(allDigest + ",")
		secure.WriteString(secureDigest + ",")
	}
	a.meta.Set("digests-all", all.String())
	a.meta.Set("digests-secure", secure.String())
	return changed
}

// deviceChanged reports whether both digests of a device differ from those recorded in the node's attributes. It
// returns false if the node has no recorded digests.
func deviceChanged(n *node, allDigest, secureDigest string) bool {
	known, ok := n.Attributes.Lookup(model.AllDigestsAttribute)
	return ok && !strings.Contains(known, allDigest) && !strings.Contains(n.Attributes.Get(model.SecureDigestsAttribute), secureDigest)
}
