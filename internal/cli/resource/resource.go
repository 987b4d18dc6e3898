package resource

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs resource".
func New() *subcommand.Command {
	commands := append(debugCommands(),
		newConfig(),
		newStatus(),
		NewFailcount("resource"), newFailure(), newFiles(),
		newOp(),
		newGroup(),
		newRelocate(),
		newList(), newDescribe(), newAgentInfo(),
		NewDefaults("resource", defaults.Resources),
		newBundle(),
	)
	return subcommand.Group(command.Descriptor{Name: "resource", Summary: "Manage cluster resources."}, commands...)
}
