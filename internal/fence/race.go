package fence

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// A power device ends a fence race, because the loser is off before its delay has passed. A fabric device leaves the
// loser running, and the loser would then cut the winner off too. A node that has waited therefore reads its own status
// on such a device first. This assumes that the device acts within the delay.

// UnfencingDevices returns the IDs of the devices of the node's latest unfencing, if the ledger has one.
func UnfencingDevices(doc *cib.Document, node string) []string {
	if !MayUnfence(doc) {
		return nil
	}
	for _, r := range slices.Backward(Records(doc)) {
		if r.isUnfencingOf(node) {
			return strings.Split(r.Device, ",")
		}
	}
	return nil
}

// mayHaveLostRace reports whether the executor of r must check that the device has not cut it off during the delay.
//
// A SCSI device needs no check, because it accepts a preemption only from a registered node. Its status is also "off"
// for all nodes after an array has lost its registrations, and a fencing must still succeed then.
func (p *Plan) mayHaveLostRace(r Run) bool {
	obeysCutOffNode := r.Device.Unfences && !slices.Contains(SCSIAgents, r.Device.Agent)
	return r.DelayMS > 0 && obeysCutOffNode && slices.Contains(p.req.OwnFabrics, r.Device.ID)
}
