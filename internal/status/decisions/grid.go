package decisions

import (
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
)

// CellState is the state of a resource on a node in the status grid.
type CellState string

// States of a resource on a node.
const (
	Runs      CellState = "started"
	Promoted  CellState = "promoted"
	Starting  CellState = "starting"
	Stopping  CellState = "stopping"
	Failed    CellState = "failed"      // failed on the node, or cannot run there because of a failure
	Lost      CellState = "lost"        // was active when the node was lost, and may still be running
	CanRun    CellState = "allowed"     // not active on the node, but allowed to run there
	CannotRun CellState = "not-allowed" // not allowed to run on the node
	Follows   CellState = "follows"     // not allowed now, but it would follow its partners, which can run on the node
)

// Cell describes one resource on one node.
type Cell struct {
	State CellState
	Why   string // explanation of the state, or ""
}

// grid returns the state of each top-level resource and group member on each node, keyed by resource ID and node name.
// There is no cell for a node that can never host the resource.
func (e *explainer) grid() map[string]map[string]Cell {
	rows := map[string]map[string]Cell{}
	for _, top := range e.c.Resources {
		id := top.ConfiguredID()
		if rows[id] != nil {
			continue // another instance of an orphaned resource
		}
		groupRow := e.row(e.primitives(id), nil)
		rows[id] = groupRow
		group := top
		if top.Kind == model.Clone && len(top.Children) > 0 {
			group = top.Children[0]
		}
		if group.Kind != model.Group {
			continue
		}
		for _, member := range group.Children {
			rows[member.ConfiguredID()] = e.row(e.primitives(member.ConfiguredID()), groupRow)
		}
		for _, member := range group.Children {
			inheritFailures(groupRow, member.ConfiguredID(), rows[member.ConfiguredID()])
		}
	}
	return rows
}

// inheritFailures marks a group as failed on each node on which one of its members has failed. This includes members
// that are no longer active, so that a group always shows the worst state of its members.
func inheritFailures(groupRow map[string]Cell, member string, memberRow map[string]Cell) {
	for node, cell := range memberRow {
		if cell.State == Failed && groupRow[node].State != Failed && groupRow[node].State != Lost {
			groupRow[node] = Cell{Failed, member + ": " + cell.Why}
		}
	}
}

// row returns the cells of one resource, given as the list of its primitives. For a group member, groupRow is the row
// of the group. The member inherits the group's state on nodes where the group is not active.
func (e *explainer) row(list []*model.Resource, groupRow map[string]Cell) map[string]Cell {
	row := map[string]Cell{}
	if len(list) == 0 {
		return row
	}
	// For the nodes where the resource is not active, examine the first stopped clone instance or the first group
	// member.
	next := list[max(0, slices.IndexFunc(list, func(r *model.Resource) bool { return len(r.RunningOn) == 0 }))]
	if next.Number < 0 {
		next = list[0]
	}
	var clusterWide *Cause
	if !slices.ContainsFunc(list, func(r *model.Resource) bool { return len(r.RunningOn) > 0 }) {
		e.explained = map[string]bool{}
		if causes := e.clusterWideCauses(next); len(causes) > 0 {
			clusterWide = &causes[0]
		}
	}
	for _, n := range e.c.Nodes {
		switch cell, found := e.activeCell(list, n); {
		case found:
			row[n.Name] = cell
		case incompatibleNode(next, n):
		default:
			row[n.Name] = e.inactiveCell(next, n, clusterWide, groupRow)
		}
	}
	return row
}

// activeCell returns the cell for the primitives in list that are active or starting on n. found is false if there are
// none.
func (e *explainer) activeCell(list []*model.Resource, n *model.Node) (cell Cell, found bool) {
	var missing []string
	for _, r := range list {
		here, is := slices.Contains(r.RunningOn, n), Runs
		switch {
		case !here && (r.PendingNode != n || r.PendingTask != "start"):
			if !r.Removed && r.Number < 0 && r.Parent != nil && r.Parent.Kind == model.Group {
				missing = append(missing, r.ID)
			}
			continue
		case here && !reachable(n) && n.Kind == model.Member:
			is = Lost
		case r.PendingNode == n && r.PendingTask == "start":
			is = Starting
		case r.PendingNode == n && r.PendingTask == "stop":
			is = Stopping
		case (r.Failed && !r.FailureIgnored || r.Blocked) && !e.failedElsewhere(r, n):
			is = Failed
		case r.Role == model.RolePromoted:
			is = Promoted
		}
		if found && slices.Index(statePriority, is) >= slices.Index(statePriority, cell.State) {
			continue
		}
		found, cell = true, Cell{State: is}
		if is == Failed {
			cell.Why = e.failureReason(r, n)
		} else if is == Lost {
			cell.Why = e.unknownStateCause(n).Text
		}
	}
	if found && cell.Why == "" && missing != nil {
		cell.Why = strings.Join(missing, ", ") + " not active there"
	}
	return cell, found
}

// failedElsewhere reports whether r is active on several nodes and has failed only on nodes other than n.
func (e *explainer) failedElsewhere(r *model.Resource, n *model.Node) bool {
	return len(r.RunningOn) > 1 && e.lastFailure(r, n) == nil && e.lastFailure(r, nil) != nil
}

// statePriority orders the states by importance. If several primitives of a resource are on one node, the cell shows
// the state that comes first.
var statePriority = []CellState{Failed, Lost, Stopping, Starting, Promoted, Runs}

func (e *explainer) failureReason(r *model.Resource, n *model.Node) string {
	if f := e.lastFailure(r, n); f != nil {
		return e.describeFailure(f)
	}
	if cause := e.notManaged(r); cause != nil {
		return cause.Text
	}
	return "it failed there"
}

// inactiveCell returns the cell for a node on which r is not active. clusterWide is the cause, if any, that keeps r
// stopped on all nodes.
func (e *explainer) inactiveCell(r *model.Resource, n *model.Node, clusterWide *Cause, groupRow map[string]Cell) Cell {
	if cause := e.fatalCause(r, n); cause != nil {
		if e.lastFailure(r, n) != nil {
			return Cell{Failed, cause.Text}
		}
		return Cell{CannotRun, cause.Text}
	}
	if reachable(n) {
		if cause := e.failCountCause(r, n); cause != nil {
			return Cell{Failed, cause.Text}
		}
	}
	if group, known := groupRow[n.Name]; known && slices.Contains([]CellState{CanRun, CannotRun, Follows, Failed}, group.State) {
		if group.State != CanRun && group.State != Follows && e.memberBefore(r) != nil { // the group's cell describes its first member
			group = Cell{CannotRun, "group " + r.Parent.ConfiguredID() + ": " + group.Why}
		}
		return group
	}
	if clusterWide != nil {
		return Cell{CannotRun, clusterWide.Text}
	}
	switch cause := e.whyNotOn(r, n); {
	case cause == nil:
		return Cell{State: CanRun}
	case active(r) && e.couldTakeOver(r, n, map[*model.Resource]bool{}):
		return Cell{Follows, cause.Text}
	default:
		return Cell{CannotRun, cause.Text}
	}
}

// couldTakeOver reports whether the primitive r could run on n, once the resources that it must run with have moved there or have
// been promoted there. It adds the resources that it has examined to seen.
func (e *explainer) couldTakeOver(r *model.Resource, n *model.Node, seen map[*model.Resource]bool) bool {
	if seen[r] {
		return true
	}
	seen[r] = true
	if cause := e.whyNotOn(r, n); cause == nil {
		return true
	} else if cause.Kind != Colocation || e.unhealthy(r, n) != nil || e.insufficientCapacity(r, n) != nil || e.avoided(r, n) != nil {
		return false
	}
	isPromotable := func(instance *model.Resource) bool {
		isBan := func(p preference) bool { return p.score <= -model.Infinity }
		return slices.Contains(instance.RunningOn, n) && !instance.Failed &&
			!slices.ContainsFunc(e.preferencesAs(instance, n, model.RolePromoted), isBan)
	}
	follows := false
	for _, p := range e.partners(r) {
		there, _ := e.placementOf(p, n)
		switch primaries := e.primitives(p.Primary.ID); {
		case p.Score <= -model.Infinity && there:
			return false
		case p.Score < model.Infinity || there:
		case p.PrimaryRole == model.RolePromoted && slices.ContainsFunc(primaries, isPromotable),
			p.Primary.Top().Kind < model.Clone && len(primaries) > 0 && e.couldTakeOver(primaries[0], n, seen):
			follows = true
		default:
			return false
		}
	}
	return follows
}

// joinNames joins names as an English list, abbreviating a long list with "and N others".
func joinNames(names []string) string {
	const shown = 4
	if len(names) > shown+1 {
		names = append(names[:shown:shown], report.Count(len(names)-shown, "other"))
	}
	return report.JoinAnd(names)
}
