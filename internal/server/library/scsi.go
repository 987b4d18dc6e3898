package library

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/fence/device"
)

// unfenceTimeout limits the total duration of all agent calls of one command.
const unfenceTimeout = 2 * time.Minute

// scsiCommands returns the commands that pcs sends to each node before it adds disks to a SCSI fence device. They run
// an agent as root, so they are refused to users who are subject to ACLs.
func scsiCommands() []Command {
	const disks = " original_devices updated_devices"
	return inV1(auth.Write, []Command{
		{Name: "scsi.unfence_node", PathV1: "scsi-unfence-node/v2", NeedsWholeCIB: true, Params: "node" + disks,
			direct: unfenceDisks("fence_scsi", "node")},
		{Name: "scsi.unfence_node_mpath", NeedsWholeCIB: true, Params: "key" + disks, direct: unfenceDisks("fence_mpath", "key")},
	})
}

func unfenceDisks(agent, plugParameter string) directFunc {
	return func(ctx context.Context, root paths.Root, p *params) (any, error) {
		update := device.DiskUpdate{Agent: agent, Plug: p.id(plugParameter),
			Original: p.list("original_devices"), Updated: p.list("updated_devices")}
		// The agent splits its device list at commas. A path with a comma could make an already fenced disk look like a
		// newly added one.
		if slices.ContainsFunc(update.Updated, func(disk string) bool { return strings.Contains(disk, ",") }) {
			p.wrongType("updated_devices", "list of paths without commas")
		}
		if p.err != nil {
			return nil, p.err
		}
		ctx, cancel := context.WithTimeout(ctx, unfenceTimeout)
		defer cancel()
		fenced, err := update.Unfence(ctx, root)
		var status *device.DiskStatusError
		switch {
		case errors.As(err, &status):
			return nil, command.Errorf("STONITH_UNFENCING_DEVICE_STATUS_FAILED", report.Payload{"device": status.Disk, "reason": status.Reason},
				"Unfencing failed, because the status of disk '%s' is unknown: %s", status.Disk, status.Reason)
		case err != nil:
			return nil, command.Errorf("STONITH_UNFENCING_FAILED", report.Payload{"reason": err.Error()}, "Unfencing failed: %v", err)
		case len(fenced) > 0:
			return report.List{report.NewInfo("STONITH_UNFENCING_SKIPPED_DEVICES_FENCED",
				"Unfencing was skipped, because this node is fenced from "+report.Quote(fenced)).With(report.Payload{"devices": fenced})}, nil
		}
		return nil, nil
	}
}
