package subcommand

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
)

// Run checks the options in c against the command's declaration and runs the command.
func Run(ctx context.Context, c *console.Call, cmd *Command, args []string) error {
	d := DescriptorOf(cmd)
	c.Cmd, c.Args, c.ReadOnly = cmd, slices.Clone(args), d.Permission == auth.Read
	switch {
	case !Dispatches(cmd, args):
	case len(args) == 0:
		printBranch(c.Stderr, cmd, PrintForms)
		return console.ExitError{Code: 1}
	case args[0] != "help":
		return console.UnknownCommand(args[0])
	}
	if !d.WrapsCommand {
		if err := CheckOptions(c, Options(cmd).Names()); err != nil && d.InsteadOfFile != "" && c.Has("-f") {
			return console.Fail("%v. %s", err, d.InsteadOfFile)
		} else if err != nil {
			return err
		}
	}
	if Dispatches(cmd, args) {
		return Help(c, args[1:])
	}
	if d.ReplacedBy != "" {
		c.Report(report.NewDeprecation("COMMAND_REPLACED", fmt.Sprintf(
			"This command is deprecated and will be removed. Please use 'pcs %s' instead.", d.ReplacedBy)))
	}
	if err := nodeOf(cmd).run(ctx, c); err != nil || d.Plan != command.PlanCIB {
		return err
	}
	return c.ConcludeUnchanged()
}
