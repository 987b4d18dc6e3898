package device

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/watchdog"
)

// sbdDisks returns the paths of the shared disks of a fence_sbd device. These are the disks in its devices parameter
// or, if that is empty, the disks in this node's SBD configuration.
func (r *Runner) sbdDisks(d fence.Device) ([]string, error) {
	if own := conf.SBDDisks(d.Params["devices"]); len(own) > 0 {
		return own, nil
	}
	s, err := watchdog.Load(r.root)
	if err == nil && len(s.Disks) == 0 {
		err = errors.New("the fence device has no 'devices' parameter, and no SBD disk is configured on this node")
	}
	return s.Disks, err
}

// sbdMessages maps an action to the message that fence_sbd writes for it.
var sbdMessages = map[string]sbd.Message{fence.Reboot: sbd.Reset, fence.Off: sbd.Off, fence.On: sbd.Clear}

// runBuiltinSBD runs a fence action on the SBD disks, and returns the exit status that fence_sbd would return. It is
// used if fence_sbd is not installed.
func (r *Runner) runBuiltinSBD(ctx context.Context, d fence.Device, action, target string) result {
	failed := func(err error) result { return result{code: exitFailed, reason: err.Error()} }
	disks, err := r.sbdDisks(d)
	if err != nil {
		return failed(err)
	}
	plug := cmp.Or(d.Params["plug"], d.Params["port"])
	if plug == "" || plug == "dynamic" {
		plug = d.Plug(target)
	}
	if m, writes := sbdMessages[action]; writes {
		if m.Fatal() && builtin.FenceTrue(d.Params["crashdump"]) {
			m = sbd.Crashdump
		}
		if !sleep(ctx, durationParam(d, "delay", 0)) {
			return failed(ctx.Err())
		}
		paths := make([]string, len(disks))
		for i, path := range disks {
			paths[i] = r.root.Join(path)
		}
		if err := volume.Send(ctx, paths, plug, sbd.Mail{Message: m, From: volume.Hostname()}); err != nil {
			return failed(err)
		}
		return result{}
	}
	slots, err := r.slots(disks)
	if err != nil {
		return failed(err)
	}
	switch action {
	case "list":
		var names strings.Builder
		for _, s := range slots {
			fmt.Fprintf(&names, "%s,\n", s.Node)
		}
		return result{out: names.String()}
	case fence.Status:
		delivered := 0 // a restarted node clears the message on the disks that it can read
		for _, s := range slots {
			if sbd.SameNode(s.Node, plug) && s.Message.Fatal() {
				delivered++
			}
		}
		if sbd.Delivered(delivered, len(disks)) {
			return result{code: exitOff, reason: "the node was sent a fence message and has not restarted since"}
		}
	case "monitor":
	default:
		return failed(fmt.Errorf("the built-in %s does not support the action %q", builtin.SBDAgent, action))
	}
	return result{}
}

// slots returns the allocated slots of all disks. It fails if too few disks are readable to fence a node.
func (r *Runner) slots(disks []string) ([]volume.Slot, error) {
	var all []volume.Slot
	var errs []error
	for _, path := range disks {
		v, err := volume.Open(r.root.Join(path))
		if err == nil {
			var found []volume.Slot
			found, err = v.Slots()
			all = append(all, found...)
			err = errors.Join(err, v.Close())
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
	}
	if !sbd.Delivered(len(disks)-len(errs), len(disks)) {
		return nil, errors.Join(errs...)
	}
	return all, nil
}
