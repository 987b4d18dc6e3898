package cluster

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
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
		newQuorumConfig(), newQuorumUpdate(), newQuorumDevice(), newQuorumExpectedVotes(), newQuorumUnblock(),
		newQuorumStatus(),
	)
}

func newQuorumConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "quorum config",
		Summary:    "Show the quorum options and the quorum device.",
		Syntax:     command.Options(opt.CorosyncConf),
		Examples:   []string{""},
		Permission: auth.None,
		Default:    true,
	}, subcommand.WithoutArgs(subcommand.With((*console.Call).CorosyncConf, quorumConfig)))
}

func newQuorumUpdate() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name: "quorum update",
		Usage: "[auto_tie_breaker=[0|1]] [last_man_standing=[0|1]] [last_man_standing_window=[<time in " +
			"ms>]] [wait_for_all=[0|1]]",
		Summary:    "Change quorum options.",
		Details:    "An empty value removes an option. The cluster must be stopped on all nodes.",
		Syntax:     command.Options(opt.CorosyncConf, opt.Force.Ignored(), opt.RequestTimeout, opt.SkipOffline),
		Examples:   []string{"wait_for_all=1"},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
	}, quorumUpdate)
}

func newQuorumExpectedVotes() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "quorum expected-votes",
		Usage:   "<votes>",
		Summary: "Set the expected votes in the running cluster.",
		Details: "corosync.conf is not changed. Warning: a value that is too low lets two partitions have quorum " +
			"at once.",
		Examples:   []string{"2"},
		Permission: auth.Write,
		Plan:       command.PlanNodes,
	}, subcommand.Exactly(1, quorumExpectedVotes))
}

func newQuorumUnblock() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "quorum unblock",
		Usage:   "[--yes]",
		Summary: "Stop waiting for the missing nodes, so that this partition gains quorum.",
		Details: "Warning: data can be corrupted unless the missing nodes are powered off or disconnected from shared " +
			"storage.",
		Syntax:     command.Options(opt.ForceAsYes, opt.Yes),
		Examples:   []string{""},
		Permission: auth.Full,
		Plan:       command.PlanEffects,
	}, subcommand.WithoutArgs(quorumUnblock))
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

func quorumUpdate(ctx context.Context, c *console.Call) error {
	options, err := grammar.ParseMap(c.Args)
	if err != nil {
		return err
	}
	if len(options) == 0 {
		return console.ErrUsage
	}
	cluster, err := LibCorosyncConf(c)
	if err != nil {
		return err
	}
	if err := c.Conclude(conf.ValidateQuorum(cluster, options)); err != nil {
		return err
	}
	cluster.SetQuorumOptions(options)
	// votequorum reads its options only at startup, so all nodes must be stopped for the change.
	return StoreCorosyncConf(ctx, c, cluster, true)
}

// quorumExpectedVotes implements "pcs quorum expected-votes". It changes the running cluster, not corosync.conf.
func quorumExpectedVotes(ctx context.Context, c *console.Call) error {
	votes, err := strconv.Atoi(c.Args[0])
	if err != nil || votes < 1 {
		return console.Fail("'%s' is not a valid expected votes value, use positive integer", c.Args[0])
	}
	return c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "expected-votes", Votes: votes}, "Unable to set expected votes")
}

// quorumUnblock implements "pcs quorum unblock". The cluster then treats the nodes that have not joined as powered off,
// as it does after "pcs stonith confirm".
func quorumUnblock(ctx context.Context, c *console.Call) error {
	state, err := c.LocalState(ctx)
	switch {
	case console.Stopped(state, err):
		return console.Fail("unable to check quorum status")
	case err != nil:
		return err
	case !state.Quorum.WaitsForAll:
		return console.Fail("cluster is not waiting for nodes to establish quorum")
	}
	var absent []string
	for _, m := range state.View.Members {
		if !m.Online {
			absent = append(absent, m.Name)
		}
	}
	if len(absent) == 0 {
		return console.Fail("no unjoined nodes found")
	}
	slices.Sort(absent)
	warning := fmt.Sprintf("If node(s) %s are not powered off or they do have access to shared resources, "+
		"data corruption and/or cluster failure may occur", report.Quote(absent))
	if confirmed, err := ConfirmAction(ctx, c, warning); err != nil || !confirmed {
		return err
	}
	if err := c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "unblock", Nodes: absent}, "unable to cancel waiting for nodes"); err != nil {
		return err
	}
	for _, node := range absent {
		fmt.Fprintf(c.Stdout, "Node: %s confirmed fenced\n", node)
	}
	c.Done("Quorum unblocked\nWaiting for nodes canceled")
	return nil
}
