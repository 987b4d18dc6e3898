package resource

import (
	"context"

	"gpcs/internal/admin"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newUngroup() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "ungroup <group id> [<resource id>]... [--wait[=n]]",
		Summary:    "Remove the named resources, or all resources, from a group.",
		Details:    "The resources are kept. An empty group is deleted.",
		Options:    opt.List{opt.File, opt.Wait},
		Examples:   []string{"frontend"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, ungroup),
	})
}

func ungroup(ctx context.Context, c *console.Call) error {
	return c.EditResources(ctx, nil, func(doc *cib.Document) report.List {
		return admin.Ungroup(doc, c.Args[0], c.Args[1:])
	})
}
