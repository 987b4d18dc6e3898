package stonith

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/subcommand"
)

func newDescribe() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith describe",
		Usage:      "<stonith agent> [--full]",
		Summary:    "Show the description and the options of a fence agent.",
		Syntax:     command.Options(opt.Full.WithHelp("Include advanced and deprecated options.")),
		Examples:   []string{"fence_ipmilan"},
		Permission: auth.None,
		ReadOnly:   true,
	}, subcommand.Exactly(1, describe))
}

func describe(ctx context.Context, c *console.Call) error {
	name, reports := command.ResolveFenceAgent(c.Args[0])
	if reports.Failed() {
		return c.Conclude(reports)
	}
	return resource.DescribeAgent(ctx, c, name)
}

func newAgentInfo() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith get_fence_agent_info",
		Usage:      "stonith:<stonith agent>",
		Summary:    "Print the metadata of a fence agent as JSON.",
		Permission: auth.None,
		ReadOnly:   true,
		Hidden:     true,
	}, agentInfo)
}

func agentInfo(ctx context.Context, c *console.Call) error {
	if len(c.Args) != 1 {
		return console.Fail("One parameter expected")
	}
	agent, ok := strings.CutPrefix(c.Args[0], "stonith:")
	if !ok {
		return console.Fail("Invalid fence agent name")
	}
	name, reports := command.ResolveFenceAgent(agent)
	if reports.Failed() {
		return c.Conclude(reports)
	}
	return resource.PrintAgentJSON(ctx, c, name)
}
