package fix

import (
	"errors"
	"slices"
	"time"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/remedy"
)

// ApplyStep implements remedy.Applier. A step that changes only the status is simulated.
func ApplyStep(doc *cib.Document, step remedy.Step, now time.Time) error {
	reports := stepReports(doc, step, now)
	if i := slices.IndexFunc(reports, func(r report.Report) bool { return r.Severity == report.Error }); i >= 0 {
		return errors.New(reports[i].Text)
	}
	return nil
}

func stepReports(doc *cib.Document, step remedy.Step, now time.Time) report.List {
	unknownAgents := func(name metadata.Name) metadata.Agent { return metadata.Agent{Name: name, Void: true} }
	switch s := step.(type) {
	case remedy.DeleteConstraint:
		return constraint.DeleteConstraints(doc, []string{s.ID})
	case remedy.ClearMove:
		return resource.ClearMoveConstraints(doc, resource.MoveConstraint{Resource: s.Resource}, false, now)
	case remedy.Colocate:
		return constraint.AddColocation(doc, constraint.NewColocation{Resource: s.Resource, With: s.With, WithRole: s.WithRole, Score: "INFINITY"}, false)
	case remedy.Order:
		return constraint.AddOrder(doc, s.First, s.Then, edit.Pairs{{Name: "first-action", Value: "start"}, {Name: "then-action", Value: "start"}}, false)
	case remedy.SetProperty:
		return property.Set(doc, edit.Pairs{{Name: s.Name, Value: s.Value}}, property.Options{Quiet: true})
	case remedy.SetDefault:
		return defaults.Update(doc, defaults.Resources, edit.Pairs{{Name: s.Name, Value: s.Value}})
	case remedy.SetMeta:
		return resource.UpdateMeta(doc, s.Resource, s.Values, unknownAgents, false)
	case remedy.SetParameters:
		return resource.Update(doc, s.Resource, resource.Change{Attributes: s.Values, Stonith: s.IsFenceDevice}, unknownAgents)
	case remedy.UpdateOperation:
		return resource.Update(doc, s.Resource, resource.Change{Operations: []edit.Pairs{s.Options}, Stonith: s.IsFenceDevice}, unknownAgents)
	case remedy.DeleteOperation:
		return resource.DeleteOperation(doc, []string{s.ID}, false)
	case remedy.Enable:
		return resource.Enable(doc, []string{s.Resource})
	case remedy.Manage:
		if name, found := resource.AgentOf(doc, s.Resource); found && name.IsStonith() {
			return resource.NotForStonith("manage")
		}
		return resource.Manage(doc, []string{s.Resource}, false)
	case remedy.EndNodeMode:
		return node.SetModeForUser(doc, s.Mode, false, []string{s.Node}, false)
	case remedy.StartNodes:
		decisions.NodesStart(s.Nodes)(doc, now)
	case remedy.Cleanup:
		if cib.FindResource(doc, s.Resource) == nil {
			return report.Fatalf("Unable to find resource: %s", s.Resource)
		}
		decisions.Cleanup(s.Resource, "", false)(doc, now)
	default:
		return report.Fatalf("The step %T cannot be tried", step)
	}
	return nil
}
