package doctor

import (
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

// UnlistedNodes returns the cluster nodes that cannot be fenced, because the devices that would be used do not list
// them. lists has the output of the list action by device ID. A device without an entry is assumed to list all nodes.
func UnlistedNodes(doc *cib.Document, lists map[string][]string, now int64) []api.UnlistedNode {
	var unlisted []api.UnlistedNode
	members, devices := cib.ClusterNodeNames(doc), fence.DevicesOf(doc, now)
	for _, r := range fence.ReadinessOf(doc, members, members, nil, now) {
		var refusals []api.UnlistedNode
		refuses := func(id string) bool {
			return slices.ContainsFunc(refusals, func(u api.UnlistedNode) bool { return u.Device == id })
		}
		for _, d := range devices.On("") {
			list, isKnown := lists[d.ID]
			isUsed := slices.ContainsFunc(r.Devices, func(used fence.DeviceReadiness) bool { return used.ID == d.ID })
			if plug := d.Plug(r.Target); isKnown && isUsed && !slices.ContainsFunc(list, func(name string) bool { return fence.Listed(name, plug) }) {
				refusals = append(refusals, api.UnlistedNode{Node: r.Target, Device: d.ID, Listed: fence.Abbreviate(list)})
			}
		}
		levels := fence.Levels(doc, r.Target)
		if len(levels) == 0 && fence.ByWatchdogs(doc, now) && devices.WatchdogCovers(r.Target) {
			continue
		} else if len(levels) == 0 {
			for _, d := range r.Devices {
				levels = append(levels, []string{d.ID})
			}
		}
		if !slices.ContainsFunc(levels, func(level []string) bool { return !slices.ContainsFunc(level, refuses) }) {
			unlisted = append(unlisted, refusals...)
		}
	}
	return unlisted
}

func unlistedFinding(u api.UnlistedNode) finding.Finding {
	return finding.NodeUnfenceable.Errorf("No device can fence %s, so its resources would not be recovered", u.Node).OnNodes(u.Node).
		WithEvidence("%s does not list the node; it lists %s", u.Device, u.Listed).
		WithFix("set pcmk_host_map of %s, which maps each node to its name on the device: NODE:NAME;NODE:NAME", u.Device)
}
