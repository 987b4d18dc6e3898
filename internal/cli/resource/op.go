package resource

import (
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/subcommand"
)

func newOp() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "op", Summary: "Manage the operations of resources."},
		NewDefaults(defaults.Operations),
	)
}
