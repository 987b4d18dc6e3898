package resource

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command/switchovercmd"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(switchOver)

// switchOver runs a switchover. With --output-format=json, it also prints the result to standard output.
func switchOver(ctx context.Context, c *console.Call, r switchovercmd.SwitchOver) error {
	switch format, given := c.Value("--output-format"); {
	case !given || format == "text":
	case format != "json":
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	default:
		c.OnReport = func(message report.Report) {
			fmt.Fprintln(c.Stderr, message.String())
			if message.Code == switchovercmd.CodeSwitchoverResult {
				c.Print(message.PayloadJSON)
			}
		}
	}
	if c.Plan == nil && c.Interactive() {
		r.Confirm = func(loss string) error {
			proceed, err := c.Confirm(ctx, loss)
			if err == nil && !proceed {
				err = console.ExitError{Code: 1}
			}
			return err
		}
	}
	return c.Execute(ctx, r)
}
