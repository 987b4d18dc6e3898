package resource

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/tag"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

// NewTag returns the command group "pcs tag".
func NewTag() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "tag", Summary: "Manage tags, which are named sets of resources."},
		newTagConfig(), newTagCreate(), newTagDelete(), newTagUpdate(), newTagList(),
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

func newTagCreate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "create <tag id> <id>...",
		Summary:    "Create a tag for resources.",
		Options:    opt.List{opt.File, opt.IfNotExists},
		Examples:   []string{"shop web db"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(2, tagCreate),
	})
}

func newTagDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <tag id>...",
		Synonym:    "remove",
		Summary:    "Delete tags.",
		Details:    "The resources are kept.",
		Options:    opt.List{opt.File},
		Examples:   []string{"shop"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, tagDelete),
	})
}

func newTagUpdate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "update <tag id> [add <id>... [--before <id> | --after <id>]] [remove <id>...]",
		Summary: "Add resources to a tag, reorder them, or remove them.",
		Options: opt.List{
			opt.After.WithHelp("Insert the resources after this tag member."),
			opt.Before.WithHelp("Insert the resources before this tag member."),
			opt.File,
		},
		Examples:   []string{"shop add cache --after web remove db"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Form:       func(*console.Call) subcommand.Form { return tagForm(new(tag.Change)) },
		FormAt:     1,
		Run:        subcommand.AtLeast(1, tagUpdate),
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

func tagCreate(ctx context.Context, c *console.Call) error {
	return command.CreateTag{ID: c.Args[0], References: c.Args[1:]}.Run(ctx, c)
}

func tagDelete(ctx context.Context, c *console.Call) error {
	return command.DeleteTags{IDs: c.Args}.Run(ctx, c)
}

var errNoIDs = console.UsageError{Hint: "Specify at least one id for 'add' or 'remove' arguments."}

// tagForm returns the syntax of the arguments that follow the tag ID in "pcs tag update".
func tagForm(change *tag.Change) subcommand.Form {
	return subcommand.Form{
		{Name: "add", Takes: "resource id...", Once: true, Read: subcommand.Some(&change.Add, errNoIDs)},
		{Name: "remove", Takes: "resource id...", Once: true, Read: subcommand.Some(&change.Remove, errNoIDs)},
	}
}

func tagUpdate(ctx context.Context, c *console.Call) error {
	var change tag.Change
	if err := tagForm(&change).Read(c.Args[1:]); err != nil {
		return err
	}
	if change.Add == nil && change.Remove == nil {
		return errNoIDs
	}
	if c.Has("--after") && c.Has("--before") {
		return console.Fail("Cannot specify both --before and --after")
	}
	change.Adjacent, change.Before = c.Value("--before")
	if after, given := c.Value("--after"); given {
		change.Adjacent = after
	}
	return command.UpdateTag{ID: c.Args[0], Change: change}.Run(ctx, c)
}
