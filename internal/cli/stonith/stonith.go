package stonith

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs stonith".
func New() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "stonith", Summary: "Manage fence devices and fencing."},
		newConfig(), newList(),
		newDescribe(), newAgentInfo(), newOp(),
		resource.NewDefaults("stonith", defaults.Resources),
		newLevel(), newStonithSBD(), newStatus(),
		newHistory(), newLedger(),
		resource.NewFailcount("stonith"),
	)
}
