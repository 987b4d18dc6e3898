package device

import (
	"fmt"

	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// queryWatchdog runs an action of a fence_watchdog device. It fails for all actions that fence, because only the
// fencer can know when a node's watchdog has expired.
func (r *Runner) queryWatchdog(d fence.Device, action string) result {
	switch action {
	case "list":
		return result{out: d.Params["pcmk_host_list"]}
	case "monitor":
		return r.monitorWatchdog(d)
	}
	return failure(fmt.Sprintf("%s does not support the action %q", d.Agent, action))
}

// monitorWatchdog fails if a fence_watchdog device lists this node although the node does not use SBD. Such a node
// would not reset itself, so the device could not fence it.
func (r *Runner) monitorWatchdog(d fence.Device) result {
	isListed := r.Node != "" && d.CanFence(r.Node) == fence.Yes
	if !isListed {
		return result{}
	}
	switch settings, err := watchdog.Load(r.root); {
	case err != nil:
		return failure(err.Error())
	case !settings.Enabled:
		return failure("SBD is not enabled on this node; run 'pcs stonith sbd enable'")
	}
	return result{}
}
