package stonith

import (
	"context"

	"gpcs/internal/agentmeta"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newList() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "list [filter] [--nodesc]",
		Summary:    "List the installed fence agents with their descriptions.",
		Details:    "With a filter, list only agents whose name contains it.",
		Options:    opt.List{opt.NoDesc},
		Examples:   []string{"ipmi"},
		Permission: verb.Anyone,
		Run:        list,
	})
}

func list(ctx context.Context, c *console.Call) error {
	var names []agentmeta.Name
	for _, n := range c.Agents().Fence() {
		names = append(names, agentmeta.Name{Standard: "stonith", Type: n})
	}
	return resource.ListAgents(ctx, c, names, "stonith", func(n agentmeta.Name) string { return n.Type })
}
