package cli

import (
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

func newCIB() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "cib", Summary: "Manage the Cluster Information Base (CIB)."},
		subcommand.Group(subcommand.Spec{Use: "element", Summary: "Manage elements of the CIB by their IDs."}, subcommand.New(subcommand.Spec{
			Use:        "description <element id> [<text>]",
			Summary:    "Show or set the description of a CIB element.",
			Details:    "An empty text removes the description. Put '--' before a text that starts with a dash.",
			Options:    opt.List{opt.File},
			Examples:   []string{"db 'Customer database'"},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        resource.Description,
		})),
	)
}
