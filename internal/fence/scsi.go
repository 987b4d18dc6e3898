package fence

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// DisksParameter is the parameter that lists the disks of a SCSI fence device.
const DisksParameter = "devices"

// SCSIAgents are the fence agents that use SCSI persistent reservations.
var SCSIAgents = []string{"fence_mpath", "fence_scsi"}

// UnfencedMembers returns the online cluster nodes that have access to the disks of a device, with the incarnation of
// each node. The result is empty if the device is disabled. now is in seconds since 1970.
func UnfencedMembers(doc *cib.Document, id string, now int64) map[string]string {
	members := map[string]string{}
	cluster, err := model.Unpack(doc, now)
	if err != nil {
		return members
	}
	devices := DevicesOf(doc, now)
	for _, n := range cluster.Nodes {
		state := cib.NodeState(doc, n.ID)
		if n.Kind != model.Member || !n.Online || state == nil {
			continue
		}
		d, isEnabled := findDevice(devices.On(n.Name), id)
		if !isEnabled || d.CanFence(n.Name) == No {
			continue
		}
		unfencedAt := n.Attributes.Get("#node-unfenced")
		isUnfenced := unfencedAt != "" && unfencedAt != "0"
		if isUnfenced || !d.Unfences {
			members[n.Name] = cib.Incarnation(state)
		}
	}
	return members
}
