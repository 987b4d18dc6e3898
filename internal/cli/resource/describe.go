package resource

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/agent/agentjson"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newDescribe() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource describe",
		Usage:      "[<standard>:[<provider>:]]<type> [--full]",
		Summary:    "Show the description and the options of a resource agent.",
		Syntax:     command.Options(opt.Full.WithHelp("Include advanced and deprecated options.")),
		Examples:   []string{"ocf:heartbeat:IPaddr2"},
		Permission: auth.None,
		ReadOnly:   true,
	}, subcommand.Exactly(1, describe))
}

func describe(ctx context.Context, c *console.Call) error {
	name, reports := command.ResolveAgent(c, c.Args[0])
	if reports.Failed() {
		return c.Conclude(reports.MarkFatal())
	}
	c.Report(reports...)
	return DescribeAgent(ctx, c, name)
}

// DescribeAgent prints the description and the options of an agent.
func DescribeAgent(ctx context.Context, c *console.Call, name metadata.Name) error {
	agent, reports := command.LoadAgent(ctx, c, name, report.Never, false)
	if reports.Failed() {
		return c.Conclude(reports)
	}
	c.PrintLines(listing.DescribeAgent(agent, c.Has("--full")))
	return nil
}

func newAgentInfo() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource get_resource_agent_info",
		Usage:      "[<standard>:[<provider>:]]<type>",
		Summary:    "Print the metadata of a resource agent as JSON.",
		Permission: auth.None,
		ReadOnly:   true,
		Hidden:     true,
	}, agentInfo)
}

func agentInfo(ctx context.Context, c *console.Call) error {
	if len(c.Args) != 1 {
		return console.Fail("One parameter expected")
	}
	name, reports := command.ResolveAgent(c, c.Args[0])
	if err := c.Conclude(reports); err != nil {
		return err
	}
	return PrintAgentJSON(ctx, c, name)
}

// PrintAgentJSON prints the metadata of an agent as one line of JSON.
func PrintAgentJSON(ctx context.Context, c *console.Call, name metadata.Name) error {
	agent, reports := command.LoadAgent(ctx, c, name, report.Never, false)
	if reports.Failed() {
		return c.Conclude(reports)
	}
	fmt.Fprintln(c.Stdout, edit.JSONLine(agentjson.Full(agent, true)))
	return nil
}
