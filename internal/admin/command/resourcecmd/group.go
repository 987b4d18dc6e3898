package resourcecmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/idempotent"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// AddToGroup moves resources into a group, and creates the group if necessary.
type AddToGroup struct {
	IDs      []string
	Position resource.GroupPosition
	Wait     command.Wait
	// IfMissing skips the resources that are already in the group at the requested position.
	IfMissing bool
}

// Run implements Change.
func (r AddToGroup) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, r.IDs, func(doc *cib.Document) report.List {
		ids := r.IDs
		if r.IfMissing {
			if ids = idempotent.MissingFromGroup(doc, ids, r.Position); len(ids) == 0 {
				return nil
			}
		}
		return resource.AddToGroup(doc, ids, r.Position)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddToGroup) command.Descriptor {
	return command.Descriptor{
		Name: "resource group add",
		Usage: "<group id> <resource id> [resource id]... [--before <resource id> | --after <resource id>] " +
			"[--wait[=n]]",
		Summary:    "Add resources to a group.",
		Details:    "The group is created if it does not exist.",
		Examples:   []string{"frontend vip web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.Position.Group), command.Irregular(1, r.parse, r.print),
			command.Accepts(opt.After.WithHelp("Insert the resources after this member."),
				opt.Before.WithHelp("Insert the resources before this member."), opt.File),
			command.Flag(opt.IfNotExists, &r.IfMissing), command.WaitOption(&r.Wait)},
		API: []command.API{command.NewAPI("resource.group_add", auth.Write,
			groupParam(&r.Position.Group), asMembers(param.IDs("resource_id_list", &r.IDs)),
			adjacentParam(&r.Position), putAfterParam(&r.Position), command.WaitParam(&r.Wait)).InV1()},
	}
})

func (r *AddToGroup) parse(_ context.Context, in *command.Input) error {
	if in.Has("--after") && in.Has("--before") {
		return errBeforeAndAfter
	}
	r.IDs, r.Position.After = in.Args, in.Has("--after")
	r.Position.Adjacent, _ = in.Value(command.Choose(r.Position.After, "--after", "--before"))
	return nil
}

func (r *AddToGroup) print(l command.Line) command.Line {
	return l.Arg(r.IDs...).AdjacentTo(r.Position.Adjacent, r.Position.After)
}

func groupParam(field *string) param.Param {
	return param.ID("group_id", field).Label("Group").Refers("group")
}

func asMembers(p param.Param) param.Param {
	return p.Label("Resources").Refers("resource").Help("Group members start in this order and stop in reverse order.")
}

func adjacentParam(position *resource.GroupPosition) param.Param {
	return param.Text("adjacent_resource_id", &position.Adjacent).Optional().Label("Next to").Refers("resource").
		Help("A member of the group. The default is the end of the group.")
}

const putAfterLabel = "Insert after that member instead of before it"

// putAfterParam returns the parameter put_after_adjacent, which must follow adjacentParam.
func putAfterParam(position *resource.GroupPosition) param.Param {
	return param.Custom("put_after_adjacent", api.ParamBoolean, func(p *param.Values, name string) {
		position.After = p.Bool(name) && position.Adjacent != ""
	}).Optional().Label(putAfterLabel)
}

// RemoveFromGroup moves resources out of a group. If IDs is empty, it dissolves the group.
type RemoveFromGroup struct {
	Group string
	IDs   []string
	Wait  command.Wait
}

// Run implements Change.
func (r RemoveFromGroup) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, nil, func(doc *cib.Document) report.List {
		return resource.Ungroup(doc, r.Group, r.IDs)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *RemoveFromGroup) []command.Descriptor {
	syntax := command.Syntax{command.Arg(&r.Group), command.Args(0, &r.IDs), command.Accepts(opt.File), command.WaitOption(&r.Wait)}
	return []command.Descriptor{{
		Name:    "resource group delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<group id> [<resource id>]... [--wait[=n]]",
		Summary:    "Remove the named resources, or all resources, from a group.",
		Details:    "The resources are kept. An empty group is deleted.",
		Examples:   []string{"frontend web"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: syntax,
		API: []command.API{command.NewAPI("resource.group_remove", auth.Write,
			groupParam(&r.Group), asMembers(param.List("resource_id_list", &r.IDs)).Optional(), command.WaitParam(&r.Wait))},
	}, {
		Name:       "resource ungroup",
		Usage:      "<group id> [<resource id>]... [--wait[=n]]",
		Summary:    "Remove the named resources, or all resources, from a group.",
		Details:    "The resources are kept. An empty group is deleted.",
		Examples:   []string{"frontend"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{"resource.group_remove"},
		Syntax: syntax,
	}}
})
