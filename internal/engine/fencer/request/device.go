package request

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// UseDevice runs a fence device action that does not fence a node: monitor, list, check, identify or add-disk.
func (h *Handler) UseDevice(ctx context.Context, r api.FenceDeviceRequest) (result api.FenceDeviceResult, err error) {
	doc, now := h.opts.Cluster.Document(), time.Now().Unix()
	devices := fence.DevicesOf(doc, now).On(h.opts.NodeName)
	at := slices.IndexFunc(devices, func(d fence.Device) bool { return d.ID == r.Device })
	if at < 0 {
		return result, apiErrorf(api.CodeNotFound, "fence device '%s' does not exist or is disabled", r.Device)
	}
	device := devices[at]
	if r.Do == api.DeviceAddDisk { // the DC chooses the node that runs the device, so a ban on this one does not matter
		return result, h.addDisks(ctx, device, r)
	}
	if device.Banned[h.opts.NodeName] {
		return result, apiErrorf(api.CodeNotFound, "fence device '%s' is not allowed to run on %s",
			r.Device, h.opts.NodeName)
	}
	timeout := cmp.Or(time.Duration(r.Timeout)*time.Second, option.Read(doc, now).Duration("fencing-timeout"))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)() // no agent may outlive cluster services
	switch runner := h.opts.Devices; r.Do {
	case api.DeviceMonitor:
		err = runner.Query(ctx, device, timeout)
	case api.DeviceList:
		result.Targets, err = runner.Targets(ctx, device, timeout)
	case api.DeviceIdentify:
		result.GUID, err = runner.SystemGUID(ctx, device, timeout)
	case api.DeviceCheck:
		result.CanFence, err = runner.CanFence(ctx, device, r.Node, timeout)
	default:
		err = fmt.Errorf("unknown action %q", r.Do)
	}
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		err = &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	return result, err
}

// addDisks unfences a member on the given disks only.
func (h *Handler) addDisks(ctx context.Context, device fence.Device, r api.FenceDeviceRequest) error {
	// An agent reads one parameter from each line, so a line break would add another.
	isInvalid := func(disk string) bool { return disk == "" || strings.ContainsAny(disk, "\r\n") }
	switch {
	case !slices.Contains(fence.SCSIAgents, device.Agent):
		return apiErrorf(api.CodeInvalid, "fence device '%s' does not use SCSI reservations", device.ID)
	case len(r.Disks) == 0 || slices.ContainsFunc(r.Disks, isInvalid):
		return apiErrorf(api.CodeInvalid, "disks must be a list of paths")
	}
	return h.requestFencing(ctx, controller.FenceRequest{
		Target:    r.Node,
		Action:    fence.On,
		Client:    "pcs",
		TimeoutMS: int64(r.Timeout) * 1000,
		Device:    device.ID,
		Disks:     strings.Join(r.Disks, ","),
	})
}
