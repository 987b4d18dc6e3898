package fence

import (
	"slices"

	"gpcs/internal/cib/model"
)

// A configured fence_watchdog device is never run. It only limits watchdog fencing to the nodes that it lists.
// All other conditions for relying on a node's watchdog apply as they do without the device.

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
	return len(s.watchdogIDs) == 0 || slices.ContainsFunc(s.On(""), func(d Device) bool {
		excludes := func(m Member) bool { return s.From(m.Name, d).CanFence(target) != Yes }
		return d.Agent == WatchdogAgent && d.CanFence(target) == Yes && !slices.ContainsFunc(members, excludes)
	})
}

// isWatchdog reports whether a device ID in the fencing topology stands for watchdog fencing.
func (s *Devices) isWatchdog(id string) bool {
	if slices.Contains(s.watchdogIDs, id) {
		return true
	}
	return id == watchdogDevice && !slices.ContainsFunc(s.list, func(d model.FenceDevice) bool { return d.ID == id })
}

// watchdogRefusal returns the reason why the plan must not rely on the target's watchdog, or "" if it may.
func (p *Plan) watchdogRefusal() string {
	switch {
	case p.req.Action == On:
		return "a watchdog cannot unfence a node"
	case p.req.IsDisarmed:
		return DisarmedReason
	case !p.devices.WatchdogCovers(p.req.Target, p.req.Members...):
		return "no enabled " + WatchdogAgent + " device lists the node"
	case p.req.WatchdogMS > 0 && !p.req.External:
		return ""
	case !ByWatchdogs(p.doc, p.req.Now):
		return "watchdog fencing needs SBD and stonith-watchdog-timeout"
	}
	return "watchdog fencing applies only to cluster nodes that feed a watchdog"
}
