package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newOrder() *subcommand.Command {
	show := showConstraints("order")
	return subcommand.Declared("order",
		subcommand.New(subcommand.Spec{
			Use:        "config",
			Summary:    "Show order constraints.",
			Options:    command.ShowConstraintsOptions,
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(show),
		}),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint order config",
			Options:    command.ShowConstraintsOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
	)
}
