package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/auth"
	"gpcs/internal/cli/subcommand"
)

func newTicket() *subcommand.Command {
	show := showConstraints("ticket")
	return subcommand.Group(command.Descriptor{
		Name:    "constraint ticket",
		Summary: "Manage ticket constraints, which tie resources to a site of a multi-site cluster.",
	},
		subcommand.New(command.Descriptor{
			Name:       "constraint ticket config",
			Summary:    "Show ticket constraints.",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Examples:   []string{"--full"},
			Permission: auth.Read,
			Plan:       command.PlanCIB,
			Default:    true,
		}, subcommand.WithoutArgs(show)),
		subcommand.New(command.Descriptor{
			Name:       "constraint ticket show",
			ReplacedBy: "constraint ticket config",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Permission: auth.Read,
			Plan:       command.PlanCIB,
		}, show),
	)
}
