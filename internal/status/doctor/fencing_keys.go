package doctor

import (
	"slices"
	"strconv"

	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

const refusedKeySummary = "The fence device %s cannot fence a node, because it may remove the wrong reservation key"

// checkReservationKeys finds the nodes that a fencing by SCSI reservations can miss, because their position in the node list or
// the device's parameters have changed.
//
// A later unfencing by release 0.4.0 leaves a warning. The agent reports success without registering a node if the disk is reserved under
// the node's new key, so the record of that unfencing proves nothing.
func checkReservationKeys(in Cluster, c *model.Cluster) []finding.Finding {
	devices := slices.DeleteFunc(slices.Clone(fence.DevicesOf(in.CIB, in.Now.Unix()).On("")), func(d fence.Device) bool { return !d.Unfences })
	if len(devices) == 0 || !c.Config.Fencing {
		return nil
	}
	var found []finding.Finding
	records := fence.Records(in.CIB)
	for i, listed := range in.Corosync.Nodes() {
		at := slices.IndexFunc(c.Nodes, func(n *model.Node) bool { return n.Kind == model.Member && n.ID == strconv.Itoa(int(listed.ID)) })
		if at < 0 {
			continue
		}
		n, position := c.Nodes[at], i+1
		former := formerPosition(records, n.Name, position)
		for _, d := range devices {
			isRefused := (n.Online || n.Unclean) && slices.Contains(fence.OutdatedKeys(in.CIB, n.Name, position), d.ID)
			if former == 0 || !d.KeyFollowsPosition() || d.CanFence(n.Name) == fence.No {
				if isRefused {
					found = append(found, changedKey(d.ID, n.Name))
				}
				continue
			}
			f := finding.FenceKeyOutdated.Warningf("The fence device %s may use the wrong reservation key for a node", d.ID).
				WithEvidence("%s has moved from position %d to %d in the node list, and an unfencing can succeed without registering its new key",
					n.Name, former, position)
			if isRefused {
				f = finding.FenceKeyOutdated.Errorf(refusedKeySummary, d.ID).
					WithEvidence("%s was unfenced at position %d in the node list, but a fencing removes the key for position %d",
						n.Name, former, position)
			}
			found = append(found, f.ForResource(d.ID).OnNodes(n.Name).WithFix("while all nodes are online, run 'pcs stonith update %s key_value=hash', "+
				"which restarts the resources that require unfencing. Set key_value=hash on new devices too", shellWord(d.ID)))
		}
	}
	return found
}

// changedKey returns the finding for a node whose key the device's parameters have changed.
func changedKey(device, node string) finding.Finding {
	return finding.FenceKeyOutdated.Errorf(refusedKeySummary, device).ForResource(device).OnNodes(node).
		WithEvidence("pcmk_host_map, plug, key or key_value now selects another key for %s than at its last unfencing", node).
		WithFix("restore the parameter. To change the key instead, choose one that no node has had, and reboot %s", node)
}

// formerPosition returns the latest position, other than the current one, at which a node was unfenced. It returns 0 if
// there is none.
func formerPosition(records []fence.Record, node string, current int) int {
	for _, r := range slices.Backward(records) {
		if r.Target == node && r.Action == fence.On && r.State == fence.Success && r.Position > 0 && r.Position != current {
			return r.Position
		}
	}
	return 0
}
