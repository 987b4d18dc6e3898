package rollout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/store"
	"gpcs/internal/fence"
)

// checkReservationKeys returns a warning for each fence device whose keys change with the node list.
//
// The removal does not unfence the affected nodes, because that can fail unnoticed. fence_scsi reports success without
// registering a node if the disk is reserved under the node's new key. The removed node often holds that reservation.
func (r *nodeRemoval) checkReservationKeys(ctx context.Context, before, after []string) report.List {
	shifted := slices.DeleteFunc(slices.Clone(after), func(name string) bool {
		return slices.Index(before, name) == slices.Index(after, name)
	})
	if len(shifted) == 0 {
		return nil
	}
	doc, err := r.Peers.Local().CIB(ctx, true)
	if err != nil {
		// The registrations stay on the disks while the cluster is stopped.
		if doc, err = readStoredCIB(r.Root.CIBDir()); err != nil {
			return nil
		}
	}
	var reports report.List
	for _, d := range fence.DevicesOf(doc, time.Now().Unix()).On("") {
		nodes := slices.DeleteFunc(slices.Clone(shifted), func(name string) bool { return d.CanFence(name) == fence.No })
		if !d.Unfences || !d.KeyFollowsPosition() || len(nodes) == 0 {
			continue
		}
		reports = append(reports, report.NewWarning("SCSI_KEYS_OUTDATED", fmt.Sprintf("This removal changes the position of %s in the "+
			"node list, from which fence device '%s' derives the reservation keys. The device then cannot fence those nodes reliably, "+
			"so their resources may not fail over. Unfencing the nodes again does not reliably fix that. Run 'pcs stonith update %s key_value=hash' "+
			"while all remaining nodes are online. That command restarts the resources that require unfencing",
			report.Quote(nodes), d.ID, edit.ShellQuote(d.ID))).With(report.Payload{"resource_id": d.ID, "node_list": nodes}))
	}
	return reports
}

func readStoredCIB(dir string) (*cib.Document, error) {
	data, err := store.Newest(dir)
	if err != nil {
		return nil, err
	}
	return cib.Parse(data)
}
