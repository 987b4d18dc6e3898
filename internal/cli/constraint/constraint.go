package constraint

import (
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
			Options:    showOptions,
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
			Options:    showOptions,
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Run:        show,
		}),
		subcommand.New(subcommand.Spec{
			Use:        "show",
			ReplacedBy: "constraint config",
			Options:    showOptions,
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
	}, newConstraintRuleAdd(), newConstraintRuleDelete())
}

func newConstraintRuleAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "add <constraint id> [id=<rule id>] [role=<role>] [score=<score> | score-attribute=<attribute>] " +
			"<expression>",
		Summary:    "Add a rule to a location constraint.",
		Options:    opt.List{opt.Force.WithHelp("Allow a duplicate constraint."), opt.File},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(2, addRule),
	})
}

func newConstraintRuleDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete",
		Synonym:    "remove",
		ReplacedBy: "constraint delete",
		Options:    opt.List{opt.File},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, deleteConstraints),
	})
}
