package stonith

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/watchdog"
)

// parseSetup parses the arguments of "pcs stonith sbd device setup".
func parseSetup(c *console.Call) (devices []string, t sbd.Timeouts, err error) {
	var plain []string
	for _, w := range c.Args {
		if d, ok := strings.CutPrefix(w, "device="); ok {
			devices = append(devices, d)
		} else {
			plain = append(plain, w)
		}
	}
	pairs, err := grammar.ParsePairs(plain)
	if err != nil {
		return nil, t, err
	}
	if len(devices) == 0 {
		return nil, t, console.Fail("No device defined")
	}
	t = sbd.DefaultTimeouts
	timeouts := map[string]*time.Duration{"watchdog-timeout": &t.Watchdog, "allocate-timeout": &t.Allocate, "loop-timeout": &t.Loop, "msgwait-timeout": &t.MsgWait}
	hasMsgWait := false
	for _, p := range pairs {
		timeout, known := timeouts[p.Name]
		if !known {
			return nil, t, console.Fail("invalid option '%s', allowed options are: 'allocate-timeout', 'loop-timeout', 'msgwait-timeout', 'watchdog-timeout'", p.Name)
		}
		n, err := strconv.ParseUint(p.Value, 10, 31)
		if err != nil {
			return nil, t, console.Fail("'%s' is not a valid %s value, use a non-negative integer", p.Value, p.Name)
		}
		*timeout = time.Duration(n) * time.Second
		hasMsgWait = hasMsgWait || p.Name == "msgwait-timeout"
	}
	if !hasMsgWait {
		t.MsgWait = max(t.MsgWait, 2*t.Watchdog)
	}
	return devices, t, nil
}

// sbdDeviceSetup implements "pcs stonith sbd device setup".
func sbdDeviceSetup(ctx context.Context, c *console.Call) error {
	devices, timeouts, err := parseSetup(c)
	if err != nil {
		return err
	}
	if err := timeouts.Validate(); err != nil { // --force overrides this, so that a new disk can match existing ones
		if !c.Has("--force") {
			return console.Fail("%v; nothing was changed. Use --force to override", err)
		}
		c.Report(report.NewWarning("SBD_TIMEOUTS_UNSAFE", err.Error()))
	} else {
		for _, warning := range watchdog.WithLocalCorosync(c.Root, fence.Timeouts{Disk: timeouts}).Check() {
			c.Report(warning)
		}
	}
	plural := ""
	if len(devices) > 1 {
		plural = "s"
	}
	var open []*volume.Volume
	defer func() {
		for _, v := range open {
			_ = v.Close() // the writes are already on disk
		}
	}()
	for _, d := range devices {
		v, err := volume.Open(c.Root.Join(d))
		if err == nil {
			open = append(open, v)
			err = v.CheckUsable()
		}
		if err != nil {
			return console.Fail("Initialization of device%s %s failed: %s: %s; nothing was changed", plural, report.Quote(devices), d, console.PathReason(err))
		}
	}
	yes, err := cluster.ConfirmAction(ctx, c, fmt.Sprintf("All current content on device(s) %s will be overwritten", report.Quote(devices)))
	if err != nil || !yes {
		return err
	}
	c.Report(report.NewInfo("SBD_DEVICE_INITIALIZATION_STARTED", fmt.Sprintf("Initializing device%s %s...", plural, report.Quote(devices))))
	for i, v := range open {
		if err := v.Create(sbd.NewHeader(v.SectorSize, timeouts, volume.NewUUID())); err != nil {
			return console.Fail("Initialization of device%s %s failed: %s: %v. Its previous contents may be lost. Run the command again when the disk is writable",
				plural, report.Quote(devices), devices[i], err)
		}
	}
	c.Report(report.NewInfo("SBD_DEVICE_INITIALIZATION_SUCCESS", fmt.Sprintf("Device%s initialized successfully", plural)))
	return nil
}

// sbdMessage implements "pcs stonith sbd device message".
func sbdMessage(ctx context.Context, c *console.Call) error {
	device, node, arg := c.Args[0], c.Args[1], c.Args[2]
	if node == "LOCAL" { // sbd's name for the local node
		node = volume.Hostname()
	}
	message, ok := sbd.ParseMessage(arg)
	if !ok {
		types := []string{"clear", "crashdump", "exit", "off", "reset", "test"}
		return console.Fail("'%s' is not a valid message type value, use %s", arg, report.Quote(types))
	}
	description := fmt.Sprintf("write the message '%s' to the slot of %s on %s", arg, node, device)
	err := c.RunStep(ctx, description, nil, func() error {
		return volume.Send(ctx, []string{c.Root.Join(device)}, node, sbd.Mail{Message: message, From: volume.Hostname()})
	})
	if errors.Is(err, volume.ErrNoSlot) {
		err = fmt.Errorf("the node has no slot on the device. Its cluster services were never started with this device, or its name is " +
			"spelled differently (see 'pcs stonith sbd status --full')")
	}
	if err != nil {
		return console.Fail("Unable to set message '%s' for node '%s' on device '%s': %v", arg, node, device, err)
	}
	if message == sbd.Test && !c.DryRun() {
		warnUnread(c, device, node)
	}
	return nil
}

// warnUnread prints a warning if the node has not read the test message in its slot.
func warnUnread(c *console.Call, device, node string) {
	v, err := volume.Open(c.Root.Join(device))
	if err != nil {
		return // skip the check; the message itself was written successfully
	}
	defer v.Close()
	if unread, err := v.HasUnreadTest(node); err == nil && unread {
		c.Report(report.NewWarning("SBD_MESSAGE_UNREAD", fmt.Sprintf("Node '%s' has not read the message: its cluster services are not running, or it cannot "+
			"read the device. It cannot be reset through the device. A node that loses both the device and the other nodes is reset by its watchdog", node)))
	}
}

// printSBDDisks prints the slots of this node's SBD disks in the format of sbd(8). With --full, it also prints the
// headers.
func printSBDDisks(ctx context.Context, c *console.Call) error {
	settings, err := watchdog.Load(c.Root)
	if err != nil || !settings.Enabled {
		return err
	}
	show := func(title, path, command string) {
		var out bytes.Buffer
		env := c.Env
		env.Stdout = &out
		if status, _ := tools.Run(ctx, nil, env, "sbd", []string{"-d", path, command}); status != 0 {
			out.Reset()
			out.WriteString("<unknown>")
		}
		fmt.Fprintf(c.Stdout, "\n%s on device '%s':\n%s\n", title, path, out.String())
	}
	for _, path := range settings.Disks {
		show("Messages list", path, "list")
		if c.Has("--full") {
			show("SBD header", path, "dump")
		}
	}
	return nil
}

// sbdConfigDisks prints the SBD disks of each node. It prints nothing if no node has any.
func sbdConfigDisks(c *console.Call, targets []*client.Target, files map[string][]conf.Attr) {
	disksOf := func(node string) string {
		for _, a := range slices.Backward(files[node]) {
			if a.Name == "SBD_DEVICE" {
				return a.Value
			}
		}
		return ""
	}
	if !slices.ContainsFunc(targets, func(t *client.Target) bool { return disksOf(t.Name) != "" }) {
		return
	}
	fmt.Fprint(c.Stdout, "\nDevices:\n")
	for _, t := range targets {
		value := "<unknown>"
		if disks := disksOf(t.Name); disks != "" {
			value = `"` + disks + `"`
		}
		fmt.Fprintf(c.Stdout, "  %s: %s\n", t.Name, value)
	}
}
