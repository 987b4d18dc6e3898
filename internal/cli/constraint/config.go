package constraint

import (
	"context"
	"fmt"
	"strings"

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

// showOnly rejects the options that apply only to creating a constraint, and then runs show. It is for commands that
// list constraints when called without arguments, and create a constraint otherwise.
func showOnly(ctx context.Context, c *console.Call, show subcommand.Handler) error {
	if err := subcommand.CheckOptions(c, showOptions.Names()); err != nil {
		return err
	}
	return show(ctx, c)
}
