package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newUtilization() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "utilization [<resource id> [<name>=<value> ...]]",
		Summary:    "Show or set the node capacity that a resource needs.",
		Details:    "Values are integers. An empty value removes an attribute.",
		Options:    opt.List{opt.File},
		Examples:   []string{"db cpu=2 memory=4096"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        utilization,
	})
}

func utilization(ctx context.Context, c *console.Call) error {
	var syntaxErr error
	if len(c.Args) > 1 {
		var values edit.Pairs
		if values, syntaxErr = grammar.ParsePairs(c.Args[1:]); syntaxErr == nil {
			return c.Execute(ctx, command.SetResourceUtilization{ID: c.Args[0], Values: values})
		}
	}
	if len(c.Args) > 0 {
		if err := command.CheckKind(ctx, c, c.Args[:1], false, ""); err != nil {
			return err
		}
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	c.Report(node.UtilizationWarning(doc)...)
	if len(c.Args) < 2 {
		id := ""
		if len(c.Args) == 1 {
			id = c.Args[0]
		}
		all, _ := listing.ReadResources(doc, c.Clock())
		lines, reports := listing.ResourceUtilization(all, id)
		if reports.Failed() {
			return c.Conclude(reports)
		}
		c.PrintLines(lines)
		return nil
	}
	if out := resource.SetUtilization(doc, c.Args[0], nil); out.Failed() { // pcs reports an unknown resource first
		return c.Conclude(out)
	}
	return syntaxErr
}
