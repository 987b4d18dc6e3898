package cli

import (
	"context"

	"gpcs/internal/admin/command/postgresqlcmd"
	"gpcs/internal/admin/database"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(adoptData)

// adoptData adopts the data of a node. On a terminal, it prompts and then waits for the result.
func adoptData(ctx context.Context, c *console.Call, r postgresqlcmd.AdoptData) error {
	r.WaitsIfPossible = c.Plan == nil && c.Interactive()
	if r.WaitsIfPossible && !r.Confirmed {
		r.Review = func(database.Adoption) error {
			proceed, err := c.Confirm(ctx, "the data on "+r.Node+" replaces the database, and commits are given up as described above")
			if err == nil && !proceed {
				err = console.ExitError{Code: 1}
			}
			return err
		}
	}
	return c.Execute(ctx, r)
}
