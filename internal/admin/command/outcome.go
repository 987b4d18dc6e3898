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

// notRunning returns an error report for resources that should be running but are not.
func (s *snapshot) notRunning(ids []string, detail string) report.Report {
	return report.NewError("RESOURCE_DOES_NOT_RUN", resourcesAre(ids)+" not running"+detail+s.why(ids...)).
		With(report.Payload{"resource_id": ids[0]})
}

// missingMembers returns the configured primitives in a resource that have no running instance. It omits disabled
// members, and the group members that follow them.
func (s *snapshot) missingMembers(id string) (missing []string) {
	running := s.running(id).names()
	for _, r := range s.primitives(id) {
		name := r.ConfiguredID()
		if !slices.Contains(running, name) && !slices.Contains(missing, name) && cib.FindResource(s.doc, name) != nil &&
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

// brokenSince returns reports for the primitives that have failed since an earlier snapshot and are not running now. It
// checks the primitives in ids and all primitives that were running in the earlier snapshot.
func (s *snapshot) brokenSince(earlier *snapshot, ids []string) report.List {
	wasRunning, running, named := earlier.running("").names(), s.running("").names(), resource.WithMembers(s.doc, ids)
	broken := slices.DeleteFunc(s.failedSince(earlier), func(id string) bool {
		return slices.Contains(running, id) || !slices.Contains(wasRunning, id) && !slices.Contains(named, id)
	})
	if len(broken) == 0 {
		return nil
	}
	slices.Sort(broken)
	broken = slices.Compact(broken)
	text := resourceList(broken) + " failed and did not recover. The configuration change remains in force." + s.why(broken...)
	return report.List{report.NewError("RESOURCE_DOES_NOT_RUN", text).With(report.Payload{"resource_id": broken[0]})}
}

// stillOn returns reports for the resources that are still active on the given nodes.
func (s *snapshot) stillOn(nodes []string) (reports report.List) {
	for _, node := range nodes {
		if ids := s.active("").on(node).names(); len(ids) > 0 {
			text := fmt.Sprintf("%s still active on node '%s'%s", resourcesAre(ids), node, s.why(ids...))
			reports = append(reports, report.NewError("RESOURCES_STILL_ON_NODE", text).With(report.Payload{"node_list": []string{node}}))
		}
	}
	return reports
}

// satisfies reports whether a resource's placement satisfies a move constraint or a ban. before holds the instances
// that were running without the constraint. If mustRun is true, all of their primitives must still be running.
func (s *snapshot) satisfies(c resource.MoveConstraint, before instances, mustRun bool) bool {
	active, running := s.active(c.Resource), s.running(c.Resource)
	if c.Promoted {
		before, active, running = before.promoted(), active.promoted(), running.promoted()
	}
	switch {
	case c.Ban && len(active.on(c.Node)) > 0, !c.Ban && len(before) > 0 && len(running.on(c.Node)) == 0:
		return false
	case !mustRun:
		return true
	}
	names := running.names()
	return (len(before) == 0 || len(running) > 0) && !slices.ContainsFunc(before, func(i instance) bool {
		return !slices.Contains(names, i.primitive) && cib.FindResource(s.doc, i.primitive) != nil
	})
}
