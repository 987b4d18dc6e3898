package cluster

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/status"
)

// NewQuorum returns the command group "pcs quorum".
func NewQuorum() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "quorum", Summary: "Manage quorum settings and the quorum device."},
		newQuorumConfig(), newQuorumDevice(), newQuorumStatus(),
	)
}

func newQuorumConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "quorum config",
		Summary:    "Show the quorum options and the quorum device.",
		Syntax:     command.Options(opt.CorosyncConf),
		Examples:   []string{""},
		Permission: auth.None,
		ReadOnly:   true,
		Default:    true,
	}, subcommand.WithoutArgs(subcommand.With((*console.Call).CorosyncConf, quorumConfig)))
}

func newQuorumStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "quorum status",
		Summary:    "Show the current votes and quorum.",
		Examples:   []string{""},
		Permission: auth.Read,
		Delegate:   command.ToDaemon,
	}, subcommand.WithoutArgs(QuorumStatus))
}

func quorumConfig(_ context.Context, c *console.Call, conf *conf.Corosync) error {
	_, err := fmt.Fprint(c.Stdout, conf.QuorumText())
	return err
}

// QuorumStatus implements "pcs quorum status".
func QuorumStatus(ctx context.Context, c *console.Call) error {
	votes, err := c.Votes(ctx, console.Fail("Unable to get quorum status: Cannot initialize CMAP service\n  %s", console.StartHint))
	if err != nil {
		return err
	}
	// pcs prints the output of corosync-quorumtool with its final newline, so an empty line follows.
	_, err = fmt.Fprintln(c.Stdout, status.QuorumText(votes))
	return err
}

var _ = subcommand.FrontEnd(quorumUpdate)

func quorumUpdate(ctx context.Context, c *console.Call, r clustercmd.UpdateQuorum) error {
	return changeCorosyncConf(ctx, c, r, func(cluster *conf.Corosync) error { return r.Apply(c, cluster) })
}

var _ = subcommand.FrontEnd(quorumUnblock)

func quorumUnblock(ctx context.Context, c *console.Call, r clustercmd.UnblockQuorum) (err error) {
	if r.Nodes, err = clustercmd.UnjoinedNodes(ctx, c); err != nil {
		return err
	}
	warning := fmt.Sprintf("If node(s) %s are not powered off or they do have access to shared resources, "+
		"data corruption and/or cluster failure may occur", report.Quote(r.Nodes))
	if confirmed, err := ConfirmAction(ctx, c, warning); err != nil || !confirmed {
		return err
	}
	if err := c.Execute(ctx, r); err != nil {
		return err
	}
	for _, node := range r.Nodes {
		fmt.Fprintf(c.Stdout, "Node: %s confirmed fenced\n", node)
	}
	c.Done("Quorum unblocked\nWaiting for nodes canceled")
	return nil
}
