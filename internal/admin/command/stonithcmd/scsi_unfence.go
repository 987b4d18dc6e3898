package stonithcmd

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

// UnfenceDisks gives this node access to the disks that are added to a SCSI fence device. pcs sends it to each node
// before it changes the device.
type UnfenceDisks struct{ Update device.DiskUpdate }

// Call implements DaemonCall.
func (r UnfenceDisks) Call(ctx context.Context, root paths.Root) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, unfenceTimeout)
	defer cancel()
	fenced, err := r.Update.Unfence(ctx, root)
	var status *device.DiskStatusError
	switch {
	case errors.As(err, &status):
		return nil, command.Errorf("STONITH_UNFENCING_DEVICE_STATUS_FAILED",
			report.Payload{"device": status.Disk, "reason": status.Reason},
			"Unfencing failed, because the status of disk '%s' is unknown: %s", status.Disk, status.Reason)
	case err != nil:
		return nil, command.Errorf("STONITH_UNFENCING_FAILED", report.Payload{"reason": err.Error()},
			"Unfencing failed: %v", err)
	case len(fenced) > 0:
		return report.List{report.NewInfo("STONITH_UNFENCING_SKIPPED_DEVICES_FENCED",
			"Unfencing was skipped, because this node is fenced from "+report.Quote(fenced)).
			With(report.Payload{"devices": fenced})}, nil
	}
	return nil, nil
}

// The commands run an agent as root, so they are refused to users who are subject to ACLs.
var _ = command.Declare(command.Plain, func(r *UnfenceDisks) command.Descriptor {
	u := &r.Update
	unfence := func(name, agent string, plug param.Param) command.API {
		return command.NewAPI(name, auth.Write, command.SetParam(&u.Agent, agent), plug.Untyped(),
			param.List("original_devices", &u.Original).Untyped(),
			param.Custom("updated_devices", api.ParamJSON, r.readUpdated)).RequireWholeCIB().RunInDaemon()
	}
	scsi := unfence("scsi.unfence_node", "fence_scsi", command.NodeParam(&u.Plug))
	scsi.PathV1 = "scsi-unfence-node/v2"
	return command.Descriptor{API: []command.API{scsi, unfence("scsi.unfence_node_mpath", "fence_mpath", param.ID("key", &u.Plug))}}
})

// readUpdated rejects paths with commas. The agent splits its device list at commas, so such a path could make an
// already fenced disk look like a newly added one.
func (r *UnfenceDisks) readUpdated(p *param.Values, name string) {
	r.Update.Updated = p.List(name)
	if slices.ContainsFunc(r.Update.Updated, func(disk string) bool { return strings.Contains(disk, ",") }) {
		p.WrongType(name, "list of paths without commas")
	}
}
