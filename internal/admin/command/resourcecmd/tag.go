package resourcecmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/tag"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// CreateTag creates a tag.
type CreateTag struct {
	ID         string
	References []string
}

// Run implements Change.
func (r CreateTag) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return tag.Create(doc, r.ID, r.References) })
}

var _ = command.Declare(command.ConfigEdit, func(r *CreateTag) command.Descriptor {
	return command.Descriptor{
		Name:       "tag create",
		Usage:      "<tag id> <id>...",
		Summary:    "Create a tag for resources.",
		Examples:   []string{"shop web db"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Args(1, &r.References), command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("tag.create", auth.Write,
			param.ID("tag_id", &r.ID).Label("Name"), command.ResourcesParam("idref_list", &r.References))},
	}
})

// DeleteTags deletes tags.
type DeleteTags struct{ IDs []string }

// Run implements Change.
func (r DeleteTags) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return tag.Delete(doc, r.IDs) })
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteTags) command.Descriptor {
	return command.Descriptor{
		Name:    "tag delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<tag id>...",
		Summary:    "Delete tags.",
		Details:    "The resources are kept.",
		Examples:   []string{"shop"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Args(1, &r.IDs), command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("tag.remove", auth.Write, param.IDs("tag_list", &r.IDs).Label("Tags").Refers("tag"))},
	}
})

// UpdateTag changes the list of resources in a tag.
type UpdateTag struct {
	ID     string
	Change tag.Change
}

// Run implements Change.
func (r UpdateTag) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return tag.Update(doc, r.ID, r.Change) })
}

var _ = command.Declare(command.ConfigEdit, func(r *UpdateTag) command.Descriptor {
	c := &r.Change
	return command.Descriptor{
		Name:       "tag update",
		Usage:      "<tag id> [add <id>... [--before <id> | --after <id>]] [remove <id>...]",
		Summary:    "Add resources to a tag, reorder them, or remove them.",
		Examples:   []string{"shop add cache --after web remove db"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print),
			command.Accepts(opt.After.WithHelp("Insert the resources after this tag member."),
				opt.Before.WithHelp("Insert the resources before this tag member."), opt.File)},
		Form: r.form, FormAt: 1,
		API: []command.API{command.NewAPI("tag.update", auth.Write, param.ID("tag_id", &r.ID).Label("Tag").Refers("tag"),
			param.List("idref_add", &c.Add).Label("Add resources").Refers("resource"),
			param.List("idref_remove", &c.Remove).Label("Remove resources").Refers("resource"),
			param.Text("adjacent_idref", &c.Adjacent).Optional(),
			param.Custom("put_after_adjacent", api.ParamBoolean, func(p *param.Values, name string) {
				c.Before = !p.Bool(name) && c.Adjacent != ""
			}).Optional().Label(putAfterLabel),
			param.Implicit(func(p *param.Values) { p.Require("idref_add", len(c.Add)+len(c.Remove)) }))},
	}
})

var errNoTagMembers = grammar.UsageError{Hint: "Specify at least one id for 'add' or 'remove' arguments."}

// form returns the syntax of the arguments that follow the tag ID.
func (r *UpdateTag) form(*command.Input) grammar.Form {
	return grammar.Form{
		{Name: "add", Takes: "resource id...", Once: true, Read: grammar.Some(&r.Change.Add, errNoTagMembers)},
		{Name: "remove", Takes: "resource id...", Once: true, Read: grammar.Some(&r.Change.Remove, errNoTagMembers)},
	}
}

func (r *UpdateTag) parse(_ context.Context, in *command.Input) error {
	switch err := r.form(in).Read(in.Args); {
	case err != nil:
		return err
	case r.Change.Add == nil && r.Change.Remove == nil:
		return errNoTagMembers
	case in.Has("--after") && in.Has("--before"):
		return grammar.Fail("Cannot specify both --before and --after")
	}
	r.Change.Before = in.Has("--before")
	r.Change.Adjacent, _ = in.Value(command.Choose(r.Change.Before, "--before", "--after"))
	return nil
}

func (r *UpdateTag) print(l command.Line) command.Line {
	c := r.Change
	return l.Section("add", c.Add...).Section("remove", c.Remove...).AdjacentTo(c.Adjacent, !c.Before)
}
