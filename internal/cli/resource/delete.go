package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "delete <resource id|group id|bundle id|clone id>... [--no-stop] [--future]",
		Synonym: "remove",
		Summary: "Stop and delete resources.",
		Details: "Constraints that refer to them are deleted too, as are groups and clones that become empty.",
		Options: opt.List{
			opt.Force.WithHelp("Do not stop the resources first, and treat forceable errors as warnings."),
			opt.File, opt.Future.Ignored(), opt.NoStop,
		},
		Examples:   []string{"web"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, deleteNamed),
	})
}

func deleteNamed(ctx context.Context, c *console.Call) error {
	return Delete(ctx, c, c.Args, false)
}

// Delete deletes resources or fence devices.
func Delete(ctx context.Context, c *console.Call, ids []string, stonith bool) error {
	if err := subcommand.UniqueArgs(ids); err != nil {
		return err
	}
	return command.DeleteResources{IDs: ids, Stonith: stonith, NoStop: c.Has("--no-stop"), Force: c.Has("--force")}.Run(ctx, c)
}
