package device

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// DiskUpdate describes a change to the disk list of a SCSI fence device that this host has to apply.
type DiskUpdate struct {
	Agent             string // fence_scsi or fence_mpath
	Plug              string // the node name for fence_scsi, or the reservation key for fence_mpath
	Original, Updated []string
}

// DiskStatusError means that the agent cannot tell whether this host is fenced from a disk.
type DiskStatusError struct{ Disk, Reason string }

func (e *DiskStatusError) Error() string { return "get status of " + e.Disk + ": " + e.Reason }

// Unfence gives this host access to the added disks. If the host is fenced from any disk that remains in the device,
// Unfence changes nothing and returns those disks, because a fenced host must not gain access to others.
func (u DiskUpdate) Unfence(ctx context.Context, root paths.Root) (fenced []string, err error) {
	var kept, added []string
	for _, disk := range slices.Compact(slices.Sorted(slices.Values(u.Updated))) {
		if slices.Contains(u.Original, disk) {
			kept = append(kept, disk)
		} else {
			added = append(added, disk)
		}
	}
	if len(added) == 0 {
		return nil, nil
	}
	for _, disk := range kept {
		switch res := u.call(ctx, root, "status", disk); res.code {
		case exitOK:
		case exitOff:
			fenced = append(fenced, disk)
		default:
			return nil, &DiskStatusError{Disk: disk, Reason: res.reason}
		}
	}
	if len(fenced) > 0 {
		return fenced, nil
	}
	if res := u.call(ctx, root, "on", added...); !res.ok() {
		return nil, errors.New(res.reason)
	}
	return nil, nil
}

// call runs one action of the installed agent on the given disks. The arguments contain no secret.
func (u DiskUpdate) call(ctx context.Context, root paths.Root, action string, disks ...string) result {
	path, err := catalog.Finder{Root: root}.Program(metadata.Name{Standard: "stonith", Type: u.Agent})
	if err != nil {
		return failure(fmt.Sprintf("agent %s is not installed", u.Agent))
	}
	cmd := launch.Command(path, "--action="+action, "--devices="+strings.Join(disks, ","), "--plug="+u.Plug)
	cmd.Env = catalog.Environment(serviceName)
	cmd.Dir = "/"
	cmd.Setsid = true
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	err = cmd.Run(ctx)
	switch {
	case err == nil:
		return result{}
	case ctx.Err() != nil:
		return failure(interruptionReason(ctx, u.Agent))
	}
	code, _ := launch.ExitCode(err) // -1 after a signal
	return result{code: max(code, exitFailed), reason: lastLine(out.String(), err.Error())}
}
