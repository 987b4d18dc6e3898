package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib/override"
	"gpcs/internal/status/finding"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/value"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/remedy"
)

// checkOverrides finds the settings that administrators apply temporarily and tend to forget.
func checkOverrides(in Cluster, c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	overrides := override.Records(in.CIB)
	expires := func(id string) bool {
		return slices.ContainsFunc(overrides, func(r override.Record) bool { return r.HoldsConstraint(id) })
	}
	for _, e := range c.Section("constraints") {
		constraint := cib.ReadConstraint(e)
		id, resource := constraint.ID, constraint.Resource
		if (strings.HasPrefix(id, "cli-ban-") || strings.HasPrefix(id, "cli-prefer-")) && !constraint.DependsOnDate() && !expires(id) {
			found = append(found, finding.BanForgotten.Warningf("A move or ban still restricts where %s runs", resource).ForResource(resource).
				About(id).WithEvidence("constraint %s does not expire", id).
				WithRemedy(decisions.RemoveConstraint(resource, id).Or(remedy.RunOrPreview(remedy.DeleteConstraint{ID: id}))))
		}
	}
	found = append(found, checkNodeModes(in, c)...)
	if c.Config.Maintenance {
		found = append(found, finding.Maintenance.Warningf("The cluster does not recover any resource").WithEvidence("maintenance-mode is true").
			WithRemedy(remedy.RunOrPreview(remedy.SetProperty{Name: "maintenance-mode", Value: "false"})))
	}
	for _, r := range primitives(c) {
		if r.InBundle() && r.Top().Kind == model.Bundle {
			r = r.Top() // commands do not accept the implicit resources of a bundle
		}
		id := r.ConfiguredID()
		f := finding.Maintenance.Warningf("The cluster does not recover %s", id).ForResource(id)
		switch {
		case r.ContainedBy != nil || slices.ContainsFunc(found, func(other finding.Finding) bool { return overlaps(f, other) }):
		case value.True(r.Meta.Get("maintenance")):
			found = append(found, f.WithEvidence("maintenance is true").WithRemedy(resetMeta(c, r, "maintenance", "false")))
		case !value.BoolOr(r.Meta.Get("is-managed"), true):
			found = append(found, f.WithEvidence("is-managed is false").WithRemedy(resetMeta(c, r, "is-managed", "true")))
		}
	}
	return found
}

func checkNodeModes(in Cluster, c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	job := rebootjob.Read(in.CIB)
	for _, n := range c.Nodes {
		// The job ends its own standby, also if it is halted and then resumed or aborted.
		byReboot := job.Unfinished() && slices.ContainsFunc(job.Nodes, func(step rebootjob.Node) bool { return step.Name == n.Name && step.OwnStandby })
		if value.True(n.Attributes.Get("standby")) && !byReboot { // the model sets Standby only for a node that has a status
			found = append(found, finding.NodeStandby.Warningf("%s cannot run resources", n.Name).OnNodes(n.Name).
				WithEvidence("the node is in standby").WithRemedy(remedy.RunOrPreview(remedy.EndNodeMode{Node: n.Name, Mode: "standby"})))
		}
		if n.Brake.Engaged() {
			found = append(found, finding.NodeStandby.Warningf("%s %s", n.Name, n.Brake.State(n.Online)).OnNodes(n.Name).
				WithEvidence("%s", status.BrakeEffect(n)).
				WithRemedy(remedy.After("fix the cause of the fencing, then run", status.BrakeRelease(n)...).
					Or(remedy.Advise("fix the cause of the fencing, then take the node out of standby"))))
		}
		if value.True(n.Attributes.Get("maintenance")) {
			found = append(found, finding.Maintenance.Warningf("The cluster does not recover the resources on %s", n.Name).OnNodes(n.Name).
				WithEvidence("the node is in maintenance mode").WithRemedy(remedy.RunOrPreview(remedy.EndNodeMode{Node: n.Name, Mode: "maintenance"})))
		}
	}
	return found
}

// resetMeta returns the remedy that cancels a meta attribute where it is set: on r, on an ancestor or in the resource
// defaults. normal is the value that has no effect.
func resetMeta(c *model.Cluster, r *model.Resource, name, normal string) remedy.Remedy {
	owner := r
	for owner != nil && c.OwnMeta(owner).Get(name) == "" {
		owner = owner.Parent
	}
	if owner == nil {
		return remedy.RunOrPreview(remedy.SetDefault{Name: name})
	}
	id := owner.ConfiguredID()
	steps := []remedy.Step{remedy.Meta(id, owner.IsFenceDevice, name, ""), remedy.Meta(id, owner.IsFenceDevice, name, normal)}
	if name == "is-managed" && !owner.IsFenceDevice {
		steps[0] = remedy.Manage{Resource: id}
	}
	return remedy.RunOrPreview(steps...)
}
