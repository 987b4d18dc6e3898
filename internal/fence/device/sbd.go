package device

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/ctxtime"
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
	disks, err := r.sbdDisks(d)
	if err != nil {
		return failure(err.Error())
	}
	slotName := cmp.Or(d.Params["plug"], d.Params["port"])
	if isDynamicPlug(slotName) {
		slotName = d.Plug(target)
	}
	if message, writes := sbdMessages[action]; writes {
		return r.sendSBDMessage(ctx, d, disks, slotName, message)
	}
	slots, err := r.readSBDSlots(disks)
	if err != nil {
		return failure(err.Error())
	}
	switch action {
	case "monitor":
		return result{}
	case "list":
		var names strings.Builder
		for _, s := range slots {
			fmt.Fprintf(&names, "%s,\n", s.Node)
		}
		return result{out: names.String()}
	case fence.Status:
		return sbdStatus(slots, slotName, len(disks))
	}
	return failure(fmt.Sprintf("the built-in %s does not support the action %q", builtin.SBDAgent, action))
}

// sendSBDMessage waits for the device's delay, writes a message to the named slot, and waits until it has taken effect.
func (r *Runner) sendSBDMessage(
	ctx context.Context, d fence.Device, disks []string, slotName string, message sbd.Message,
) result {
	if message.Fatal() && builtin.FenceTrue(d.Params["crashdump"]) {
		message = sbd.Crashdump
	}
	if !ctxtime.Sleep(ctx, durationParam(d, "delay", 0)) {
		return failure(ctx.Err().Error())
	}
	paths := make([]string, len(disks))
	for i, path := range disks {
		paths[i] = r.root.Join(path)
	}
	if err := volume.Send(ctx, paths, slotName, sbd.Mail{Message: message, From: volume.Hostname()}); err != nil {
		return failure(err.Error())
	}
	return result{}
}

// sbdStatus reports a node as off if enough of its disks have a fence message for it. One disk of three is not enough,
// because a restarted node clears the message only on the disks that it can read.
func sbdStatus(slots []volume.Slot, slotName string, disks int) result {
	delivered := 0
	for _, s := range slots {
		if sbd.SameNode(s.Node, slotName) && s.Message.Fatal() {
			delivered++
		}
	}
	if sbd.HasWriteQuorum(delivered, disks) {
		return result{code: exitOff, reason: "the node was sent a fence message and has not restarted since"}
	}
	return result{}
}

// readSBDSlots returns the allocated slots of all disks. It fails if too few disks are readable to fence a node.
func (r *Runner) readSBDSlots(disks []string) ([]volume.Slot, error) {
	var all []volume.Slot
	var errs []error
	for _, path := range disks {
		slots, err := readSlotsOfDisk(r.root.Join(path))
		all = append(all, slots...)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
	}
	if readable := len(disks) - len(errs); !sbd.HasWriteQuorum(readable, len(disks)) {
		return nil, errors.Join(errs...)
	}
	return all, nil
}

func readSlotsOfDisk(path string) ([]volume.Slot, error) {
	v, err := volume.Open(path)
	if err != nil {
		return nil, err
	}
	slots, err := v.Slots()
	return slots, errors.Join(err, v.Close())
}
