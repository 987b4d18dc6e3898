package constraint

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newOrder() *subcommand.Command {
	show := showConstraints("order")
	cmd := subcommand.New(subcommand.Spec{
		Use:     "order [<action>] <resource id> then [<action>] <resource id> [<options>]",
		Summary: "Manage order constraints, which make one action wait for another.",
		Details: "An action is start (the default), stop, promote or demote. The options include kind, " +
			"symmetrical and id. Without arguments, show the order constraints.",
		Options:    showOrCreateOptions,
		Examples:   []string{"vip then web", "promote db-clone then start web kind=Optional"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        orderOrShow(show),
	})
	subcommand.Add(cmd,
		subcommand.New(subcommand.Spec{
			Use:        "config",
			Summary:    "Show order constraints.",
			Options:    showOptions,
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(show),
		}),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint order config",
			Options:    showOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
	)
	return cmd
}

// orderOrShow returns a handler that creates an order constraint, or calls show if there are no arguments.
func orderOrShow(show subcommand.Handler) subcommand.Handler {
	return func(ctx context.Context, c *console.Call) error {
		if len(c.Args) == 0 {
			return showOnly(ctx, c, show)
		}
		if err := subcommand.CheckOptions(c, createOptions.Names()); err != nil {
			return err
		}
		request, err := command.ParseOrder(ctx, c.Input())
		if err != nil {
			return err
		}
		return c.Execute(ctx, request)
	}
}
