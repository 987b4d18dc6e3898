package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newClear() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "clear <resource id> [node] [--promoted] [--expired] [--wait[=n]]",
		Summary: "Remove the constraints that 'ban' and 'move-with-constraint' created.",
		Details: "If a node is named, remove only the constraints for that node.",
		Options: opt.List{
			opt.Expired.WithHelp("Remove only constraints whose lifetime has ended."),
			opt.File, opt.Promoted, opt.Wait,
		},
		Examples:   []string{"web"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        clearConstraints,
	})
}

func clearConstraints(ctx context.Context, c *console.Call) error {
	placement, err := parsePlacement(c, "clear")
	if err != nil {
		return err
	}
	wait, err := c.ResourceWaitOption()
	if err != nil {
		return err
	}
	return command.ClearResource{Placement: placement, OnlyExpired: c.Has("--expired"), Wait: wait}.Run(ctx, c)
}
