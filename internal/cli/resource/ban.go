package resource

import (
	"context"

	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newBan() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "ban <resource id> [node] [--promoted] [lifetime=<lifetime>] [--wait[=n]]",
		Summary: "Keep a resource off a node with a location constraint.",
		Details: "The default is the node on which it is running. The lifetime is an ISO 8601 duration. Use 'pcs " +
			"resource clear' to remove the constraint.",
		Options:    opt.List{opt.File, opt.Promoted, opt.Wait},
		Examples:   []string{"web node1 lifetime=PT1H"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        func(ctx context.Context, c *console.Call) error { return moveOrBan(ctx, c, true) },
	})
}
