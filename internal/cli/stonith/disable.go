package stonith

import (
	"context"

	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newDisable() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "disable <stonith id>... [--wait[=n]]",
		Summary: "Prevent the cluster from using fence devices.",
		Options: opt.List{
			opt.Force.WithHelp("Continue even if no means of fencing would remain."),
			opt.File, opt.Wait,
		},
		Examples:   []string{"fence-node1"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        func(ctx context.Context, c *console.Call) error { return changeState(ctx, c, "disable") },
	})
}
