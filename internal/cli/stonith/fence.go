package stonith

import (
	"context"
	"fmt"

	"gpcs/internal/api"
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
	do := api.FenceReboot
	if c.Has("--off") {
		do = api.FenceOff
	}
	node := c.Args[0]
	if err := c.Fence(ctx, api.FenceRequest{Do: do, Node: node}); err != nil {
		return console.Fail("unable to fence '%s'\n%s", node, err)
	}
	c.Done(fmt.Sprintf("Node: %s fenced", node))
	return nil
}
