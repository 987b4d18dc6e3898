package fence

import (
	"slices"

	"gpcs/internal/cib/model"
)

// A configured fence_watchdog device is never run. It only limits watchdog fencing to the nodes that it lists.
// All other conditions for relying on a node's watchdog apply as they do without the device.

// isWatchdog reports whether d is the watchdog pseudo device or a configured fence_watchdog device.
func (d Device) isWatchdog() bool { return d.Agent == WatchdogAgent }

// watchdogPseudoDevice returns the device with which a plan waits for the target's watchdog.
func watchdogPseudoDevice() Device { return Device{ID: watchdogDevice, Agent: WatchdogAgent} }

// watchdogDevices returns the IDs of all fence_watchdog devices, including disabled ones.
func watchdogDevices(cluster *model.Cluster) []string {
	var ids []string
	for _, r := range cluster.All {
		if r.IsFenceDevice && !r.Removed && r.Type == WatchdogAgent {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}

// WatchdogCovers reports whether the configured devices allow target to be fenced by its watchdog. That is true if
// there is no fence_watchdog device, or if an enabled one covers target. If the device's list depends on rules, it must
// also cover target on each of the members.
func (s *Devices) WatchdogCovers(target string, members ...Member) bool {
	if len(s.watchdogIDs) == 0 {
		return true
	}
	return slices.ContainsFunc(s.On(AnyNode), func(d Device) bool {
		excludesTargetOn := func(m Member) bool { return s.From(m.Name, d).CanFence(target) != Yes }
		return d.isWatchdog() && d.CanFence(target) == Yes && !slices.ContainsFunc(members, excludesTargetOn)
	})
}

// isWatchdog reports whether a device ID in the fencing topology stands for watchdog fencing.
func (s *Devices) isWatchdog(id string) bool {
	if slices.Contains(s.watchdogIDs, id) {
		return true
	}
	// An ordinary device may be called "watchdog".
	hasSameID := func(d model.FenceDevice) bool { return d.ID == id }
	return id == watchdogDevice && !slices.ContainsFunc(s.list, hasSameID)
}

// watchdogRefusal returns the reason why the plan must not rely on the target's watchdog, or "" if it may.
func (p *Plan) watchdogRefusal() string {
	switch {
	case p.isUnfencing():
		return "a watchdog cannot unfence a node"
	case p.req.IsDisarmed:
		return DisarmedReason
	case !p.devices.WatchdogCovers(p.req.Target, p.req.Members...):
		return "no enabled " + WatchdogAgent + " device lists the node"
	case p.req.WatchdogMS > 0 && !p.req.External:
		return ""
	// The watchdog cannot be relied on. The remaining cases only explain why.
	case !ByWatchdogs(p.doc, p.req.Now):
		return "watchdog fencing needs SBD and stonith-watchdog-timeout"
	}
	return "watchdog fencing applies only to cluster nodes that feed a watchdog"
}
