package library

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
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
	return []Command{
		localCommand(command.API{Name: "scsi.unfence_node", PathV1: "scsi-unfence-node/v2", Need: auth.Write,
			NeedsWholeCIB: true},
			func() localCall {
				update := &device.DiskUpdate{Agent: "fence_scsi"}
				return unfenceCall(update, param.ID("node", &update.Plug).Refers("node"))
			}),
		localCommand(command.API{Name: "scsi.unfence_node_mpath", Need: auth.Write, NeedsWholeCIB: true}, func() localCall {
			update := &device.DiskUpdate{Agent: "fence_mpath"}
			return unfenceCall(update, param.ID("key", &update.Plug))
		}),
	}
}

func unfenceCall(update *device.DiskUpdate, plug param.Param) localCall {
	return localCall{
		params: []param.Param{plug.Untyped(), param.List("original_devices", &update.Original).Untyped(),
			param.Custom("updated_devices", api.ParamJSON, func(p *param.Values, name string) {
				// The agent splits its device list at commas. A path with a comma could make an already fenced disk
				// look like a newly added one.
				update.Updated = p.List(name)
				if slices.ContainsFunc(update.Updated, func(disk string) bool { return strings.Contains(disk, ",") }) {
					p.WrongType(name, "list of paths without commas")
				}
			})},
		direct: func(ctx context.Context, root paths.Root) (any, error) { return unfenceDisks(ctx, root, *update) },
	}
}

func unfenceDisks(ctx context.Context, root paths.Root, update device.DiskUpdate) (any, error) {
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
