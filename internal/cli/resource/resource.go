package resource

import (
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs resource".
func New() *subcommand.Command {
	commands := append(debugCommands(),
		newCreate(),
		newConfig(), newRelations(),
		newStatus(),
		NewFailcount(), newFailure(),
		NewCleanup(),
		NewRefresh(),
		newDelete(),
		newUpdate(), NewMeta(false), NewDescription("resource", "db"), newRestart(), newOp(),
		newEnable(), newDisable(), newSafeDisable(), newManage(), newUnmanage(),
		newGroup(), newUngroup(),
		newMove(), newMoveWithConstraint(), newBan(), newClear(),
		newRelocate(),
		newStandards(), newProviders(), newAgents(), newList(), newDescribe(), newAgentInfo(),
		NewDefaults(defaults.Resources), newUtilization(),
		newBundle(),
		newClone(), newPromotable(), newUnclone(),
	)
	return subcommand.Group(subcommand.Spec{Use: "resource", Summary: "Manage cluster resources."}, commands...)
}
