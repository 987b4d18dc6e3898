package resource

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewDefaults returns the command group "defaults" for resources or for operations.
func NewDefaults(of defaults.Section) *subcommand.Command {
	subject := "resource meta attributes"
	if of == defaults.Operations {
		subject = "operations"
	}
	config := func(ctx context.Context, c *console.Call) error { return showDefaults(ctx, c, of) }
	return subcommand.Group(subcommand.Spec{Use: "defaults", Summary: "Manage the default values for " + subject + "."},
		subcommand.New(subcommand.Spec{
			Use:     "config [--all] [--full] [--no-expire-check] [--output-format text|cmd|json]",
			Summary: "Show the sets of default values.",
			Options: opt.List{
				opt.All.WithHelp("Include sets whose rules have expired."),
				opt.Full.WithHelp("Include IDs."),
				opt.NoExpireCheck.WithHelp("Do not evaluate rules, and show all sets."),
				opt.File, opt.OutputFormat,
			},
			Examples:   []string{"--full"},
			Permission: subcommand.Read,
			Plan:       subcommand.PlanCIB,
			Default:    true,
			Run:        subcommand.WithoutArgs(config),
		}),
		subcommand.Group(subcommand.Spec{Use: "set", Summary: "Manage sets of default values."}),
	)
}

func showDefaults(ctx context.Context, c *console.Call, of defaults.Section) error {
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
	defaults := defaults.Read(doc, of, c.Has("--all") || skipRules, c.Clock())
	if skipRules {
		defaults = defaults.WithoutEffects()
	}
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONLine(defaults))
	case "cmd":
		commands, warnings := defaults.Commands(of)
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
