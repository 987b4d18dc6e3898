package constraint

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func deleteConstraints(ctx context.Context, c *console.Call) error {
	if err := verb.UniqueWords(c.Args); err != nil {
		return err
	}
	return command.DeleteConstraints{IDs: c.Args}.Run(ctx, c)
}
