package stonith

import (
	"context"

	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newDelete() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "delete <stonith id>...",
		Synonym:    "remove",
		Summary:    "Delete fence devices.",
		Options:    opt.List{opt.File, opt.Force.WithHelp("Continue even if no means of fencing would remain.")},
		Examples:   []string{"fence-node1"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run: verb.AtLeast(1, func(ctx context.Context, c *console.Call) error {
			return resource.Delete(ctx, c, c.Args, true)
		}),
	})
}
