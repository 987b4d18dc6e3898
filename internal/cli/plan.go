package cli

import (
	"context"
	"fmt"
	"io"
	"maps"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
)

func newPlan() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "plan",
		Usage:   "[--output-format text|json] -- <command that changes the configuration>",
		Summary: "Show what a command would do, without changing anything.",
		Details: "The plan lists, in order, what the cluster would stop, move, start, promote or fence. " +
			"For a command that acts on several nodes, it lists the steps on each node.",
		Syntax:       command.Options(opt.File, opt.TextOrJSON),
		Prose:        true,
		Examples:     []string{"-- node standby node1", "--output-format json -- resource disable db"},
		Permission:   auth.Read,
		NotInPcs:     true,
		WrapsCommand: true,
	}, plan)
}

func plan(ctx context.Context, c *console.Call) error {
	wrapped, err := parseWrappedCommand(c)
	format, _ := c.Value("--output-format")
	if format == "" && err == nil {
		format, _ = wrapped.Value("--output-format")
	}
	adaptProseOutput(c, format)
	if err != nil {
		return err
	}
	collector, err := jsonCollector(c, wrapped.CommandLine)
	if err != nil {
		return err
	}
	mode := wrapped.planMode()
	if mode == 0 {
		return unplannableError(wrapped.cmd)
	}
	if mode == command.PlanNodes {
		if status, done := delegatePlan(ctx, c, wrapped); done && status != 0 {
			return console.ExitError{Code: status}
		} else if done {
			return nil
		}
		return planOnNodes(ctx, c, wrapped, collector)
	}
	maps.Copy(c.Values, wrapped.Values) // -f may be on either side of "--"
	before, err := c.ReadCIB(ctx)
	if err != nil && mode&command.PlanNodes != 0 && !wrapped.Has("-f") {
		return planOnNodes(ctx, c, wrapped, collector)
	}
	if err != nil {
		return err
	}
	c.WarnIfNoStatus(before)
	if !c.Has("-f") && !c.BesidePacemaker() {
		state, _ := c.LocalState(ctx) // the command reports a daemon that does not respond
		if before, err = c.ForAnalysis(state, before); err != nil {
			return err
		}
	}
	// The -f file stands in for the cluster, so the command runs as it would on a live cluster.
	maps.Copy(wrapped.Values, c.Values)
	delete(wrapped.Values, "-f")
	p := &console.Planned{Doc: before.Copy(), First: before, Before: before, Now: c.Clock(), File: c.Has("-f")}
	if !p.File && c.BesidePacemaker() {
		p.File, p.Pacemaker = true, true
	}
	call := &console.Call{Env: c.Env, CommandLine: wrapped.CommandLine, Progress: c.Progress, Plan: p}
	call.Stdout = io.Discard
	collector.attach(call)
	defer call.CloseConnections()
	resolveLegacyCloneNames(ctx, call, wrapped)
	for _, note := range wrapped.Notes {
		call.Report(report.NewDeprecation("", note))
	}
	if status := execute(ctx, call, wrapped); status != 0 {
		return collector.wouldFail(c, status)
	}
	if err := completePlan(ctx, call, p); err != nil {
		return err
	}
	if collector != nil {
		return history.PrintJSON(c, collector.plan(p))
	}
	printPlan(p, c)
	return nil
}

// unplannableError returns the refusal to plan a command, with the reason that its declaration gives.
func unplannableError(cmd *subcommand.Command) error {
	text := "'" + cmd.CommandPath() + "' has effects outside the CIB configuration, so it cannot be planned. Nothing was done."
	if reason := subcommand.DescriptorOf(cmd).Exempt.Plan; reason != "" {
		text += "\nThe command has no plan because " + reason + "."
	}
	return console.MessageError(text)
}

// planOnNodes prints, in order, the steps that a command would run on the nodes. It contacts the nodes to check that
// they can run the steps.
func planOnNodes(ctx context.Context, c *console.Call, wrapped *parsedCommand, collector *planCollector) error {
	for option, values := range c.Values { // options may be on either side of "--"
		if option != "-f" && option != "--output-format" {
			wrapped.Values[option] = values
		}
	}
	call := &console.Call{Env: c.Env, CommandLine: wrapped.CommandLine, Progress: c.Progress, Plan: &console.Planned{Now: c.Clock()}}
	collector.attach(call)
	defer call.CloseConnections()
	if status := execute(ctx, call, wrapped); status != 0 {
		return collector.wouldFail(c, status)
	}
	if collector != nil {
		return history.PrintJSON(c, collector.plan(call.Plan))
	}
	if call.Plan.Work == nil {
		fmt.Fprintln(c.Stdout, "The command would do nothing.\nNothing was changed.")
		return nil
	}
	fmt.Fprintf(c.Stdout, "In this order:\n%sNothing was changed.\n", call.Plan.Work)
	return nil
}

func printPlan(p *console.Planned, c *console.Call) {
	printAlreadyPending(p, c)
	if p.Work != nil {
		fmt.Fprintf(c.Stdout, "On the nodes, in this order:\n%s", p.Work)
	}
	hasChanges, number := false, 0
	for _, o := range p.Outlooks {
		if len(o.Changes) > 0 && hasChanges {
			fmt.Fprintln(c.Stdout, "Then:")
		}
		c.PrintLines(o.Changes)
		if len(o.Steps) > 0 {
			fmt.Fprintln(c.Stdout, "In this order:")
			for _, step := range o.Steps {
				number++
				fmt.Fprintf(c.Stdout, "  %d. %s\n", number, step)
			}
		}
		if o.Endless {
			fmt.Fprintln(c.Stdout, "The cluster would never settle: constraints contradict each other.")
		}
		hasChanges = hasChanges || len(o.Changes) > 0
	}
	c.PrintLines(p.Downtimes)
	c.PrintLines(p.Stopped)
	switch {
	case !p.Touched && p.HasEvents:
		if !hasChanges && len(p.Stopped) == 0 {
			fmt.Fprintln(c.Stdout, "No resource would be started, stopped or moved.")
		}
	case !p.Touched:
		fmt.Fprintln(c.Stdout, "The command would not change the configuration.")
	case !hasChanges && len(p.Stopped) == 0:
		fmt.Fprintln(c.Stdout, "The configuration would change, but no resource would be started, stopped or moved.")
	}
	fmt.Fprintln(c.Stdout, "Nothing was changed.")
}

// printAlreadyPending prints the actions that the cluster will perform regardless of the command.
func printAlreadyPending(p *console.Planned, c *console.Call) {
	if len(p.Outlooks[0].AlreadyPlanned) == 0 {
		return
	}
	fmt.Fprintln(c.Stdout, "Already pending, whether or not the command is run:")
	for _, line := range p.Outlooks[0].AlreadyPlanned {
		fmt.Fprintln(c.Stdout, "  "+line)
	}
}
