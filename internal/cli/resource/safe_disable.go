package resource

import (
	"context"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newSafeDisable() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "safe-disable <resource id | tag id>... [--brief] [--no-strict] [--simulate [--brief]] " +
			"[--for <duration>] [--wait[=n]] [--force]",
		Summary: "Stop resources and keep them stopped, unless other resources would be affected.",
		Options: opt.List{
			opt.Force.WithHelp("Stop the resources even if others are affected."),
			briefEffects, opt.For, opt.NoStrict, simulateOnly, opt.Wait,
		},
		Examples:   []string{"db"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run: func(ctx context.Context, c *console.Call) error {
			return stop(ctx, c, !c.Has("--force"))
		},
	})
}
