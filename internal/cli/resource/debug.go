package resource

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/auth"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/crmresource"
)

// debugCommands returns the debug-* subcommands, which run an agent action on this node and bypass the cluster.
func debugCommands() []*subcommand.Command {
	var commands []*subcommand.Command
	for _, d := range crmresource.DebugActions {
		commands = append(commands, subcommand.New(command.Descriptor{
			Name:    "resource " + d.New,
			Usage:   "<resource id> [--full]",
			Summary: "Run the agent's " + d.What + " action on this node and show its output.",
			Details: "Use this to find out why a resource fails. The cluster is bypassed and does not record the " +
				"result.",
			Syntax: command.Options(
				opt.Full.WithHelp("Also list the names of the parameters that the agent receives."),
				opt.Force.Ignored(),
			),
			Examples:   []string{"web --full"},
			Permission: auth.Super,
			Exempt:     command.ExemptFromAll("it runs the agent on this host and bypasses the cluster"),
		}, func(ctx context.Context, c *console.Call) error {
			return debug(ctx, c, d.New, d.Action, d.Force)
		}))
	}
	return commands
}

// refuseBundled prints what pcs prints for a resource in a bundle. The agent would run outside the container, on the
// data of an instance that may be active.
func refuseBundled(c *console.Call, force, bundle string) error {
	fmt.Fprintf(c.Stdout, "Sorry, the %s option doesn't support bundled resources\n"+
		"crm_resource: Error performing operation: Unimplemented\n", force)
	fmt.Fprintf(c.Stderr, "The agent runs only in the containers. By default, it logs to /var/log/pacemaker/bundles/%s-N/ on their hosts.\n", bundle)
	return console.ExitError{Code: ophistory.RCUnimplemented}
}

func debug(ctx context.Context, c *console.Call, subcommandName, action, force string) error {
	if len(c.Args) != 1 {
		return console.Fail("You must specify a resource to debug")
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	target, reports := resource.FindDebugTarget(doc, c.Args[0], subcommandName, action, c.Clock())
	if reports.Failed() {
		return c.Conclude(reports)
	}
	if bundle := resource.BundleOf(doc, c.Args[0]); bundle != "" {
		return refuseBundled(c, force, bundle)
	}
	if c.Has("--full") {
		var names []string
		for _, v := range target.Env {
			name, _, _ := strings.Cut(v, "=") // values may be secrets
			names = append(names, name)
		}
		fmt.Fprintf(c.Stdout, "%s %s receives: %s\n", target.Agent, action, strings.Join(names, " "))
	}
	outcome, err := c.Agents().Run(ctx, target.Agent, action, target.Env, target.Timeout)
	if errors.Is(err, catalog.ErrRunsInDaemon) {
		return console.Fail("%v. 'pcs status --full' shows the check's verdict as the node attribute %s%s. "+
			"If the check fails, the node's gpcsd log says why", err, option.CheckAttributePrefix, c.Args[0])
	}
	if errors.Is(err, catalog.ErrNotInstalled) {
		return console.Fail("the agent %s of resource %s is not installed on this node", target.Agent, c.Args[0])
	}
	if err != nil {
		return console.Fail("%s of resource %s failed: %v", action, c.Args[0], err)
	}
	fmt.Fprintf(c.Stdout, "Operation %s for %s (%s) returned %d (%s)\n", force, c.Args[0], target.Agent, outcome.Code,
		outcome.WithExitReason(outcome.CodeName()))
	if text := strings.TrimRight(outcome.Output, "\n"); text != "" {
		fmt.Fprintln(c.Stdout, text)
	}
	if outcome.Code != 0 {
		return console.ExitError{Code: outcome.Code}
	}
	return nil
}
