package actions

import (
	"context"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// dropSlots removes the slots of nodes that have left the cluster, and those whose WAL would fill the primary's disk. A
// standby that returns creates its slot again.
func (i *instance) dropSlots(ctx context.Context, v *view, state server.PrimaryState) error {
	free, spaceErr := i.server.Volumes.FreeWALSpace()
	space := postgresql.WALSpace{Free: free, MaxWALSize: state.MaxWALSize, End: state.Flushed}
	var needsCheckpoint bool
	for _, slot := range state.StandbySlots {
		isTooLarge := spaceErr == nil && space.MustGiveUp(slot, v.Cluster)
		if !isTooLarge && !slot.IsLeftOver(v.Cluster, i.node()) {
			continue
		}
		if err := i.server.Slots.DropStandbySlot(ctx, slot); err != nil {
			return err
		}
		if isTooLarge {
			i.logf("dropped the slot %s, because it kept %d MB of WAL, and only %d MB are free. "+
				"Its standby may need a new copy",
				slot.Name, (state.Flushed-slot.Restart)>>20, free>>20)
			needsCheckpoint = true
		}
	}
	if !needsCheckpoint || i.currentJob().isActive {
		return nil
	}
	return i.startJob(v, taskCheckpoint, postgresql.Primary)
}
