package cli

import (
	"context"

	"gpcs/internal/admin/command/postgresqlcmd"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(forcePromotion)

// forcePromotion runs a forced promotion. On a terminal, the user can accept the risk at a prompt.
func forcePromotion(ctx context.Context, c *console.Call, r postgresqlcmd.ForcePromotion) error {
	if c.Plan == nil && c.Interactive() {
		r.Confirm = func(risk string) error {
			proceed, err := c.Confirm(ctx, risk)
			if err == nil && !proceed {
				err = console.ExitError{Code: 1}
			}
			return err
		}
	}
	return c.Execute(ctx, r)
}
