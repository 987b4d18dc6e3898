package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newTicket() *subcommand.Command {
	show := showConstraints("ticket")
	return subcommand.Group(subcommand.Spec{
		Use:     "ticket",
		Summary: "Manage ticket constraints, which tie resources to a site of a multi-site cluster.",
	},
		subcommand.New(subcommand.Spec{
			Use:        "config",
			Summary:    "Show ticket constraints.",
			Options:    command.ShowConstraintsOptions,
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(show),
		}),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint ticket config",
			Options:    command.ShowConstraintsOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
	)
}
