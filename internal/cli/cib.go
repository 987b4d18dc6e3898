package cli

import (
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/verb"
)

func newCIB() *verb.Command {
	return verb.Group(verb.Spec{Use: "cib", Summary: "Manage the Cluster Information Base (CIB)."},
		verb.Group(verb.Spec{Use: "element", Summary: "Manage elements of the CIB by their IDs."}, verb.New(verb.Spec{
			Use:        "description <element id> [<text>]",
			Summary:    "Show or set the description of a CIB element.",
			Details:    "An empty text removes the description. Put '--' before a text that starts with a dash.",
			Options:    opt.List{opt.File},
			Examples:   []string{"db 'Customer database'"},
			Permission: verb.Write,
			Plan:       verb.PlanCIB,
			Run:        resource.Description,
		})),
	)
}
