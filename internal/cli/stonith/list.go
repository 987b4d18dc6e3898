package stonith

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

func newList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith list",
		Usage:      "[filter] [--nodesc]",
		Summary:    "List the installed fence agents with their descriptions.",
		Details:    "With a filter, list only agents whose name contains it.",
		Syntax:     command.Options(opt.NoDesc),
		Examples:   []string{"ipmi"},
		Permission: auth.None,
		ReadOnly:   true,
	}, list)
}

func list(ctx context.Context, c *console.Call) error {
	var names []metadata.Name
	for _, n := range c.Agents().Fence() {
		names = append(names, metadata.Name{Standard: "stonith", Type: n})
	}
	return resource.ListAgents(ctx, c, names, "stonith", func(n metadata.Name) string { return n.Type })
}
