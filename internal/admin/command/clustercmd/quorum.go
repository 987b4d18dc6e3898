package clustercmd

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// UpdateQuorum changes the quorum options. votequorum reads them only at startup, so the cluster must be stopped.
type UpdateQuorum struct {
	Options map[string]string
	command.NodeOverrides
}

// Run implements Change.
func (r UpdateQuorum) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := r.Apply(env, cluster); err != nil {
		return err
	}
	return r.StoreCorosyncConf(ctx, env, base, cluster, true)
}

// Apply changes a parsed corosync.conf and does not store it.
func (r UpdateQuorum) Apply(env command.Env, cluster *conf.Corosync) error {
	if err := env.Conclude(conf.ValidateQuorum(cluster, r.Options)); err != nil {
		return err
	}
	cluster.SetQuorumOptions(r.Options)
	return nil
}

// AffectsResources implements NodeChange.
func (UpdateQuorum) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *UpdateQuorum) command.Descriptor {
	options := command.Irregular(1,
		func(_ context.Context, in *command.Input) (err error) {
			r.Options, err = grammar.ParseMap(in.Args)
			return err
		},
		func(l command.Line) command.Line { return l.Values("", r.Options) })
	return command.Descriptor{
		Name: "quorum update",
		Usage: "[auto_tie_breaker=[0|1]] [last_man_standing=[0|1]] [last_man_standing_window=[<time in ms>]] " +
			"[wait_for_all=[0|1]]",
		Summary:    "Change quorum options.",
		Details:    "An empty value removes an option. The cluster must be stopped on all nodes.",
		Examples:   []string{"wait_for_all=1"},
		Permission: auth.Super, Plan: command.PlanNodes, Exempt: command.WhileStopped,
		Syntax: command.Syntax{options, command.Accepts(opt.CorosyncConf), command.Flag(opt.Force.Ignored(), &r.Force),
			command.Accepts(opt.RequestTimeout), command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API: []command.API{command.NewAPI("quorum.set_options", auth.Full, param.Map("options", &r.Options).Required(),
			command.RequireChange(&r.Options), command.SkipOfflineParam(&r.NodeOverrides))},
	}
})

// SetExpectedVotes sets the expected votes in the running cluster. It does not change corosync.conf.
type SetExpectedVotes struct{ Votes string }

// Run implements Change.
func (r SetExpectedVotes) Run(ctx context.Context, env command.Env) error {
	votes, err := strconv.Atoi(r.Votes)
	if err != nil || votes < 1 {
		return command.Errorf("INVALID_OPTION_VALUE", nil, "'%s' is not a valid expected votes value, use positive integer", r.Votes)
	}
	return env.RunOnLocalNode(ctx, api.ClusterCommand{Do: "expected-votes", Votes: votes}, "Unable to set expected votes")
}

// AffectsResources implements NodeChange.
func (SetExpectedVotes) AffectsResources() bool { return true }

var _ = command.Declare(command.Recovery, func(r *SetExpectedVotes) command.Descriptor {
	return command.Descriptor{
		Name:    "quorum expected-votes",
		Usage:   "<votes>",
		Summary: "Set the expected votes in the running cluster.",
		Details: "corosync.conf is not changed. Warning: a value that is too low lets two partitions have quorum " +
			"at once.",
		Examples:   []string{"2"},
		Permission: auth.Write, Plan: command.PlanEffects | command.PlanNodes,
		Syntax: command.Syntax{command.Arg(&r.Votes)},
		API:    []command.API{command.NewAPI("quorum.set_expected_votes_live", auth.Write, param.ID("expected_votes", &r.Votes))},
	}
})

// UnblockQuorum makes the cluster treat the nodes that have not joined as powered off, as ConfirmFencing does.
type UnblockQuorum struct {
	// Nodes are those that the user has confirmed to be off. The CLI's front end sets them after its prompt.
	Nodes []string
}

// Run implements Change. It fails unless r.Nodes are exactly the nodes that have not joined.
func (r UnblockQuorum) Run(ctx context.Context, env command.Env) error {
	absent, err := UnjoinedNodes(ctx, env)
	if err != nil {
		return err
	}
	if !slices.Equal(absent, slices.Compact(slices.Sorted(slices.Values(r.Nodes)))) {
		return command.Errorf("QUORUM_UNBLOCK_NODES_DIFFER", report.Payload{"node_list": absent},
			"the cluster is waiting for %s, but the confirmation is for %s, so nothing was changed. "+
				"Check that the missing nodes are powered off, and try again", report.Quote(absent), report.Quote(r.Nodes))
	}
	return env.RunOnLocalNode(ctx, api.ClusterCommand{Do: "unblock", Nodes: absent}, "unable to cancel waiting for nodes")
}

// UnjoinedNodes returns the sorted names of the nodes for which the cluster waits. It fails if there are none.
func UnjoinedNodes(ctx context.Context, env command.Env) ([]string, error) {
	const code = "QUORUM_NOT_BLOCKED"
	state, err := env.LocalState(ctx)
	switch {
	case errors.Is(err, command.ErrNoDaemon) || err == nil && !state.Running:
		return nil, command.Errorf("COROSYNC_QUORUM_GET_STATUS_ERROR", nil, "unable to check quorum status")
	case err != nil:
		return nil, err
	case state.Quorum.AwaitsPeer && !state.Quorum.Device:
		return nil, command.Errorf(code, nil, "this node lacks the quorum device's vote, so unblocking would not give it quorum. "+
			"Start its peer, or restore the quorum device; see 'pcs quorum device status'")
	case !state.Quorum.WaitsForAll && !state.Quorum.AwaitsPeer:
		return nil, command.Errorf(code, nil, "cluster is not waiting for nodes to establish quorum")
	}
	var absent []string
	for _, m := range state.View.Members {
		if !m.Online {
			absent = append(absent, m.Name)
		}
	}
	if len(absent) == 0 {
		return nil, command.Errorf(code, nil, "no unjoined nodes found")
	}
	slices.Sort(absent)
	return absent, nil
}

var _ = command.Declare(command.Recovery, func(r *UnblockQuorum) command.Descriptor {
	return command.Descriptor{
		Name:    "quorum unblock",
		Usage:   "[--yes]",
		Summary: "Stop waiting for the missing nodes, so that this partition gains quorum.",
		Details: "Warning: data can be corrupted unless the missing nodes are powered off or disconnected from shared " +
			"storage.",
		Examples:   []string{""},
		Permission: auth.Full, Plan: command.PlanEffects,
		Syntax: command.Syntax{command.Accepts(opt.ForceAsYes), command.PrintedFlag(opt.Yes)},
		API: []command.API{command.NewAPI("quorum.unblock", auth.Full,
			command.NodeNamesParam(&r.Nodes).Help("All nodes that have not joined. Naming them confirms that they are powered off."))},
	}
})
