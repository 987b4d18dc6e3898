package resource

import (
	"context"
	"encoding/json"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newFailure() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "failure", Summary: "Show failed operations and their output.", NotInPcs: true},
		subcommand.New(subcommand.Spec{
			Use:     "show [<resource id>] [node=<node>] [--output-format text|json]",
			Summary: "Show the last failure of each resource on each node, with its output.",
			Details: "The output consists of the last lines that the agent or systemd unit printed or logged, with secrets " +
				"masked. 'cleanup' and 'refresh' remove it together with the failure.",
			Options:    opt.List{opt.File, opt.TextOrJSON},
			Examples:   []string{"", "web node=node1"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			NotInPcs:   true,
			Prose:      true,
			Default:    true,
			Run:        showFailures,
		}))
}

func showFailures(ctx context.Context, c *console.Call) error {
	id, options, err := grammar.ResourceAndOptions(c.Args, "node")
	if err != nil {
		return err
	}
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	failures, err := command.ListFailures{ID: id, Node: options["node"]}.Read(ctx, c)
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
			fmt.Fprintln(c.Stdout, "  no output was recorded")
		}
	}
	return nil
}
