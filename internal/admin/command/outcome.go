package command

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// This file checks whether the cluster reached the state that an edit requested.

// NotRunning returns an error report for resources that should be running but are not.
func (s *Snapshot) NotRunning(ids []string, detail string) report.Report {
	return report.NewError("RESOURCE_DOES_NOT_RUN", ResourcesAre(ids)+" not running"+detail+s.Why(ids...)).
		With(report.Payload{"resource_id": ids[0]})
}

// missingMembers returns the configured primitives in a resource that have no running instance. It omits disabled
// members, and the group members that follow them.
func (s *Snapshot) missingMembers(id string) (missing []string) {
	running := s.Running(id).Names()
	for _, r := range s.Primitives(id) {
		name := r.ConfiguredID()
		if !slices.Contains(running, name) && !slices.Contains(missing, name) && cib.FindResource(s.Doc, name) != nil &&
			(name == id || !isKeptStopped(r)) {
			missing = append(missing, name)
		}
	}
	return missing
}

func isKeptStopped(r *model.Resource) bool {
	candidates := []*model.Resource{r}
	if group := r.Parent; group != nil && group.Kind == model.Group {
		candidates = group.Children[:slices.Index(group.Children, r)+1]
	}
	return slices.ContainsFunc(candidates, func(m *model.Resource) bool { return m.TargetRole == model.RoleStopped })
}

// BrokenSince returns reports for the primitives that have failed since an earlier snapshot and are not running now. It
// checks the primitives in ids and all primitives that were running in the earlier snapshot.
func (s *Snapshot) BrokenSince(earlier *Snapshot, ids []string) report.List {
	wasRunning, running, named := earlier.Running("").Names(), s.Running("").Names(), resource.WithMembers(s.Doc, ids)
	broken := slices.DeleteFunc(s.FailedSince(earlier), func(id string) bool {
		return slices.Contains(running, id) || !slices.Contains(wasRunning, id) && !slices.Contains(named, id)
	})
	if len(broken) == 0 {
		return nil
	}
	slices.Sort(broken)
	broken = slices.Compact(broken)
	text := ResourceList(broken) + " failed and did not recover. The configuration change remains in force." + s.Why(broken...)
	return report.List{report.NewError("RESOURCE_DOES_NOT_RUN", text).With(report.Payload{"resource_id": broken[0]})}
}

// StillOn returns reports for the resources that are still active on the given nodes.
func (s *Snapshot) StillOn(nodes []string) (reports report.List) {
	for _, node := range nodes {
		if ids := s.Active("").On(node).Names(); len(ids) > 0 {
			text := fmt.Sprintf("%s still active on node '%s'%s", ResourcesAre(ids), node, s.Why(ids...))
			reports = append(reports, report.NewError("RESOURCES_STILL_ON_NODE", text).With(report.Payload{"node_list": []string{node}}))
		}
	}
	return reports
}

// Satisfies reports whether a resource's placement satisfies a move constraint or a ban. before holds the instances
// that were running without the constraint. If mustRun is true, all of their primitives must still be running.
func (s *Snapshot) Satisfies(c resource.MoveConstraint, before Instances, mustRun bool) bool {
	active, running := s.Active(c.Resource), s.Running(c.Resource)
	if c.Promoted {
		before, active, running = before.Promoted(), active.Promoted(), running.Promoted()
	}
	switch {
	case c.Ban && len(active.On(c.Node)) > 0, !c.Ban && len(before) > 0 && len(running.On(c.Node)) == 0:
		return false
	case !mustRun:
		return true
	}
	names := running.Names()
	return (len(before) == 0 || len(running) > 0) && !slices.ContainsFunc(before, func(i Instance) bool {
		return !slices.Contains(names, i.Primitive) && cib.FindResource(s.Doc, i.Primitive) != nil
	})
}
