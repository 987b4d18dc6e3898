package cli

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(apply)

func apply(ctx context.Context, c *console.Call, r command.ApplyWithRollback) error {
	wrapped, err := parseWrappedCommand(c)
	if err != nil {
		return err
	}
	for option, values := range c.Values { // options may be on either side of "--"
		if option != "--confirm-within" {
			wrapped.Values[option] = values
		}
	}
	if wrapped.planMode() != command.PlanCIB {
		return console.Fail("'%s' has effects outside the CIB configuration, so the cluster cannot roll it back. Nothing was done.",
			wrapped.cmd.CommandPath())
	}
	env := c.Env
	env.HistoryLine = ""
	call := &console.Call{Env: env.WithCommandLine("pcs", c.Args), CommandLine: wrapped.CommandLine,
		Progress: c.Progress, ConfirmWithin: r.Timeout}
	defer call.CloseConnections()
	resolveLegacyCloneNames(ctx, call, wrapped)
	for _, note := range wrapped.Notes {
		c.Report(report.NewDeprecation("", note))
	}
	status := execute(ctx, call, wrapped)
	if c.Reason(); status == 0 {
		call.WarnUnusedReason()
	}
	if call.Unconfirmed() != nil {
		history.CatchUp(ctx, call) // after a crash of gpcsd, the rollback needs the stored change
	}
	if !printRollbackTime(call) && status == 0 {
		fmt.Fprintln(c.Stderr, "The command changed nothing, so there is nothing to confirm.")
	}
	if status != 0 {
		return console.ExitError{Code: status}
	}
	return nil
}

// printRollbackTime prints the time at which c's unconfirmed change will be rolled back. It reports whether c has such
// a change.
func printRollbackTime(c *console.Call) bool {
	u := c.Unconfirmed()
	if u != nil {
		fmt.Fprintf(c.Stderr, "%s will be rolled back at %s unless you confirm it: pcs apply --confirm\n", u, u.Until.Format(time.TimeOnly))
	}
	return u != nil
}
