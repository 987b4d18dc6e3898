package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newMove() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "move <resource id> [destination node] [--promoted] [--strict] [--wait[=n]]",
		Summary: "Move a resource to another node without leaving a constraint behind.",
		Details: "Without a destination, the cluster chooses the node. The command is refused if the resource would " +
			"not move, or would return as soon as the temporary constraint is removed.",
		Options: opt.List{
			opt.Strict.WithHelp("Fail if the move would affect any other resource."),
			opt.File, opt.Promoted, opt.Wait,
		},
		Examples:   []string{"web node2"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        move,
	})
}

func move(ctx context.Context, c *console.Call) error {
	if c.ConfirmWithin > 0 {
		return console.Fail("'pcs resource move' makes no lasting configuration change, so it cannot be rolled back. " +
			"Use 'pcs resource move-with-constraint'. Nothing was done.")
	}
	if err := ChangedSyntax(c, "-f"); err != nil {
		return err
	}
	placement, err := parsePlacement(c, "move")
	if err != nil {
		return err
	}
	wait, err := c.ResourceWaitOption()
	if err != nil {
		return err
	}
	return command.MoveResource{Placement: placement, Strict: c.Has("--strict"), Timeout: wait.Timeout}.Run(ctx, c)
}
