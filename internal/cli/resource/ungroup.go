package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newUngroup() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "ungroup <group id> [<resource id>]... [--wait[=n]]",
		Summary:    "Remove the named resources, or all resources, from a group.",
		Details:    "The resources are kept. An empty group is deleted.",
		Options:    opt.List{opt.File, opt.Wait},
		Examples:   []string{"frontend"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, ungroup),
	})
}

func ungroup(ctx context.Context, c *console.Call) error {
	wait, err := c.ResourceWaitOption()
	if err != nil {
		return err
	}
	return command.RemoveFromGroup{Group: c.Args[0], IDs: c.Args[1:], Wait: wait}.Run(ctx, c)
}
