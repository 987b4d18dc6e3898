package resource

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource list",
		Usage:      "[filter] [--nodesc]",
		Summary:    "List the installed resource agents with their descriptions.",
		Details:    "With a filter, list only agents whose name contains it.",
		Syntax:     command.Options(opt.NoDesc),
		Examples:   []string{"ipaddr"},
		Permission: auth.None,
		ReadOnly:   true,
	}, func(ctx context.Context, c *console.Call) error {
		return ListAgents(ctx, c, c.Agents().Resources(), "resource", metadata.Name.String)
	})
}

// ListAgents prints the agents in all that match the optional filter argument, with their short descriptions. kind is
// "resource" or "stonith", and formatName returns the name to print.
func ListAgents(ctx context.Context, c *console.Call, all []metadata.Name, kind string, formatName func(metadata.Name) string) error {
	if len(c.Args) > 1 {
		return console.ErrUsage
	}
	var names []metadata.Name
	for _, n := range all {
		if len(c.Args) == 0 || strings.Contains(strings.ToLower(n.String()), strings.ToLower(c.Args[0])) {
			names = append(names, n)
		}
	}
	if len(names) == 0 {
		if len(c.Args) == 1 {
			return console.Fail("No %s agents matching the filter.", kind)
		}
		return console.Fail("No %s agents available.", kind)
	}
	short := make([]string, len(names))
	if !c.Has("--nodesc") {
		short = c.Agents().Short(ctx, names)
	}
	lines := make([]string, len(names))
	for i, n := range names {
		lines[i] = formatName(n)
		if short[i] != "" {
			lines[i] += " - "
			lines[i] += wrapHanging(short[i], len(lines[i]))
		}
	}
	c.PrintLines(lines)
	return nil
}

// listWidth is the width of the agent list, in columns.
const listWidth = 80

// hyphenated matches a hyphen between letters, after which a line can be broken.
var hyphenated = lazyregexp.Of(`([A-Za-z]-)([A-Za-z]{2})`)

// wrapHanging wraps text that starts in the given column to listWidth, and indents the following lines to that column.
func wrapHanging(text string, column int) string {
	var b strings.Builder
	at := column
	for i, word := range strings.Fields(text) {
		gap := 1
		if i == 0 {
			gap = 0
		}
		for _, part := range strings.Split(hyphenated().ReplaceAllString(word, "$1\x00$2"), "\x00") {
			if at+gap+len(part) > listWidth && at > column {
				b.WriteString("\n" + strings.Repeat(" ", column))
				at, gap = column, 0
			}
			b.WriteString(strings.Repeat(" ", gap) + part)
			at += gap + len(part)
			gap = 0
		}
	}
	return b.String()
}
