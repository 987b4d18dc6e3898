package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/auth"
	"gpcs/internal/cli/subcommand"
)

func newOrder() *subcommand.Command {
	show := showConstraints("order")
	return subcommand.Declared("constraint order",
		subcommand.New(command.Descriptor{
			Name:       "constraint order config",
			Summary:    "Show order constraints.",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Examples:   []string{"--full"},
			Permission: auth.Read,
			Plan:       command.PlanCIB,
			Default:    true,
		}, subcommand.WithoutArgs(show)),
		subcommand.New(command.Descriptor{
			Name:       "constraint order show",
			ReplacedBy: "constraint order config",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Permission: auth.Read,
			Plan:       command.PlanCIB,
		}, show),
	)
}
