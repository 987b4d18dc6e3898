package stonith

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
)

func newStonithSBD() *subcommand.Command {
	local := subcommand.New(command.Descriptor{
		Name:       "stonith sbd local_config_in_json",
		Summary:    "Print this node's SBD configuration as JSON.",
		Permission: auth.Super,
		ReadOnly:   true,
		Hidden:     true,
	}, subcommand.WithoutArgs(sbdLocalConfig))
	watchdogs := subcommand.New(command.Descriptor{
		Name:       "stonith sbd watchdog list_json",
		Summary:    "Print this node's watchdog devices as JSON.",
		Permission: auth.None,
		ReadOnly:   true,
		Hidden:     true,
	}, subcommand.WithoutArgs(sbdWatchdogsJSON))
	return subcommand.Group(command.Descriptor{
		Name:    "stonith sbd",
		Summary: "Manage SBD, which fences a node through its own watchdog.",
	},
		newSBDDevice(), newSBDStatus(), newSBDConfig(),
		subcommand.Group(command.Descriptor{Name: "stonith sbd watchdog", Summary: "List and test watchdog devices."},
			newSBDWatchdogList(), newSBDWatchdogTest(),
			watchdogs,
		),
		local,
	)
}

func newSBDDevice() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "stonith sbd device", Summary: "Manage SBD disks."}, newSBDDeviceSetup(), newSBDDeviceMessage())
}

func newSBDDeviceSetup() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name: "stonith sbd device setup",
		Usage: "device=<path> [device=<path>]... [watchdog-timeout=<integer>] " +
			"[allocate-timeout=<integer>] [loop-timeout=<integer>] [msgwait-timeout=<integer>] [--yes]",
		Summary:    "Initialize disks for SBD.",
		Details:    "Warning: this overwrites the data on the disks. The timeouts are in seconds.",
		Syntax:     command.Options(opt.ForceAsYes, opt.Yes),
		Examples:   []string{"device=/dev/disk/by-id/scsi-sbd1"},
		Permission: auth.Super,
		Exempt:     command.ExemptFromAll("it only formats disks on this host, before a cluster uses them"),
	}, sbdDeviceSetup)
}

func newSBDDeviceMessage() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith sbd device message",
		Usage:      "<device-path> <node> <message-type>",
		Summary:    "Write a message to a node's slot on an SBD disk.",
		Details:    "The message is test, reset, off, crashdump, exit or clear.",
		Examples:   []string{"/dev/disk/by-id/scsi-sbd1 node2 test"},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
		Exempt:     command.Exemptions{API: "it writes as root to any device that the caller names"},
	}, subcommand.Exactly(3, sbdMessage))
}

func newSBDStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith sbd status",
		Usage:      "[--full]",
		Summary:    "Show whether SBD is installed, enabled and running on each node.",
		Details:    "The messages on this node's SBD disks are listed too.",
		Syntax:     command.Options(opt.Full.WithHelp("Also show the disk headers."), opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.WithoutArgs(subcommand.With(sbdTargets, sbdStatus)))
}

func newSBDConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith sbd config",
		Summary:    "Show the SBD configuration.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.WithoutArgs(subcommand.With(sbdTargets, sbdConfig)))
}

func newSBDWatchdogList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith sbd watchdog list",
		Summary:    "List the watchdog devices on this node.",
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
	}, subcommand.WithoutArgs(sbdWatchdogList))
}

func newSBDWatchdogTest() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith sbd watchdog test",
		Usage:      "[<watchdog-path>] [--yes]",
		Summary:    "Test a watchdog device.",
		Details:    "Warning: if the watchdog works, this node resets immediately without a shutdown.",
		Syntax:     command.Options(opt.ForceAsYes, opt.Yes),
		Examples:   []string{"/dev/watchdog"},
		Permission: auth.Super,
		Exempt:     command.ExemptFromAll("it only tests a device of this host, which then resets"),
	}, subcommand.AtMost(1, sbdWatchdogTest))
}

// sbdTargets returns the cluster nodes that are in known-hosts, and warns about the others. It fails if no node is
// known.
func sbdTargets(c *console.Call) ([]*client.Target, error) {
	nodes, err := c.ClusterNodes()
	if err != nil {
		return nil, err
	}
	env, err := c.Rollout()
	if err != nil {
		return nil, err
	}
	targets, unknown := env.Members(nodes, false)
	if len(unknown) > 0 {
		unknown[0] = report.NewWarning(unknown[0].Code, unknown[0].Text)
	}
	return targets, env.Conclude(unknown)
}

// warnSBDQueryFailed warns that a request to a node failed. what describes the requested data.
func warnSBDQueryFailed(c *console.Call, t *client.Target, code, what string, err error) {
	failed := rollout.CallFailed(err)
	c.Report(report.NewWarning(failed.Code, failed.Text))
	c.Report(report.NewWarning(code, fmt.Sprintf("Unable to get %s from node '%s'", what, t.Name)))
}

func sbdStatus(ctx context.Context, c *console.Call, targets []*client.Target) error {
	type service struct{ Installed, Enabled, Running bool }
	type host struct {
		Services map[string]service `json:"services"`
	}
	lines := map[string]string{}
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (host, error) {
		var h host
		err := t.RemoteJSON(ctx, "check_host", nil, &h)
		return h, err
	}, func(t *client.Target, h host, err error) {
		if err != nil {
			warnSBDQueryFailed(c, t, "UNABLE_TO_GET_SBD_STATUS", "status of SBD", err)
			lines[t.Name] = "N/A | N/A | N/A"
			return
		}
		s := h.Services["sbd"]
		lines[t.Name] = yesNo(s.Installed) + " | " + yesNo(s.Enabled) + " | " + yesNo(s.Running)
	})
	fmt.Fprint(c.Stdout, "SBD STATUS\n<node name>: <installed> | <enabled> | <running>\n")
	for _, t := range targets {
		fmt.Fprintf(c.Stdout, "%s: %s\n", t.Name, lines[t.Name])
	}
	return printSBDDisks(ctx, c)
}

func yesNo(is bool) string {
	if is {
		return "YES"
	}
	return " NO"
}

func sbdLocalConfig(_ context.Context, c *console.Call) error {
	data, err := os.ReadFile(watchdog.File(c.Root))
	if err != nil {
		return console.Fail("Unable to get SBD configuration from node 'local node': %s", console.PathReason(err))
	}
	text, err := json.Marshal(string(data))
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Stdout, string(text))
	return nil
}

// sbdConfig implements "pcs stonith sbd config". The options are the same on all nodes, so it prints those of the first
// node that responded. It then prints the watchdog and the disks of each node.
func sbdConfig(ctx context.Context, c *console.Call, targets []*client.Target) error {
	files := map[string][]conf.Attr{}
	client.Each(ctx, targets, rollout.Remote("get_sbd_config", 0, nil), func(t *client.Target, text string, err error) {
		if err != nil {
			warnSBDQueryFailed(c, t, "UNABLE_TO_GET_SBD_CONFIG", "SBD configuration", err)
			return
		}
		files[t.Name] = conf.ParseEnvironment([]byte(text))
	})
	first := slices.IndexFunc(targets, func(t *client.Target) bool { return files[t.Name] != nil })
	if first < 0 {
		return console.Fail("No config obtained.")
	}
	for _, a := range files[targets[first].Name] {
		if !slices.Contains([]string{"SBD_WATCHDOG_DEV", "SBD_OPTS", "SBD_PACEMAKER", "SBD_DEVICE"}, a.Name) {
			fmt.Fprintf(c.Stdout, "%s=%s\n", a.Name, a.Value)
		}
	}
	fmt.Fprint(c.Stdout, "\nWatchdogs:\n")
	for _, t := range targets {
		value := "<unknown>"
		for _, a := range files[t.Name] {
			if a.Name == "SBD_WATCHDOG_DEV" {
				value = a.Value
			}
		}
		fmt.Fprintf(c.Stdout, "  %s: %s\n", t.Name, value)
	}
	sbdConfigDisks(c, targets, files)
	return nil
}
