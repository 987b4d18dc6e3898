package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newColocation() *subcommand.Command {
	show := showConstraints("colocation")
	return subcommand.Group(subcommand.Spec{
		Use:     "colocation",
		Summary: "Manage colocation constraints, which keep resources together or apart.",
	},
		subcommand.New(subcommand.Spec{
			Use:        "config",
			Summary:    "Show colocation constraints.",
			Options:    command.ShowConstraintsOptions,
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(show),
		}),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint colocation config",
			Options:    command.ShowConstraintsOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
	)
}
