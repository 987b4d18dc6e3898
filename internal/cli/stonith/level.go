package stonith

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
)

func completeLevel(*console.Call) subcommand.Form { return levelForm(new(stonith.Level)) }

func newLevel() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{
		Use:     "level",
		Summary: "Manage fencing levels, which set the order in which devices are tried.",
	}, newLevelConfig(), newLevelAdd(), newLevelDelete(), newLevelClear(), newLevelVerify())
}

func newLevelConfig() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "config [--output-format text|cmd|json]",
		Summary:    "Show the fencing levels.",
		Options:    opt.List{opt.File, opt.OutputFormat},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Default:    true,
		Run:        subcommand.WithoutArgs(subcommand.WithFormatAndCIB(levelConfig)),
	})
}

func newLevelAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "add <level> <target> <stonith id> [<stonith id>...] [id=<level id>]",
		Summary: "Add a fencing level.",
		Details: "Levels are tried in ascending order, and all devices of a level must succeed. The target is a " +
			"node name, regexp%<pattern> or attrib%<name>=<value>.",
		Options: opt.List{
			opt.Force.WithHelp("Allow nodes and devices that do not exist."),
			opt.File, opt.IfNotExists,
		},
		Examples:   []string{"1 node1 fence-node1", "2 attrib%rack=2 pdu-a pdu-b"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(3, levelAdd),
	})
}

func newLevelDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <level> [target <target>] [stonith <stonith id>...]",
		Synonym:    "remove",
		Summary:    "Delete the fencing levels with the given level number.",
		Details:    "If a target or devices are given, only the levels that have that target and exactly those devices are deleted.",
		Options:    opt.List{opt.File},
		Examples:   []string{"1 target node1"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Form:       completeLevel,
		FormAt:     1,
		Run:        subcommand.AtLeast(1, levelDelete),
	})
}

func newLevelClear() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "clear [target <target> | stonith <stonith id>...]",
		Summary:    "Delete all fencing levels, or only the levels for the given target or devices.",
		Options:    opt.List{opt.File},
		Examples:   []string{"target node1"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Form:       completeLevel,
		Run:        levelClear,
	})
}

func newLevelVerify() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "verify",
		Summary:    "Check that the nodes and devices in the fencing levels exist.",
		Options:    opt.List{opt.File},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(levelVerify),
	})
}

func levelConfig(c *console.Call, format string, doc *cib.Document) error {
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONLine(stonith.ReadLevels(doc)))
	case "cmd":
		c.PrintLines([]string{strings.Join(stonith.ReadLevels(doc).Commands(), ";\n")})
	default:
		fmt.Fprint(c.Stdout, status.LevelsText(doc, ""))
	}
	return nil
}

// levelTarget parses the target of a fencing level, which is a node name or kind%value.
func levelTarget(arg string) (*stonith.LevelTarget, error) {
	kind, value, found := strings.Cut(arg, "%")
	switch {
	case !found:
		return &stonith.LevelTarget{Kind: "node", Value: arg}, nil
	case kind == "node" || kind == "regexp":
		return &stonith.LevelTarget{Kind: kind, Value: value}, nil
	case kind == "attrib":
		if !strings.Contains(value, "=") {
			return nil, console.Fail("missing value of '%s' option", value)
		}
		return &stonith.LevelTarget{Kind: kind, Value: value}, nil
	}
	return nil, console.Fail("'%s' is not an allowed type for '%s', use attrib, node, regexp", kind, arg)
}

func levelAdd(ctx context.Context, c *console.Call) error {
	target, err := levelTarget(c.Args[1])
	if err != nil {
		return err
	}
	level := stonith.Level{Index: c.Args[0], Target: target}
	for _, arg := range c.Args[2:] {
		if id, isID := strings.CutPrefix(arg, "id="); isID {
			level.ID = id
		} else {
			level.Devices = append(level.Devices, arg)
		}
	}
	if len(level.Devices) == 0 {
		return console.ErrUsage
	}
	force := c.Has("--force")
	return command.AddLevel{Level: level, Allow: stonith.LevelOverrides{UnknownNode: force, UnknownDevice: force}}.Run(ctx, c)
}

// levelForm returns the syntax of the keywords "target" and "stonith". Parsing stores their values in level.
func levelForm(level *stonith.Level) subcommand.Form {
	return subcommand.Form{
		{Read: checkLevelKeywords},
		{Name: "target", Takes: "node", Read: func(s *subcommand.Clause) (err error) {
			if len(s.Args) > 1 {
				return console.Fail("At most one target can be specified")
			}
			level.Target, err = levelTarget(s.Args[0])
			return err
		}},
		{Name: "stonith", Takes: "stonith id...", Read: subcommand.Args(&level.Devices)},
	}
}

// checkLevelKeywords rejects arguments before the first keyword, and keywords without arguments.
func checkLevelKeywords(all *subcommand.Clause) error {
	if len(all.Args) > 0 {
		return console.ErrUsage
	}
	var empty []string
	for _, name := range []string{"target", "stonith"} {
		if parsed := all.After(name); parsed != nil && len(parsed.Args) == 0 {
			empty = append(empty, "'"+name+"'")
		}
	}
	if empty != nil {
		return console.Fail("Missing value after %s", strings.Join(empty, " and "))
	}
	return nil
}

func levelDelete(ctx context.Context, c *console.Call) error {
	level := stonith.Level{Index: c.Args[0]}
	if err := levelForm(&level).Read(c.Args[1:]); err != nil {
		return err
	}
	return command.DeleteLevels{Filter: level}.Run(ctx, c)
}

func levelClear(ctx context.Context, c *console.Call) error {
	if len(c.Args) == 1 && c.Args[0] != "target" && c.Args[0] != "stonith" {
		return clearLevelsOf(ctx, c, c.Args[0])
	}
	var level stonith.Level
	if err := levelForm(&level).Read(c.Args); err != nil {
		return err
	}
	if level.Target != nil && len(level.Devices) > 0 {
		return console.Fail("Only one of 'target' and 'stonith' can be used")
	}
	return command.DeleteLevels{Filter: level}.Run(ctx, c)
}

// clearLevelsOf implements the deprecated form of "pcs stonith level clear", whose single argument is a target or a
// comma-separated list of devices.
func clearLevelsOf(ctx context.Context, c *console.Call, arg string) error {
	target, err := levelTarget(arg)
	if err != nil {
		return err
	}
	c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", fmt.Sprintf("'pcs stonith level clear' uses the syntax of an older pcs, the modern "+
		"forms are: pcs stonith level clear target %s, pcs stonith level clear stonith %s", arg, strings.ReplaceAll(arg, ",", " "))))
	return c.EditCIB(ctx, func(doc *cib.Document) report.List { return stonith.ClearLevels(doc, *target, arg) })
}

func levelVerify(ctx context.Context, c *console.Call) error {
	_, err := command.VerifyLevels{}.Query(ctx, c)
	return err
}
