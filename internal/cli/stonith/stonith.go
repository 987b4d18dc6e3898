package stonith

import (
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs stonith".
func New() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "stonith", Summary: "Manage fence devices and fencing."},
		newCreate(), newConfig(), newDelete(), newUpdate(), newEnable(), newDisable(), newList(),
		newDescribe(), newAgentInfo(), newOp(),
		resource.NewDefaults(defaults.Resources),
		resource.NewMeta(true),
		resource.NewDescription("stonith", "fence-node1"),
		newLevel(), newStonithSBD(), newUpdateScsiDevices(), newStatus(), newFence(), newConfirm(),
		newHistory(), newLedger(),
		resource.NewFailcount(),
		resource.NewCleanup(),
		resource.NewRefresh(),
	)
}
