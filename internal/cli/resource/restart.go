package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newRestart() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "restart <resource id> [node] [--wait=n]",
		Summary: "Stop a resource and start it again.",
		Details: "For a clone or a bundle, name a node to restart only the instance on that node. The command fails " +
			"if a resource that it stopped does not start again.",
		Options:    opt.List{opt.Wait.WithHelp("Wait at most this long for the restart.")},
		Examples:   []string{"web", "db-clone node2 --wait=120"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run:        subcommand.AtLeast(1, subcommand.AtMost(2, Restart)),
	})
}

// Restart restarts the resource that the arguments name.
func Restart(ctx context.Context, c *console.Call) error {
	wait, err := c.WaitSeconds()
	if err != nil {
		return err
	}
	r := command.RestartResource{ID: c.Args[0], Timeout: max(wait, 0)}
	if len(c.Args) > 1 {
		r.Node = c.Args[1]
	}
	return r.Run(ctx, c)
}
