package stonith

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	clistatus "gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
	"gpcs/internal/status/nodestate"
)

func newStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "stonith status",
		Usage:   "[<stonith id | tag id>] [node=<node>] [--hide-inactive] [--full]",
		Summary: "Show the state of fence devices, optionally of one device, tag or node.",
		Syntax: command.Options(
			opt.Full.WithHelp("Also show the nodes from which each device can be used."),
			opt.HideInactive, opt.File,
		),
		Examples:   []string{"--full"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, showStatus)
}

// showStatus implements "pcs stonith status". It prints the fence devices and, if there are no arguments, the fencing
// levels.
func showStatus(ctx context.Context, c *console.Call) error {
	all := len(c.Args) == 0
	err := clistatus.ListResources(ctx, c, "NO stonith devices configured", func(r *status.Resource) bool { return r.Class == "stonith" })
	if err != nil || !all {
		return err
	}
	s, err := c.ReadStatus(ctx, console.ErrMonStopped)
	if err != nil {
		return err
	}
	if levels := status.LevelsText(s.Doc, "  "); levels != "" {
		fmt.Fprintf(c.Stdout, "\nFencing Levels:\n%s", levels)
	}
	if tests := nodestate.FenceTests(s.State, s.Doc, s.Now); c.Has("--full") && len(tests) > 0 {
		fmt.Fprintf(c.Stdout, "\nFencing Matrix:\n%s", status.DeviceTestsText(tests, s.Now, "  "))
	}
	return nil
}
