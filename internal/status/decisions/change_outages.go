package decisions

import (
	"maps"
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/internal/history/downtime"
)

// expectedOutages returns the resources that the decisions interrupt, by the kind of earlier outage that is comparable.
// before is the stable state without the change, and f the forecast with it. It omits a resource if no kind is comparable: the
// resource is already down or has failed, or it waits for the recovery of another node.
func expectedOutages(decisions []sched.Decision, before *model.Cluster, f *Forecast) downtime.Expected {
	lost := func(n *model.Node) bool {
		next := f.End.Node(n.Name)
		return n.Online && next != nil && !next.Online
	}
	fences := slices.ContainsFunc(decisions, func(d sched.Decision) bool { return d.Fences() })
	planned := !fences && !slices.ContainsFunc(before.Nodes, lost)
	wasServing, onLostNode, demoted := serving(before), map[string]bool{}, demotedClones(decisions)
	for _, r := range before.All {
		// A clone stays available unless it loses its promoted instance.
		if r.Kind == model.Primitive && (r.Number < 0 || r.Role == model.RolePromoted) && slices.ContainsFunc(r.RunningOn, lost) {
			onLostNode[r.ConfiguredID()] = true
		}
	}
	released := slices.Concat(slices.Collect(maps.Values(f.Released))...)
	out := downtime.Expected{}
	for _, d := range decisions {
		switch id := baseID(d.Resource); {
		case d.IsAboutNode() || d.Blocked || !wasServing[id] || d.Change == "Stop":
		case onLostNode[id] && slices.Contains(released, id):
			out.Add(id, downtime.ReleasedNodeLoss)
		case onLostNode[id] && fences:
			out.Add(id, downtime.FencedNodeLoss)
		case onLostNode[id]:
			out.Add(id, downtime.UnfencedNodeLoss)
		case planned && d.Change != "Recover" && interrupts(d, demoted):
			out.Add(id, downtime.PlannedMove)
		}
	}
	return out
}

// demotedClones returns the IDs of the primitives of which the decisions demote an instance.
func demotedClones(decisions []sched.Decision) map[string]bool {
	ids := map[string]bool{}
	for _, d := range decisions {
		if d.Role == model.RolePromoted && d.NextRole != model.RolePromoted {
			ids[baseID(d.Resource)] = true
		}
	}
	return ids
}

// interrupts reports whether decision d makes a resource temporarily unavailable. A promotion counts as an interruption
// if it replaces another promoted instance of the same clone.
func interrupts(d sched.Decision, demoted map[string]bool) bool {
	if d.Change == "Promote" {
		return demoted[baseID(d.Resource)]
	}
	return slices.Contains([]string{"Move", "Recover", "Restart", "Re-promote"}, d.Change)
}
