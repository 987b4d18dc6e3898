package constraint

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// showConstraints returns a handler that prints the constraints of one kind, or all constraints if kind is "".
func showConstraints(kind string) subcommand.Handler {
	return func(ctx context.Context, c *console.Call) error {
		format, err := c.OutputFormat()
		if err != nil {
			return err
		}
		if c.Has("--full") && format == "json" {
			return console.Fail("Option '--full' is not compatible with '%s' output format.", format)
		}
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		list := constraint.ReadConstraints(doc, c.Clock()).Only(kind)
		if !c.Has("--all") {
			list = list.WithoutExpired()
		}
		switch format {
		case "json":
			fmt.Fprintln(c.Stdout, edit.JSONIndented(list))
		case "cmd":
			commands, warnings := list.Commands()
			for _, w := range warnings {
				c.Report(report.NewWarning("CONSTRAINT_NOT_EXPORTED", w))
			}
			c.Print(strings.Join(commands, ";\n"))
		default:
			c.Print(strings.Join(list.Lines(c.Has("--full")), "\n"))
		}
		return nil
	}
}

var _ = subcommand.FrontEnd(func(ctx context.Context, c *console.Call, r constraintcmd.ShowConstraints) error {
	return showConstraints(r.Kind)(ctx, c)
})
