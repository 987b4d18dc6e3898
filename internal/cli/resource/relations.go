package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newRelations() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "relations <resource id> [--full]",
		Summary:    "Show a tree of the resources that are related to a resource.",
		Details:    "The tree follows order constraints, groups, clones and bundles.",
		Options:    opt.List{opt.File, opt.Full.WithHelp("Include resource types and constraint IDs.")},
		Examples:   []string{"web"},
		Permission: verb.Read,
		Plan:       verb.PlanCIB,
		Run:        verb.Exactly(1, relations),
	})
}

func relations(ctx context.Context, c *console.Call) error {
	return printQuery(ctx, c, command.ResourceRelations{ID: c.Args[0], Full: c.Has("--full")})
}
