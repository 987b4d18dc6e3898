package stonith

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newFence() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "fence <node> [--off]",
		Summary:    "Fence a node now.",
		Details:    "By default, the node is rebooted.",
		Options:    opt.List{opt.Off.WithHelp("Power the node off instead of rebooting it.")},
		Examples:   []string{"node2"},
		Permission: verb.Full,
		Plan:       verb.PlanEffects,
		Run:        fenceNode,
	})
}

func fenceNode(ctx context.Context, c *console.Call) error {
	if len(c.Args) != 1 {
		return console.Fail("must specify one (and only one) node to fence")
	}
	return command.FenceNode{Node: c.Args[0], Off: c.Has("--off")}.Run(ctx, c)
}
