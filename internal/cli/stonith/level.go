package stonith

import (
	"fmt"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
)

func newLevel() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{
		Use:     "level",
		Summary: "Manage fencing levels, which set the order in which devices are tried.",
	}, newLevelConfig())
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
