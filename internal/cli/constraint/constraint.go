package constraint

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs constraint".
func New() *subcommand.Command {
	show := showConstraints("")
	return subcommand.Group(subcommand.Spec{
		Use:     "constraint",
		Summary: "Manage constraints on where and in which order resources run.",
	},
		subcommand.New(subcommand.Spec{
			Use:        "config",
			Summary:    "Show all constraints.",
			Options:    command.ShowConstraintsOptions,
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(show),
		}),
		newLocation(), newOrder(), newColocation(), newTicket(), newConstraintRef(),
		newConstraintRule(),
		subcommand.New(subcommand.Spec{
			Use:        "list",
			ReplacedBy: "constraint config",
			Options:    command.ShowConstraintsOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint config",
			Options:    command.ShowConstraintsOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
	)
}

func newConstraintRef() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "ref <resource>...",
		Summary:    "List the constraints that refer to resources.",
		Options:    opt.List{opt.File},
		Examples:   []string{"web"},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, subcommand.WithCIB(ref)),
	})
}

func newConstraintRule() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{
		Use:     "rule",
		Summary: "Deprecated. Use 'pcs constraint location <resource> rule' and 'pcs constraint delete'.",
		Hidden:  true,
	})
}
