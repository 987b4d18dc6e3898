package command

import (
	"context"
	"slices"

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
func (r SetDescription) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return edit.SetDescription(doc, r.ID, r.Text) })
}

// ShowDescription prints the description of a CIB element.
type ShowDescription struct{ ID string }

var _ = declareVariants(configEdit, func(r *SetDescription) []Descriptor {
	syntax := Syntax{arg(&r.ID), irregular(0, r.parse, r.print).atMost(1), accepts(opt.File)}
	ofResource := func(group, example string) Descriptor {
		return Descriptor{
			Name:    group + " description",
			Usage:   "<" + group + " id> [<text>]",
			Summary: "Show or set the description.",
			Details: "An empty string removes the description. " +
				"Put '--' before a description that starts with a dash.",
			Examples:   []string{example + " 'Managed by the storage team'"},
			Permission: auth.Write, Plan: PlanCIB,
			Via:    []string{api.PathChange},
			Syntax: syntax,
		}
	}
	return []Descriptor{{
		Name:       "cib element description",
		Usage:      "<element id> [<text>]",
		Summary:    "Show or set the description of a CIB element.",
		Details:    "An empty text removes the description. Put '--' before a text that starts with a dash.",
		Examples:   []string{"db 'Customer database'"},
		Permission: auth.Write, Plan: PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: syntax,
	}, ofResource("resource", "db"), ofResource("stonith", "fence-node1")}
})

func (r *SetDescription) parse(_ context.Context, in *Input) error {
	if len(in.Args) == 0 {
		return in.resultIn(ShowDescription{ID: r.ID})
	}
	r.Text = in.next()
	return nil
}

func (r *SetDescription) print(l Line) Line {
	l.args = append(slices.Clip(l.args), r.Text) // Line.arg would omit an empty text
	return l
}
