package stonith

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command/stonithcmd"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(confirm)

func confirm(ctx context.Context, c *console.Call, r stonithcmd.ConfirmFencing) error {
	confirmed, err := cluster.ConfirmAction(ctx, c, fmt.Sprintf("If node '%s' is not powered off or it does have "+
		"access to shared resources, data corruption and/or cluster failure may occur", r.Node))
	if err != nil || !confirmed {
		return err
	}
	if err := c.Execute(ctx, r); err != nil {
		return err
	}
	fmt.Fprintf(c.Stdout, "Node: %s confirmed fenced\n", r.Node)
	return nil
}
