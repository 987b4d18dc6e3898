package resource

import (
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs resource".
func New() *subcommand.Command {
	commands := append(debugCommands(),
		newConfig(),
		newStatus(),
		NewFailcount(), newFailure(),
		newOp(),
		newGroup(),
		newRelocate(),
		newList(), newDescribe(), newAgentInfo(),
		NewDefaults(defaults.Resources),
		newBundle(),
	)
	return subcommand.Group(subcommand.Spec{Use: "resource", Summary: "Manage cluster resources."}, commands...)
}
