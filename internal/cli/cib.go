package cli

import "gpcs/internal/cli/subcommand"

func newCIB() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "cib", Summary: "Manage the Cluster Information Base (CIB)."},
		subcommand.Group(subcommand.Spec{Use: "element", Summary: "Manage elements of the CIB by their IDs."}),
	)
}
