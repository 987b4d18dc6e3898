package cli

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newCIB() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cib", Summary: "Manage the Cluster Information Base (CIB)."},
		subcommand.Group(command.Descriptor{Name: "cib element", Summary: "Manage elements of the CIB by their IDs."}),
	)
}
