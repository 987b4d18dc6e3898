package resource

import (
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/tag"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewTag returns the command group "pcs tag".
func NewTag() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "tag", Summary: "Manage tags, which are named sets of resources."},
		newTagConfig(), newTagList(),
	)
}

func newTagConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "tag config",
		Usage:      "[<tag id>...] [--output-format text|cmd|json]",
		Summary:    "Show the named tags, or all tags.",
		Syntax:     command.Options(opt.File, opt.OutputFormat),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, subcommand.WithFormatAndCIB(tagConfig))
}

func newTagList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "tag list",
		ReplacedBy: "tag config",
		Syntax:     command.Options(opt.File, opt.OutputFormat),
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithFormatAndCIB(tagConfig))
}

func tagConfig(c *console.Call, format string, doc *cib.Document) error {
	tags, unknown := tag.Read(doc, c.Args)
	if unknown != nil {
		return c.Conclude(unknown)
	}
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONIndented(tags))
	case "cmd":
		c.Print(strings.Join(tags.Commands(), ";\n"))
	default:
		c.PrintLines(tags.Lines())
	}
	return nil
}
