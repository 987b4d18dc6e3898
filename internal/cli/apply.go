package cli

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newApply() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "apply --confirm-within <time> -- <command that changes the configuration> | --confirm",
		Summary: "Make a change that is rolled back unless you confirm it in time.",
		Details: "The cluster rolls the change back even if this node becomes unreachable. " +
			"The command must modify only the CIB.",
		Options: opt.List{
			opt.ConfirmWithin.WithHelp("Roll the change back after this time, from 5s to 168h."),
			opt.Confirm.WithHelp("Keep the change that is waiting for confirmation."),
			opt.Reason,
		},
		Examples:   []string{"--confirm-within 5min -- node standby node1", "--confirm"},
		Permission: subcommand.Write,
		NotInPcs:   true, WrapsCommand: true,
		Run: apply,
	})
}

func apply(ctx context.Context, c *console.Call) error {
	hasTimeout := c.Has("--confirm-within")
	switch {
	case c.Has("-f"):
		return errRollbackInFile
	case c.Has("--confirm") && !hasTimeout && len(c.Args) == 0:
		return confirm(ctx, c)
	case c.Has("--confirm") || !hasTimeout || len(c.Args) == 0:
		return console.ErrUsage
	}
	timeout, err := confirmTimeout(c)
	if err != nil {
		return err
	}
	cmdline, err := innerCommand(c)
	if err != nil {
		return err
	}
	for option, values := range c.Values { // options may be on either side of "--"
		if option != "--confirm-within" {
			cmdline.Values[option] = values
		}
	}
	root := c.Cmd.Root()
	if name, mode := planMode(root, cmdline); mode != subcommand.PlanCIB {
		return console.Fail("'%s' has effects outside the CIB configuration, so the cluster cannot roll it back. Nothing was done.", name)
	}
	env := c.Env
	env.HistoryLine = ""
	call := &console.Call{Env: env.WithCommandLine("pcs", c.Args), CommandLine: cmdline, Cmd: root, Progress: c.Progress, ConfirmWithin: timeout}
	defer call.CloseConnections()
	resolveLegacyCloneNames(ctx, call)
	for _, note := range cmdline.Notes {
		c.Report(report.NewDeprecation("", note))
	}
	status := execute(ctx, root, call)
	if c.Reason(); status == 0 {
		call.WarnUnusedReason()
	}
	if !printRollbackTime(call) && status == 0 {
		fmt.Fprintln(c.Stderr, "The command changed nothing, so there is nothing to confirm.")
	}
	if status != 0 {
		return console.ExitError{Code: status}
	}
	return nil
}

var errRollbackInFile = console.Fail("-f cannot be used, because only a live cluster can roll a change back")

// confirmTimeout returns the value of --confirm-within.
func confirmTimeout(c *console.Call) (time.Duration, error) {
	if c.Has("-f") {
		return 0, errRollbackInFile
	}
	text, _ := c.Value("--confirm-within")
	ms, ok := value.Milliseconds(text)
	timeout := time.Duration(ms) * time.Millisecond
	if !ok || ms > command.MaxConfirmTimeout.Milliseconds() || timeout < command.MinConfirmTimeout {
		return 0, console.Fail("'%s' is not a valid --confirm-within value, use a duration from 5s to 7 days (168h), such as 5min", text)
	}
	return timeout, nil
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

func confirm(ctx context.Context, c *console.Call) error {
	u, err := c.ConfirmChange(ctx, "")
	if err != nil {
		return err
	}
	c.Report(report.NewInfo("", u.String()+" is confirmed"))
	return nil
}
