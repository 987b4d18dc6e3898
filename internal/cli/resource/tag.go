package resource

import (
	"fmt"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/tag"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewTag returns the command group "pcs tag".
func NewTag() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "tag", Summary: "Manage tags, which are named sets of resources."},
		newTagConfig(), newTagList(),
	)
}

func newTagConfig() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "config [<tag id>...] [--output-format text|cmd|json]",
		Summary:    "Show the named tags, or all tags.",
		Options:    opt.List{opt.File, opt.OutputFormat},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Default:    true,
		Run:        subcommand.WithFormatAndCIB(tagConfig),
	})
}

func newTagList() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "list",
		ReplacedBy: "tag config",
		Options:    opt.List{opt.File, opt.OutputFormat},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithFormatAndCIB(tagConfig),
	})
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
