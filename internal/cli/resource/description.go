package resource

import (
	"context"

	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(showDescription)

func showDescription(ctx context.Context, c *console.Call, r configcmd.ShowDescription) error {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	text, bad := edit.Description(doc, r.ID)
	if bad != nil {
		return c.Conclude(bad)
	}
	c.Print(text)
	return nil
}
