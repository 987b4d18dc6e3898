package stonith

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

func newOp() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "stonith op", Summary: "Manage the operations of fence devices."},
		resource.NewDefaults("stonith op", defaults.Operations),
	)
}
