package cli

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command/postgresqlcmd"
	"gpcs/internal/admin/database"
	"gpcs/internal/base/printable"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(createDatabase)

// createDatabase creates a database. On a terminal, it prompts and then waits for the result.
func createDatabase(ctx context.Context, c *console.Call, r postgresqlcmd.CreateDatabase) error {
	r.WaitsIfPossible = c.Plan == nil && c.Interactive()
	if r.WaitsIfPossible && !r.Confirmed {
		r.Review = func(plan database.Plan) error { return reviewDatabase(ctx, c, r.Database.ID, plan) }
	}
	return c.Execute(ctx, r)
}

// reviewDatabase prints the steps, and returns an error unless the user confirms them.
func reviewDatabase(ctx context.Context, c *console.Call, id string, plan database.Plan) error {
	for i, s := range plan.Steps {
		fmt.Fprintf(c.Stdout, "%d. %s\n", i+1, printable.Line(s.Node+": "+s.Description()))
	}
	fmt.Fprintf(c.Stdout, "%d. create and start '%s'\n", len(plan.Steps)+1, id)
	warning := "clients cannot connect until the cluster has promoted a primary"
	if len(plan.Losses) > 0 {
		warning = "data is replaced or emptied as described above, and " + warning
	}
	proceed, err := c.Confirm(ctx, warning)
	if err == nil && !proceed {
		err = console.ExitError{Code: 1}
	}
	return err
}
