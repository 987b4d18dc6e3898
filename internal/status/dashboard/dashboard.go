// Package dashboard draws the conclusions that the web UI shows about the cluster status: the state of each node and
// cell, the resource counts, and whether fencing would work. The browser only renders them.
//
// The package does no I/O. It has no counterpart in the ClusterLabs stack.
package dashboard

import (
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/replication"
)

// Grid returns the state of each resource on each node.
func Grid(overview *decisions.Overview) map[string]map[string]api.Cell {
	promotable := map[string]bool{}
	walk(overview.Status.Top, func(r *status.Resource) {
		if r.Promotable {
			walk([]*status.Resource{r}, func(inner *status.Resource) { promotable[inner.Defined] = true })
		}
		if r.Kind == status.Bundle && slices.ContainsFunc(r.Replicas, isPromotable) {
			promotable[r.Defined] = true
		}
	})
	grid, leaderless := map[string]map[string]api.Cell{}, withoutPrimary(overview)
	for id, row := range overview.Grid {
		grid[id] = map[string]api.Cell{}
		for node, c := range row {
			cell := api.Cell{State: string(c.State), Why: c.Why}
			switch {
			case c.State == decisions.Follows:
				cell.State, cell.Detail = string(decisions.CannotRun), string(decisions.Follows)
			case isActive(c) && c.Why != "":
				cell.Detail = "partial"
			case c.State == decisions.Runs && promotable[id]:
				cell.Detail, cell.LacksPrimary = "unpromoted", leaderless[id]
			}
			grid[id][node] = cell
		}
	}
	for _, d := range overview.Status.Databases {
		for _, i := range d.Instances {
			if cell, found := grid[d.Clone][i.Node]; found && cell.Why == "" && i.Role != replication.RoleNone {
				cell.Why = "PostgreSQL: " + i.Description()
				grid[d.Clone][i.Node] = cell
			}
		}
	}
	return grid
}

// withoutPrimary returns the promotable clones that should have a promoted instance and have none, and the resources inside them.
func withoutPrimary(overview *decisions.Overview) map[string]bool {
	ids := map[string]bool{}
	for _, top := range overview.Status.Top {
		isFine := !top.Promotable
		walk([]*status.Resource{top}, func(r *status.Resource) {
			isFine = isFine || r.Role == "Promoted" || r.Disabled() || model.ParseRole(r.TargetRole) == model.RoleUnpromoted
		})
		if !isFine {
			walk([]*status.Resource{top}, func(r *status.Resource) { ids[r.Defined] = true })
		}
	}
	return ids
}

func isPromotable(r status.Replica) bool {
	return r.Inner != nil && (r.Inner.Role == "Promoted" || r.Inner.Role == "Unpromoted")
}

func isActive(c decisions.Cell) bool {
	return c.State == decisions.Runs || c.State == decisions.Promoted
}

// walk calls visit for each resource in list and for all resources inside them.
func walk(list []*status.Resource, visit func(*status.Resource)) {
	for _, r := range list {
		visit(r)
		walk(r.Children, visit)
	}
}

// Summarize returns the dashboard of a running cluster.
func Summarize(overview *decisions.Overview, fencing api.FencingReadiness) *api.Dashboard {
	d := &api.Dashboard{Maintenance: overview.Status.Summary.Options.Maintenance, Resources: countResources(overview),
		Nodes: map[string]api.NodeState{}, Fencing: fencing}
	for _, n := range overview.Status.Nodes {
		state := nodeState(n)
		d.Nodes[n.Name] = api.NodeState{State: state, Available: state == "online"}
	}
	return d
}

func nodeState(n *status.Node) string {
	switch {
	case n.Unclean:
		return "offline"
	case n.Pending:
		return "pending"
	case !n.Online:
		return "offline"
	case n.Maintenance:
		return "maintenance"
	case n.Standby || n.StandbyOnFail:
		return "standby"
	}
	return "online"
}

// countResources counts the rows of the grid. It skips groups and cloned groups, because each member has its own row.
func countResources(overview *decisions.Overview) (counts api.ResourceCounts) {
	groups, disabled, leaderless := map[string]bool{}, map[string]bool{}, withoutPrimary(overview)
	walk(overview.Status.Top, func(r *status.Resource) {
		disabled[r.Defined] = disabled[r.Defined] || r.Disabled()
		for outer := r; r.Kind == status.Group && outer != nil; outer = outer.Parent {
			groups[outer.Defined] = true
		}
	})
	for id, row := range overview.Grid {
		if groups[id] {
			continue
		}
		counts.Total++
		if disabled[id] {
			counts.Disabled++
		}
		for _, c := range row {
			if isActive(c) {
				if counts.Started++; leaderless[id] {
					counts.WithoutPrimary++
				}
				break
			}
		}
	}
	return counts
}
