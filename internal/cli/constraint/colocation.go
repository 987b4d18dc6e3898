package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/auth"
	"gpcs/internal/cli/subcommand"
)

func newColocation() *subcommand.Command {
	show := showConstraints("colocation")
	return subcommand.Group(command.Descriptor{
		Name:    "constraint colocation",
		Summary: "Manage colocation constraints, which keep resources together or apart.",
	},
		subcommand.New(command.Descriptor{
			Name:       "constraint colocation config",
			Summary:    "Show colocation constraints.",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Examples:   []string{"--full"},
			Permission: auth.Read,
			Plan:       command.PlanCIB,
			Default:    true,
		}, subcommand.WithoutArgs(show)),
		subcommand.New(command.Descriptor{
			Name:       "constraint colocation show",
			ReplacedBy: "constraint colocation config",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Permission: auth.Read,
			Plan:       command.PlanCIB,
		}, show),
	)
}
