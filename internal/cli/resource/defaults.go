package resource

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newDefaultsSet(of defaults.Section, example string) *subcommand.Command {
	remove := func(ctx context.Context, c *console.Call) error {
		return command.DeleteDefaults{Of: of, Sets: c.Args}.Run(ctx, c)
	}
	return subcommand.Group(subcommand.Spec{Use: "set", Summary: "Manage sets of default values."},
		subcommand.New(subcommand.Spec{
			Use:        "create [<set options>] [meta [<name>=<value>]...] [rule [<expression>]]",
			Summary:    "Create a set of default values.",
			Details:    "With a rule, the set applies only if the rule matches. The set options are id and score.",
			Options:    opt.List{opt.File, opt.Force.WithHelp("Allow unknown set options."), opt.IfNotExists},
			Examples:   []string{"id=site meta " + example},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        func(ctx context.Context, c *console.Call) error { return createDefaults(ctx, c, of) },
		}),
		subcommand.New(subcommand.Spec{
			Use:        "delete [<set id>]...",
			Synonym:    "remove",
			Summary:    "Delete sets of default values.",
			Options:    opt.List{opt.File},
			Examples:   []string{"site"},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        remove,
		}),
		subcommand.New(subcommand.Spec{
			Use:        "update <set id> [meta [<name>=<value>]...]",
			Summary:    "Change the values in a set.",
			Details:    "An empty value removes a default.",
			Options:    opt.List{opt.File},
			Examples:   []string{"site meta " + example},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        subcommand.AtLeast(1, func(ctx context.Context, c *console.Call) error { return updateDefaultsSet(ctx, c, of) }),
		}),
	)
}

// NewDefaults returns the command group "defaults" for resources or for operations.
func NewDefaults(of defaults.Section) *subcommand.Command {
	subject, example := "resource meta attributes", "resource-stickiness=100"
	if of == defaults.Operations {
		subject, example = "operations", "timeout=60s"
	}
	config := func(ctx context.Context, c *console.Call) error { return showDefaults(ctx, c, of) }
	update := func(ctx context.Context, c *console.Call) error { return updateDefaults(ctx, c, of) }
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
		newDefaultsSet(of, example),
		subcommand.New(subcommand.Spec{
			Use:        "update <name>=<value>...",
			Summary:    "Change default values. Fails if there are several sets of defaults.",
			Details:    "An empty value removes a default.",
			Options:    opt.List{opt.File},
			Examples:   []string{example},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        update,
		}),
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

func createDefaults(ctx context.Context, c *console.Call, of defaults.Section) error {
	var options, meta edit.Pairs
	var rule []string
	err := subcommand.Form{
		{Read: subcommand.Pairs(&options)},
		{Name: "meta", Once: true, Read: subcommand.Pairs(&meta)},
		{Name: "rule", Once: true, Read: subcommand.Args(&rule)},
	}.Read(c.Args)
	if err != nil {
		return err
	}
	if len(rule) > 1 {
		c.Report(report.NewDeprecation("DEPRECATED_ARGUMENT", "Specifying a rule as multiple arguments is deprecated and might be "+
			"removed in a future release, specify the rule as a single string instead"))
	}
	return command.CreateDefaults{Of: of, Options: options, Meta: meta, Rule: strings.Join(rule, " "), Force: c.Has("--force")}.Run(ctx, c)
}

func updateDefaultsSet(ctx context.Context, c *console.Call, of defaults.Section) error {
	var meta edit.Pairs
	form := subcommand.Form{{Name: "meta", Once: true, Read: subcommand.Pairs(&meta)}}
	if err := form.Read(c.Args[1:]); err != nil {
		return err
	}
	return command.UpdateDefaults{Of: of, Set: &c.Args[0], Meta: meta}.Run(ctx, c)
}

func updateDefaults(ctx context.Context, c *console.Call, of defaults.Section) error {
	meta, err := subcommand.ParsePairs(c.Args)
	if err != nil {
		return err
	}
	return command.UpdateDefaults{Of: of, Meta: meta}.Run(ctx, c)
}
