package resource

import (
	"context"

	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/node"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(showUtilization)

func showUtilization(ctx context.Context, c *console.Call, r resourcecmd.ShowResourceUtilization) error {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	c.Report(node.UtilizationWarning(doc)...)
	all, _ := listing.ReadResources(doc, c.Clock())
	lines, reports := listing.ResourceUtilization(all, r.ID)
	if reports.Failed() {
		return c.Conclude(reports)
	}
	c.PrintLines(lines)
	return nil
}
