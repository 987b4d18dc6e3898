package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

// NewRefresh returns the subcommand "refresh" of "pcs resource" and "pcs stonith".
func NewRefresh() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "refresh [<resource id>] [node=<node>] [--strict]",
		Summary: "Clear the whole operation history of resources, then probe them again.",
		Details: "The default is all resources on all nodes. Use 'cleanup' to clear only failures.",
		Options: opt.List{
			opt.Force.WithHelp("Continue even if this causes a large number of probes."),
			opt.Full.WithHelp("Deprecated, because refreshing all nodes is the default. pcs 0.12 rejects this option."),
			strictResource, opt.RequestTimeout,
		},
		Examples:   []string{"node=node1"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run:        refresh,
	})
}

func refresh(ctx context.Context, c *console.Call) error {
	if c.Has("--full") { // earlier releases accept --full, so scripts may use it
		c.Report(report.NewDeprecation("DEPRECATED_OPTION", "Option '--full' is deprecated and might be removed in a future release, "+
			"the history of all resources is deleted if no resource is specified"))
	}
	id, options, err := subcommand.ResourceAndOptions(c.Args, "node")
	if err != nil {
		return err
	}
	return command.ForgetHistory{Resource: id, Node: options["node"], Strict: c.Has("--strict"), AllowManyProbes: c.Has("--force")}.Run(ctx, c)
}
