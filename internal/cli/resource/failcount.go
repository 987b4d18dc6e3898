package resource

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
)

// NewFailcount returns the command group "failcount" below group, which is "resource" or "stonith".
func NewFailcount(group string) *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: group + " failcount", Summary: "Show how often operations have failed."}, subcommand.New(command.Descriptor{
		Name: group + " failcount show",
		Usage: "[<resource id | stonith id>] [node=<node>] [operation=<operation> [interval=<interval>]] " +
			"[--full]",
		Summary:    "Show fail counts, optionally for one resource, node or operation.",
		Details:    "'cleanup' and 'refresh' reset the counts.",
		Syntax:     command.Options(opt.Full.WithHelp("Show each operation separately instead of the sum."), opt.File),
		Examples:   []string{"node=node1 --full"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, showFailcounts))
}

func showFailcounts(ctx context.Context, c *console.Call) error {
	id, options, err := grammar.ResourceAndOptions(c.Args, "node", "operation", "interval")
	if err != nil {
		return err
	}
	filter := status.FailcountFilter{
		Resource: id, Node: options["node"], Operation: options["operation"], Interval: options["interval"],
	}
	if err := c.Conclude(resource.CheckFailcountFilter(filter.Operation, filter.Interval)); err != nil {
		return err
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(c.Stdout, status.FailcountsText(status.ReadFailcounts(doc), filter, c.Has("--full")))
	return err
}
