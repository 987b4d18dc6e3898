package resource

import (
	"context"

	"gpcs/internal/admin"
	"gpcs/internal/admin/command"
	"gpcs/internal/agentmeta"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newDescribe() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "describe [<standard>:[<provider>:]]<type> [--full]",
		Summary:    "Show the description and the options of a resource agent.",
		Options:    opt.List{opt.Full.WithHelp("Include advanced and deprecated options.")},
		Examples:   []string{"ocf:heartbeat:IPaddr2"},
		Permission: verb.Anyone,
		Run:        verb.Exactly(1, describe),
	})
}

func describe(ctx context.Context, c *console.Call) error {
	name, reports := command.ResolveAgent(c, c.Args[0])
	if reports.Failed() {
		return c.Conclude(reports.Alone())
	}
	c.Say(reports...)
	return DescribeAgent(ctx, c, name)
}

// DescribeAgent shows an agent.
func DescribeAgent(ctx context.Context, c *console.Call, name agentmeta.Name) error {
	agent, reports := command.LoadAgent(ctx, c, name, report.Never, false)
	if reports.Failed() {
		return c.Conclude(reports)
	}
	c.PrintLines(admin.DescribeAgent(agent, c.Has("--full")))
	return nil
}
