package device

import (
	"context"
	"time"

	"gpcs/internal/fence"
)

// raceCheckTimeout limits the query of checkRace, which must not use up the time for the fencing.
const raceCheckTimeout = 5 * time.Second

// checkRace implements Job.OnlyIfNotCutOff. If the device has cut this node off, it returns false and the reply. If the
// status cannot be read, the fencing continues.
func (h *handle) checkRace(ctx context.Context) (bool, fence.Reply) {
	ctx, cancel := context.WithTimeout(ctx, raceCheckTimeout)
	defer cancel()
	if !h.isCutOff(ctx, h.runner.Node) {
		return true, fence.Reply{}
	}
	const reason = "the device reports that this node is cut off, so the other node has probably fenced it and runs the " +
		"resources. Reconnect the nodes. If the other node is powered off, run 'pcs stonith confirm' for it"
	return false, fence.Reply{LostRace: true, Reason: reason}
}
