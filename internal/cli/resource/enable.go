package resource

import (
	"context"

	"gpcs/internal/admin"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newEnable() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "enable <resource id | tag id>... [--wait[=n]]",
		Summary:    "Allow the cluster to start resources.",
		Options:    opt.List{opt.File, opt.Wait},
		Examples:   []string{"web"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run: func(ctx context.Context, c *console.Call) error {
			return changeState(ctx, c, "enable", admin.EnableResources)
		},
	})
}
