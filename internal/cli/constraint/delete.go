package constraint

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/cli/console"
)

func deleteConstraints(ctx context.Context, c *console.Call) error {
	if err := grammar.UniqueArgs(c.Args); err != nil {
		return err
	}
	return c.Execute(ctx, command.DeleteConstraints{IDs: c.Args})
}
