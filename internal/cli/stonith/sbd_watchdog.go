package stonith

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/fence/watchdog"
)

func sbdWatchdogList(_ context.Context, c *console.Call) error {
	found := watchdog.List(c.Root)
	if len(found) == 0 {
		fmt.Fprintln(c.Stderr, "No available watchdog")
		return nil
	}
	fmt.Fprintln(c.Stdout, "Available watchdog(s):")
	for _, name := range found {
		fmt.Fprintf(c.Stdout, "  %s\n", name)
	}
	return nil
}

// sbdWatchdogsJSON implements "pcs stonith sbd watchdog list_json", which the pcsd web UI calls.
func sbdWatchdogsJSON(_ context.Context, c *console.Call) error {
	list := map[string]watchdog.Info{}
	for _, name := range watchdog.List(c.Root) {
		list[name] = watchdog.Describe(c.Root, name)
	}
	data, err := json.Marshal(list)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Stdout, string(data))
	return nil
}

// testTimeout is the time after which a watchdog under test should reset the machine.
const testTimeout = 5 * time.Second

// sbdWatchdogTest implements "pcs stonith sbd watchdog test". It arms the watchdog and does not feed it, so a working
// watchdog resets the machine.
func sbdWatchdogTest(ctx context.Context, c *console.Call) error {
	yes, err := cluster.ConfirmAction(ctx, c, "This operation is expected to force-reboot this system without following any shutdown procedures")
	if err != nil || !yes {
		return err
	}
	fmt.Fprintln(c.Stderr, "System will reset shortly")
	found := watchdog.List(c.Root)
	device := watchdog.Default
	switch {
	case len(c.Args) == 1:
		device = c.Args[0]
	case len(found) > 1:
		return console.Fail("Multiple watchdog devices available, therefore, watchdog which should be tested has to be specified.")
	case len(found) == 0:
		return console.Fail("Unable to initialize test of the watchdog: this node has no watchdog; nothing was changed")
	default:
		device = found[0]
	}
	wd, err := watchdog.Open(machine.Or(c.Machine), c.Root, watchdog.Settings{Device: device, Timeout: testTimeout})
	if err != nil {
		return console.Fail("Unable to initialize test of the watchdog: %v", err)
	}
	select {
	case <-time.After(2 * testTimeout):
		_ = wd.Disarm() // the watchdog is not working, so an error does not matter
	case <-ctx.Done():
		if err := wd.Disarm(); err != nil {
			return console.Fail("the watchdog cannot be stopped and may reset this machine: %v", err)
		}
		return ctx.Err()
	}
	return console.Fail("System should have been reset already")
}
