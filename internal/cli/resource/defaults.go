package resource

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewDefaults returns the command group "defaults" below group, for resources or for operations.
func NewDefaults(group string, of defaults.Section) *subcommand.Command {
	subject := "resource meta attributes"
	if of == defaults.Operations {
		subject = "operations"
	}
	return subcommand.Group(command.Descriptor{Name: group + " defaults", Summary: "Manage the default values for " + subject + "."},
		subcommand.Group(command.Descriptor{Name: group + " defaults set", Summary: "Manage sets of default values."}),
	)
}

var _ = subcommand.FrontEnd(showDefaults)

func showDefaults(ctx context.Context, c *console.Call, r resourcecmd.ReadDefaults) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	if format != "text" && c.Has("--full") {
		return console.Fail("option '--full' is not compatible with '%s' output format.", format)
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	skipRules := c.Has("--no-expire-check")
	defaults := defaults.Read(doc, r.Of, c.Has("--all") || skipRules, c.Clock())
	if skipRules {
		defaults = defaults.WithoutEffects()
	}
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONLine(defaults))
	case "cmd":
		commands, warnings := defaults.Commands(r.Of)
		c.Report(warnings...)
		c.PrintLines([]string{strings.Join(commands, ";\n")})
	default:
		lines := defaults.Lines(c.Has("--full"))
		if lines == nil {
			lines = []string{"No defaults set"}
		}
		c.PrintLines(lines)
	}
	return nil
}
