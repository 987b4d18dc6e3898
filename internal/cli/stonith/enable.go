package stonith

import (
	"context"

	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newEnable() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "enable <stonith id>... [--wait[=n]]",
		Summary:    "Allow the cluster to use fence devices.",
		Options:    opt.List{opt.File, opt.Wait},
		Examples:   []string{"fence-node1"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        func(ctx context.Context, c *console.Call) error { return resource.Enable(ctx, c, true) },
	})
}
