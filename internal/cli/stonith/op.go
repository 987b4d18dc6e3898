package stonith

import (
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

func newOp() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "op", Summary: "Manage the operations of fence devices."},
		resource.NewDefaults(defaults.Operations),
	)
}
