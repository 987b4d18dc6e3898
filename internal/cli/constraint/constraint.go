package constraint

import (
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
)

// New is the noun "constraint" with its verbs.
func New() *verb.Command {
	show := showConstraints("")
	return verb.Group(verb.Spec{
		Use:     "constraint",
		Summary: "Manage constraints on where and in which order resources run.",
	},
		verb.New(verb.Spec{
			Use:        "config",
			Summary:    "Show all constraints.",
			Options:    showOptions,
			Examples:   []string{"--full"},
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Default:    true,
			Run:        verb.WithoutArgs(show),
		}),
		newLocation(), newOrder(), newColocation(), newTicket(), newConstraintDelete(), newConstraintRef(),
		newConstraintRule(),
		verb.New(verb.Spec{
			Use:        "list",
			ReplacedBy: "constraint config",
			Options:    showOptions,
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Run:        show,
		}),
		verb.New(verb.Spec{
			Use:        "show",
			ReplacedBy: "constraint config",
			Options:    showOptions,
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Run:        show,
		}),
	)
}

func newConstraintDelete() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "delete <constraint id>...",
		Synonym:    "remove",
		Summary:    "Delete constraints or location rules by ID.",
		Details:    "'pcs constraint config --full' shows the IDs.",
		Options:    opt.List{opt.File},
		Examples:   []string{"location-web-node1-INFINITY"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, deleteConstraints),
	})
}

func newConstraintRef() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "ref <resource>...",
		Summary:    "List the constraints that refer to resources.",
		Options:    opt.List{opt.File},
		Examples:   []string{"web"},
		Permission: verb.Read,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, verb.WithCIB(ref)),
	})
}

func newConstraintRule() *verb.Command {
	return verb.Group(verb.Spec{
		Use:     "rule",
		Summary: "Deprecated. Use 'pcs constraint location <resource> rule' and 'pcs constraint delete'.",
		Hidden:  true,
	}, newConstraintRuleAdd(), newConstraintRuleDelete())
}

func newConstraintRuleAdd() *verb.Command {
	return verb.New(verb.Spec{
		Use: "add <constraint id> [id=<rule id>] [role=<role>] [score=<score> | score-attribute=<attribute>] " +
			"<expression>",
		Summary:    "Add a rule to a location constraint.",
		Options:    opt.List{opt.Force.WithHelp("Allow a duplicate constraint."), opt.File},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(2, addRule),
	})
}

func newConstraintRuleDelete() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "delete",
		Synonym:    "remove",
		ReplacedBy: "constraint delete",
		Options:    opt.List{opt.File},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, deleteConstraints),
	})
}
