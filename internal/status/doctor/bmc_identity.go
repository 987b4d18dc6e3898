package doctor

import (
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

// A BMC reports the GUID of its machine, which Linux shows as the product UUID. Some BMCs report an unrelated GUID, and some
// machines share a placeholder. Only a GUID that identifies exactly one node therefore proves anything.

// BMCTargets returns the target of each device that controls the machine of one cluster node, by device ID.
func BMCTargets(doc *cib.Document, node string, now int64) map[string]string {
	targets := map[string]string{}
	for _, d := range fence.DevicesOf(doc, now).On(node) {
		nodes := slices.DeleteFunc(cib.ClusterNodeNames(doc), func(name string) bool { return d.Covers(name) != fence.Yes })
		if d.ControlsOneMachine() && len(nodes) == 1 {
			targets[d.ID] = nodes[0]
		}
	}
	return targets
}

// checkBMCIdentities finds the devices whose BMC belongs to another node than their target. A BMC that matches no
// node is noted only if this cluster's hardware is known to report usable GUIDs.
func checkBMCIdentities(nodes []Node) (found []finding.Finding) {
	var unmatched []finding.Finding
	hasMatch := false
	for _, reporter := range nodes {
		for _, bmc := range reporter.Readiness.BMCs {
			switch owner := ownerOf(bmc, nodes); owner {
			case bmc.Target:
				hasMatch = true
			case "":
				if !slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == bmc.Target && n.Facts != nil }) {
					continue // the target may be rebooting, and then has not said what its GUID is
				}
				unmatched = append(unmatched, finding.FenceWrongMachine.Notef("The fence device %s is not known to control %s", bmc.Device, bmc.Target).
					ForResource(bmc.Device).WithEvidence("its BMC reports the system GUID %s, which identifies no node, although other BMCs identify theirs", bmc.GUID).
					WithFix("check the parameter ip; see: pcs stonith config %s", bmc.Device))
			default:
				found = append(found, finding.FenceWrongMachine.Errorf("The fence device %s controls %s instead of %s", bmc.Device, owner, bmc.Target).
					ForResource(bmc.Device).OnNodes(bmc.Target, owner).WithEvidence("its BMC reports the system GUID of %s", owner).
					WithFix("set the parameter ip of %s to the address of the BMC of %s; see: pcs stonith config %[1]s", bmc.Device, bmc.Target))
			}
		}
	}
	if hasMatch {
		found = append(found, unmatched...)
	}
	return found
}

// ownerOf returns the node that a BMC's GUID identifies, or "". If the target has sent no facts, it may have the same GUID.
func ownerOf(bmc api.BMCFact, nodes []Node) string {
	var owners []string
	spellings := fence.GUIDSpellings(bmc.GUID)
	for _, n := range nodes {
		isKnown := n.Facts != nil && len(n.Facts.MachineIDs) > 0
		if !isKnown && n.Name == bmc.Target {
			return ""
		}
		if isKnown && slices.ContainsFunc(n.Facts.MachineIDs, func(id string) bool { return slices.Contains(spellings, id) }) {
			owners = append(owners, n.Name)
		}
	}
	if len(owners) != 1 {
		return ""
	}
	return owners[0]
}
