package resource

import (
	"context"
	"encoding/json"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newFailure() *subcommand.Command {
	return subcommand.Group(
		command.Descriptor{Name: "resource failure", Summary: "Show failed operations and their output.", NotInPcs: true})
}

var _ = subcommand.FrontEnd(showFailures)

func showFailures(ctx context.Context, c *console.Call, r resourcecmd.ListFailures) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	failures, err := r.Read(ctx, c)
	if err != nil {
		return err
	}
	if format == "json" {
		return json.NewEncoder(c.Stdout).Encode(map[string]any{"failures": failures})
	}
	if len(failures) == 0 {
		fmt.Fprintln(c.Stdout, "No failures")
	}
	for _, f := range failures {
		c.PrintLines(f.Lines(c.Clock().Location()))
		if len(f.Output) == 0 {
			fmt.Fprintln(c.Stdout, "  no output is available")
		}
	}
	return nil
}
