package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs constraint".
func New() *subcommand.Command {
	show := showConstraints("")
	return subcommand.Group(command.Descriptor{
		Name:    "constraint",
		Summary: "Manage constraints on where and in which order resources run.",
	},
		subcommand.New(command.Descriptor{
			Name:       "constraint config",
			Summary:    "Show all constraints.",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Examples:   []string{"--full"},
			Permission: auth.Read,
			Plan:       command.PlanCIB,
			Default:    true,
		}, subcommand.WithoutArgs(show)),
		newLocation(), newOrder(), newColocation(), newTicket(), newConstraintRef(),
		newConstraintRule(),
		subcommand.New(command.Descriptor{
			Name:       "constraint list",
			ReplacedBy: "constraint config",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Permission: auth.Read,
			Plan:       command.PlanCIB,
		}, show),
		subcommand.New(command.Descriptor{
			Name:       "constraint show",
			ReplacedBy: "constraint config",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Permission: auth.Read,
			Plan:       command.PlanCIB,
		}, show),
	)
}

func newConstraintRef() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "constraint ref",
		Usage:      "<resource>...",
		Summary:    "List the constraints that refer to resources.",
		Syntax:     command.Options(opt.File),
		Examples:   []string{"web"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.AtLeast(1, subcommand.WithCIB(ref)))
}

func newConstraintRule() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:    "constraint rule",
		Summary: "Deprecated. Use 'pcs constraint location <resource> rule' and 'pcs constraint delete'.",
		Hidden:  true,
	})
}
