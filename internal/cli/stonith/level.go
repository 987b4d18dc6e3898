package stonith

import (
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
)

func newLevel() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:    "stonith level",
		Summary: "Manage fencing levels, which set the order in which devices are tried.",
	}, newLevelConfig())
}

func newLevelConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith level config",
		Usage:      "[--output-format text|cmd|json]",
		Summary:    "Show the fencing levels.",
		Syntax:     command.Options(opt.File, opt.OutputFormat),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, subcommand.WithoutArgs(subcommand.WithFormatAndCIB(levelConfig)))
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
