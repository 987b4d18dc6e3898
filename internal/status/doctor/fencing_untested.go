package doctor

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

// checkUnusedDevices returns a note about the fence devices that no recorded fencing has used. A device that passes its
// status test can still lack the permission to power off, or control the wrong machine.
func checkUnusedDevices(in Cluster, c *model.Cluster) []finding.Finding {
	if in.Pacemaker || !c.Config.Fencing || len(in.Corosync.NodeNames()) < 2 {
		return nil
	}
	records := fence.Records(in.CIB)
	var unused []string
	for _, d := range fence.DevicesOf(in.CIB, in.Now.Unix()).On("") {
		usedDevice := func(r fence.Record) bool {
			return r.IsCompletedFencing() && slices.Contains(strings.Split(r.Device, ","), d.ID)
		}
		if d.Agent != "fence_watchdog" && !slices.ContainsFunc(records, usedDevice) {
			unused = append(unused, d.ID)
		}
	}
	if len(unused) == 0 {
		return nil
	}
	f := finding.FenceUntested.Notef("There is no record that a node was fenced with %s", joinNames(unused)).
		WithEvidence("the cluster's fencing records show no successful reboot or power-off with these devices")
	if fence.MayLackOlder(records) {
		since := time.UnixMilli(records[0].CompletedMS).In(in.Now.Location()).Format(time.DateTime)
		f = finding.FenceUntested.Notef("No node was fenced with %s since %s", joinNames(unused), since).
			WithEvidence("only the latest %d records were checked; 'pcs stonith ledger' lists older ones", len(records))
	}
	f.Resources = unused
	return []finding.Finding{f.WithFix("when an outage is acceptable, test each device with 'pcs stonith fence NODE' " +
		"or 'pcs cluster drill --scenarios fence'. Both reboot nodes")}
}
