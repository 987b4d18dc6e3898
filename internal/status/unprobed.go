package status

import (
	"fmt"
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/status/finding"
)

// unprobed returns the IDs of the primitives that are shown as stopped, although they may run on a node that has yet to probe them.
// Resources rarely run while the cluster is stopped, except in maintenance mode.
func unprobed(c *model.Cluster) []string {
	ids := unprobedOnRemoteNodes(c)
	if !c.Config.Maintenance {
		return ids
	}
	for _, r := range c.All {
		if r.Kind != model.Primitive || r.IsFenceDevice || r.Removed || len(r.RunningOn) > 0 || r.InBundle() || slices.Contains(ids, r.ConfiguredID()) {
			continue
		}
		limitsProbes := func(l *model.Location) bool {
			return (l.Discovery == model.DiscoverNever || l.Discovery == model.DiscoverExclusive) && r.Within(l.Resource)
		}
		// If only some nodes probe the resource, it counts as probed once any of them has.
		if slices.ContainsFunc(c.Nodes, func(n *model.Node) bool { return awaitsProbe(r, n) }) &&
			!(slices.ContainsFunc(c.Locations(), limitsProbes) && slices.ContainsFunc(c.Nodes, func(n *model.Node) bool { return isProbed(r, n) })) {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}

// unprobedOnRemoteNodes returns the primitives that were active on a connected remote or guest node when their history was erased.
func unprobedOnRemoteNodes(c *model.Cluster) (ids []string) {
	for _, n := range c.Nodes {
		if n.Kind == model.Member || !n.Online {
			continue
		}
		for _, history := range cib.Histories(n.State) {
			if remotenode.MarkedRole(history) == "" {
				continue
			}
			if r := c.Find(cib.ID(history)); r != nil && !isProbed(r, n) && !slices.Contains(ids, r.ConfiguredID()) {
				ids = append(ids, r.ConfiguredID())
			}
		}
	}
	return ids
}

func awaitsProbe(r *model.Resource, n *model.Node) bool {
	return n.Kind == model.Member && (n.Online || n.Pending || n.Unseen) && !isProbed(r, n)
}

// isProbed reports whether the state of a primitive on n is known. For an anonymous clone, the result of any instance suffices.
func isProbed(r *model.Resource, n *model.Node) bool {
	for !r.Unique && r.Parent != nil && r.Kind != model.Clone {
		r = r.Parent
	}
	return r.Known[n.Index]
}

// ProbeWarnings warns that resources which are shown as stopped may be running.
func (v *View) ProbeWarnings() []finding.Finding {
	if len(v.Unprobed) == 0 {
		return nil
	}
	const shown = 5
	names := report.Quote(v.Unprobed[:min(len(v.Unprobed), shown)])
	if more := len(v.Unprobed) - shown; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return []finding.Finding{finding.Notice.Notef("Not all nodes have probed these resources yet").
		Continued(", so they may be running although they are shown as stopped: %s", names)}
}
