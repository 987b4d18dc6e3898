package configcmd

import (
	"context"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// SetDescription sets the description of a CIB element. An empty text removes the description.
type SetDescription struct{ ID, Text string }

// Run implements Change.
func (r SetDescription) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return edit.SetDescription(doc, r.ID, r.Text) })
}

// ShowDescription prints the description of a CIB element.
type ShowDescription struct{ ID string }

var _ = command.DeclareVariants(command.ConfigEdit, func(r *SetDescription) []command.Descriptor {
	syntax := command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print).AtMost(1), command.Accepts(opt.File)}
	ofResource := func(group, example string) command.Descriptor {
		return command.Descriptor{
			Name:    group + " description",
			Usage:   "<" + group + " id> [<text>]",
			Summary: "Show or set the description.",
			Details: "An empty string removes the description. " +
				"Put '--' before a description that starts with a dash.",
			Examples:   []string{example + " 'Managed by the storage team'"},
			Permission: auth.Write, Plan: command.PlanCIB,
			Via:    []string{api.PathChange},
			Syntax: syntax,
		}
	}
	return []command.Descriptor{{
		Name:       "cib element description",
		Usage:      "<element id> [<text>]",
		Summary:    "Show or set the description of a CIB element.",
		Details:    "An empty text removes the description. Put '--' before a text that starts with a dash.",
		Examples:   []string{"db 'Customer database'"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: syntax,
	}, ofResource("resource", "db"), ofResource("stonith", "fence-node1")}
})

func (r *SetDescription) parse(_ context.Context, in *command.Input) error {
	if len(in.Args) == 0 {
		return in.ResultIn(ShowDescription{ID: r.ID})
	}
	r.Text = in.Next()
	return nil
}

func (r *SetDescription) print(l command.Line) command.Line {
	l.Args = append(slices.Clip(l.Args), r.Text) // Line.arg would omit an empty text
	return l
}
