package stonith

import (
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs stonith".
func New() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "stonith", Summary: "Manage fence devices and fencing."},
		newConfig(), newList(),
		newDescribe(), newAgentInfo(), newOp(),
		resource.NewDefaults(defaults.Resources),
		newLevel(), newStonithSBD(), newStatus(),
		newHistory(), newLedger(),
		resource.NewFailcount(),
	)
}
