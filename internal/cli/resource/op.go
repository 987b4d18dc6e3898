package resource

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/subcommand"
)

func newOp() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "resource op", Summary: "Manage the operations of resources."},
		NewDefaults("resource op", defaults.Operations),
	)
}
