package sched

import (
	"slices"
	"strings"

	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// This file has the rules for a node that was fenced repeatedly. See package cib/fencingstandby.

// fencingActionFor returns the action that fences n. A braked node is powered off. If that has just failed, the
// configured action is tried next, so that a device that can only reboot does not prevent the recovery.
func (ws *workspace) fencingActionFor(n *node) string {
	if !n.Brake.Engaged() || !ws.nativeRules() {
		return ws.Config.FencingAction
	}
	for _, r := range slices.Backward(fence.Records(ws.Document())) {
		if !strings.EqualFold(r.Target, n.Name) {
			continue
		}
		if r.State == fence.Failed && r.Action == fence.Off {
			return ws.Config.FencingAction
		}
		break
	}
	return fence.Off
}

// staysFenced reports whether n must not be unfenced, because it will run no resources until an administrator acts.
func (ws *workspace) staysFenced(n *node) bool {
	return ws.nativeRules() && n.Brake.Stage == fencingstandby.Held
}

// markStopsAfterFailedProbe adds the meta attribute ophistory.AfterFailedProbe to the actions of r that need it.
func (r *resource) markStopsAfterFailedProbe() {
	for _, a := range r.actions {
		if (a.task == ophistory.Stop || a.task == ophistory.Demote) && slices.Contains(r.FailedProbeOn, a.node.modelNode()) {
			a.meta.Set(ophistory.AfterFailedProbe, "true")
		}
	}
}

// The standby must not cause an outage. The scheduler compares trial runs with and without it, so the rule covers every
// reason for which a resource cannot run on the other nodes, whenever that reason arises.

// variant holds the assumptions under which the scheduler runs.
type variant struct {
	// released lists the nodes whose standby after repeated fencing is ignored.
	released []*model.Node
	// expectPromotable makes an instance promotable if it has yet to start. Agents set a promotion score only for a
	// running instance.
	expectPromotable bool
	// postponed lists the nodes that are not unfenced again; see unfencedUnderDependents.
	postponed []*model.Node
}

// service is something that must run at least once: a primitive, any instance of it, or its promoted role.
type service struct {
	name     string
	promoted bool
}

// neededNodes returns the nodes in standby after repeated fencing without which a service would not run. Pacemaker does
// not know that standby, so with PacemakerCompat it returns all of them.
func neededNodes(c *model.Cluster, opts Options) []*model.Node {
	var needed []*model.Node
	for _, n := range c.Nodes {
		if n.StandbyByBrake && n.Online && (n.Brake.Stage == fencingstandby.Standby || opts.PacemakerCompat) {
			needed = append(needed, n)
		}
	}
	if len(needed) == 0 || opts.PacemakerCompat {
		return needed
	}
	possible := servicesWith(c, opts, needed)
	suffices := func(released []*model.Node) bool {
		running := servicesWith(c, opts, released)
		for s := range possible {
			if !running[s] {
				return false
			}
		}
		return true
	}
	if suffices(nil) {
		return nil
	}
	for i := len(needed) - 1; i >= 0 && len(needed) > 1; i-- {
		if fewer := slices.Delete(slices.Clone(needed), i, i+1); suffices(fewer) {
			needed = fewer
		}
	}
	return needed
}

// servicesWith returns the services that would run if the given nodes were released. Fence devices are omitted, because
// they can be used while they are stopped.
func servicesWith(c *model.Cluster, opts Options, released []*model.Node) map[service]bool {
	ws := newVariantWorkspace(c, Options{Now: opts.Now, Sanitized: opts.Sanitized}, variant{released: released, expectPromotable: true})
	orderActions(buildActions(placeResources(buildConstraints(ws))))
	services := map[service]bool{}
	for _, r := range ws.All {
		if r.Kind != model.Primitive || r.IsFenceDevice || r.assignedTo == nil || r.NextRole <= model.RoleStopped {
			continue
		}
		if start := r.find(r.key(ophistory.Start), "", r.assignedTo); start != nil && !start.is(runnable) {
			continue
		}
		name := model.BaseName(r.ID)
		if r.Parent != nil && r.Parent.Kind == model.Bundle { // the resources of each replica have their own IDs
			name = r.Parent.ID + " " + r.Type
		}
		services[service{name, false}] = true
		if r.NextRole == model.RolePromoted {
			services[service{name, true}] = true
		}
	}
	return services
}

func newVariantWorkspace(c *model.Cluster, opts Options, v variant) *workspace {
	ws := newWorkspace(c, opts)
	ws.expectPromotable = v.expectPromotable
	for _, n := range v.released {
		ws.node(n).Standby = false
	}
	for _, n := range v.postponed {
		ws.node(n).isPostponed = true
	}
	return ws
}

// hasYetToStart reports whether a part of the instance k is not running on n, or has to be recovered.
func hasYetToStart(k *resource, n *node) (found bool) {
	k.eachLeaf(func(r *resource) {
		found = found || r.StartPending || r.Failed || !slices.Contains(r.RunningOn, n)
	})
	return found
}
