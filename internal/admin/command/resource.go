package command

import (
	"context"

	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// CreateResource creates a resource or a fence device.
type CreateResource struct {
	// Resource describes the resource. Run sets its fields Agent and AgentCheck.
	Resource   resource.New
	AgentName  string
	Stonith    bool
	Validation Validation
	Wait       Wait
}

// Run implements Change.
func (r CreateResource) Run(ctx context.Context, env Env) error {
	primitive, create := r.Resource, resource.Create
	name, reports := ResolveFenceAgent(r.AgentName)
	switch {
	case !r.Stonith:
		name, reports = ResolveAgent(env, r.AgentName)
	case primitive.Group != nil || primitive.Clone != nil || primitive.Bundle != nil:
		return Errorf(codeWrongKind, nil, "A fence device cannot be in a group, clone or bundle. Create it on its own.")
	default:
		create = resource.CreateStonith
	}
	if reports.Failed() {
		return env.Conclude(reports)
	}
	agent, more := LoadAgent(ctx, env, name, report.Force, primitive.Allow.AbsentAgent)
	if err := env.Conclude(append(reports, more...)); err != nil {
		return err
	}
	primitive.Agent, primitive.AgentCheck = agent, r.Validation.check(ctx, env, agent)
	if err := env.EditCIB(ctx, func(doc *cib.Document) report.List { return create(doc, primitive) }); err != nil {
		return err
	}
	return r.Wait.Await(ctx, env, []string{primitive.ID}, primitive.Starts())
}

// CommandLine implements Described.
func (r CreateResource) CommandLine() Line {
	n := r.Resource
	l := pcs(commandGroup(r.Stonith), "create", n.ID, r.AgentName).
		pairs("", n.Attributes).operations(n.Operations).pairs("meta", n.Meta).
		flag("--force", n.Allow != resource.CreateOverrides{}).flag("--disabled", n.Disabled).
		flag("--no-default-ops", n.MonitorsOnly).flag("--agent-validation", r.Validation == RequireValidation).wait(r.Wait)
	switch {
	case n.Clone != nil:
		return l.arg(choose(n.Clone.Promotable, "promotable", "clone"), n.Clone.ID).pairs("", n.Clone.Meta)
	case n.Group != nil:
		return l.option("--group", n.Group.Group).adjacentTo(n.Group.Adjacent, n.Group.After)
	case n.Bundle != nil:
		return l.arg("bundle", *n.Bundle)
	}
	return l
}

// UpdateResource changes a resource or a fence device. An empty value removes an attribute.
type UpdateResource struct {
	ID               string
	Stonith          bool
	Attributes, Meta edit.Pairs
	Operations       []edit.Pairs // each has a "name"
	Validation       Validation
	Force            bool
	Wait             Wait
}

// Run implements Change.
func (r UpdateResource) Run(ctx context.Context, env Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		change := resource.Change{Attributes: r.Attributes, Meta: r.Meta, Operations: r.Operations, Stonith: r.Stonith, Force: r.Force}
		var loaded report.List
		// The agent is loaded inside the edit, because its name comes from the CIB.
		if name, found := resource.AgentOf(doc, r.ID); found && name.IsStonith() == r.Stonith {
			var agent metadata.Agent
			if agent, loaded = LoadAgent(ctx, env, name, report.Force, r.Force); loaded.Failed() {
				return loaded.MarkFatal()
			}
			change.AgentCheck = r.Validation.check(ctx, env, agent)
		}
		return append(loaded, resource.Update(doc, r.ID, change, OptionalAgents(ctx, env))...)
	})
}

// CommandLine implements Described.
func (r UpdateResource) CommandLine() Line {
	return pcs(commandGroup(r.Stonith), "update", r.ID).pairs("", r.Attributes).operations(r.Operations).pairs("meta", r.Meta).
		flag("--agent-validation", r.Validation == RequireValidation).flag("--force", r.Force).wait(r.Wait)
}

// SetMeta sets meta attributes of a resource or a fence device. An empty value removes an attribute.
type SetMeta struct {
	ID      string
	Stonith bool
	Meta    edit.Pairs
	Force   bool // allow guest node changes, and promotable for an agent that does not advertise promotion
	Wait    Wait
}

// Run implements Change.
func (r SetMeta) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, []string{r.ID}, r.Stonith, "meta"); err != nil {
		return err
	}
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		return resource.UpdateMeta(doc, r.ID, r.Meta, OptionalAgents(ctx, env), r.Force)
	})
}

// CommandLine implements Described.
func (r SetMeta) CommandLine() Line {
	return pcs(commandGroup(r.Stonith), "meta", r.ID).pairs("", r.Meta).flag("--force", r.Force).wait(r.Wait)
}

// SetResourceUtilization sets utilization attributes of a resource. An empty value removes an attribute.
type SetResourceUtilization struct {
	ID     string
	Values edit.Pairs
}

// Run implements Change.
func (r SetResourceUtilization) Run(ctx context.Context, env Env) error {
	if err := CheckKind(ctx, env, []string{r.ID}, false, ""); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return append(node.UtilizationWarning(doc), resource.SetUtilization(doc, r.ID, r.Values)...)
	})
}

// CommandLine implements Described.
func (r SetResourceUtilization) CommandLine() Line {
	return pcs("resource", "utilization", r.ID).pairs("", r.Values)
}

// RemoveOperation removes operations of a resource or a fence device.
type RemoveOperation struct {
	// ID is the ID of the operation if Action is empty, otherwise the ID of the resource.
	ID      string
	Action  string
	Options []string // name=value; if any are given, an operation must have exactly these
	Stonith bool
}

// Run implements Change.
func (r RemoveOperation) Run(ctx context.Context, env Env) error {
	if r.Stonith {
		if err := CheckKind(ctx, env, []string{r.ID}, true, "op delete"); err != nil {
			return err
		}
	}
	selector := []string{r.ID}
	if r.Action != "" {
		selector = append([]string{r.ID, r.Action}, r.Options...)
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return resource.DeleteOperation(doc, selector, r.Stonith) })
}

// CommandLine implements Described.
func (r RemoveOperation) CommandLine() Line {
	return pcs(commandGroup(r.Stonith), "op", "remove", r.ID, r.Action).arg(r.Options...)
}

const codeWrongKind = "COMMAND_ARGUMENT_TYPE_MISMATCH"

// CheckKind returns an error if one of the IDs is a fence device and stonith is false, or an ordinary resource and
// stonith is true. The error suggests the subcommand of the other command group, unless subcommand is empty.
func CheckKind(ctx context.Context, env Env, ids []string, stonith bool, subcommand string) error {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	for _, id := range ids {
		agent, found := resource.AgentOf(doc, id)
		if stonith && !resource.IsPlainResource(doc, id) || !stonith && (!found || !agent.IsStonith()) {
			continue
		}
		rejected, hint := choose(stonith, "resources", "stonith resources"), ""
		if subcommand != "" {
			hint = " Please use 'pcs " + commandGroup(!stonith) + " " + subcommand + "' instead."
		}
		return Errorf(codeWrongKind, report.Payload{"not_accepted_type": rejected}, "This command does not accept %s.%s", rejected, hint)
	}
	return nil
}
