package stonith

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newConfirm() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "confirm <node> [--yes]",
		Summary:    "Tell the cluster that a node is powered off.",
		Details:    "Warning: the cluster does not verify this. If the node is still running, data can be corrupted.",
		Options:    opt.List{opt.Force.WithHelp("Deprecated. Use --yes."), opt.Yes},
		Examples:   []string{"node2"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanEffects,
		Run:        confirm,
	})
}

func confirm(ctx context.Context, c *console.Call) error {
	if len(c.Args) != 1 {
		return console.Fail("must specify one (and only one) node to confirm fenced")
	}
	node := c.Args[0]
	confirmed, err := cluster.ConfirmAction(ctx, c, fmt.Sprintf("If node '%s' is not powered off or it does have access to shared resources, "+
		"data corruption and/or cluster failure may occur", node))
	if err != nil || !confirmed {
		return err
	}
	if err := c.Execute(ctx, command.ConfirmFencing{Node: node}); err != nil {
		return err
	}
	fmt.Fprintf(c.Stdout, "Node: %s confirmed fenced\n", node)
	return nil
}
