package clustercmd

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/decisions"
)

// NodeSelection selects cluster members. The CLI's front ends take an empty selection to mean the local node.
type NodeSelection struct {
	Nodes []string
	All   bool // all members instead of Nodes
}

// names returns the selected nodes without duplicates.
func (s NodeSelection) names(env command.Env) ([]string, error) {
	if s.All {
		return env.ClusterNodes()
	}
	var names []string
	for _, n := range s.Nodes {
		if !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	return names, nil
}

// term returns the term for "[--all | <node>...]". allHelp is the help text of --all.
func (s *NodeSelection) term(allHelp string) command.Term {
	term := command.Irregular(0, func(_ context.Context, in *command.Input) error {
		if s.Nodes, s.All = in.Args, in.Has("--all"); s.All && len(s.Nodes) > 0 {
			return grammar.Fail("Cannot specify both --all and a list of nodes.")
		}
		return nil
	}, func(l command.Line) command.Line { return l.Arg(s.Nodes...).Flag("--all", s.All) })
	term.Options, term.Late = opt.List{opt.All.WithHelp(allHelp)}, true
	return term
}

// param returns the parameter "nodes". An empty list selects all nodes.
func (s *NodeSelection) param() param.Param {
	return param.Custom("nodes", api.ParamList, func(p *param.Values, name string) {
		s.Nodes = p.List(name)
		s.All = len(s.Nodes) == 0
	})
}

// checkMembers returns all members of the cluster, or an error if one of nodes is not a member.
func checkMembers(env command.Env, nodes []string) ([]string, error) {
	members, err := env.ClusterNodes()
	if err != nil {
		return nil, err
	}
	unknown := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(members, n) })
	if len(unknown) > 0 {
		return nil, command.Errorf("NODE_NOT_FOUND", report.Payload{"node": unknown[0]},
			"nodes %s do not appear to exist in configuration", edit.QuoteSorted(unknown))
	}
	return members, nil
}

// StartCluster starts cluster services on nodes.
type StartCluster struct {
	NodeSelection
	// Wait controls whether Run waits for the nodes to join. Its Timeout has no default.
	Wait command.Wait
}

// Run implements Change.
func (r StartCluster) Run(ctx context.Context, env command.Env) error {
	nodes, err := r.names(env)
	if err != nil {
		return err
	}
	if env.DryRun() {
		if _, err := checkMembers(env, nodes); err != nil {
			return err
		}
		env.Assume(command.PreviewTally(ctx, env).Start(nodes))
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		p := e.Start(nodes, r.Timeout())
		p.Starts = nodes
		return p, nil
	})
}

// Timeout returns how long to wait for the nodes to join. A negative value disables waiting.
func (r StartCluster) Timeout() time.Duration {
	if !r.Wait.Enabled {
		return -1
	}
	return r.Wait.Timeout
}

// AffectsResources implements NodeChange.
func (StartCluster) AffectsResources() bool { return true }

var _ = command.Declare(command.Plain, func(r *StartCluster) command.Descriptor {
	wait := command.Term{Options: opt.List{waitForStart},
		Parse: func(_ context.Context, in *command.Input) error {
			timeout, err := parseStartWait(in)
			r.Wait = command.WaitFor(timeout)
			return err
		},
		Print: func(l command.Line) command.Line { return printStartWait(l, r.Timeout()) }}
	return command.Descriptor{
		Name:       "cluster start",
		Usage:      "[--all | <node>... ] [--wait[=<n>]] [--request-timeout=<seconds>]",
		Summary:    "Start cluster services on this node or on the named nodes.",
		Examples:   []string{"--all --wait=60", "node2"},
		Permission: auth.Write, Plan: command.PlanEffects | command.PlanNodes, Delegate: command.ToNamedNodes,
		Syntax: command.Syntax{r.term("Start all cluster nodes."), wait, command.Accepts(opt.RequestTimeout, opt.CorosyncConf)},
		API:    []command.API{command.NewAPI("cluster.start", auth.Write, r.param())},
	}
})

// StopCluster stops cluster services on nodes.
type StopCluster struct {
	NodeSelection
	AllowQuorumLoss bool
}

// Run implements Change.
func (r StopCluster) Run(ctx context.Context, env command.Env) error {
	nodes, err := r.names(env)
	if err != nil {
		return err
	}
	members, err := checkMembers(env, nodes)
	if err != nil {
		return err
	}
	nodecmd.WarnIfNodeInMaintenance(ctx, env, nodes)
	if len(nodes) >= len(members) {
		env.Assume(decisions.NodesStop(nodes))
	} else if env.DryRun() {
		if err := command.AssumeStop(ctx, env, nodes); err != nil {
			return err
		}
	} else {
		command.WarnAboutEvent(ctx, env, decisions.NodesStop(nodes))
	}
	return command.NodeOverrides{Force: r.AllowQuorumLoss}.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		p, err := e.Stop(ctx, members, nodes, func(ctx context.Context) {
			if r.AllowQuorumLoss && len(nodes) < len(members) {
				AwaitHandover(ctx, env, nodes)
			}
		})
		if err == nil {
			p.Stops, p.IsOrderly = nodes, true
		}
		return p, err
	})
}

// AffectsResources implements NodeChange.
func (StopCluster) AffectsResources() bool { return true }

var _ = command.Declare(command.Recovery, func(r *StopCluster) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster stop",
		Usage:      "[--all | <node>... ] [--request-timeout=<seconds>]",
		Summary:    "Stop cluster services on this node or on the named nodes.",
		Details:    "The resources on those nodes are stopped or moved to other nodes first.",
		Examples:   []string{"node2", "--all"},
		Permission: auth.Write, Plan: command.PlanEffects | command.PlanNodes, Delegate: command.ToNamedNodes,
		Syntax: command.Syntax{
			command.Accepts(opt.Wait.WithHelp("Has no effect, because the command always waits."),
				opt.Pacemaker.WithHelp("Stop only the resource manager on this node."),
				opt.Corosync.WithHelp(
					"Stop the membership layer on this node. Its resources are stopped or moved first.")),
			r.term("Stop all cluster nodes."),
			command.Force("Stop even if the remaining nodes lose quorum.", &r.AllowQuorumLoss), command.Accepts(opt.RequestTimeout)},
		API: []command.API{command.NewAPI("cluster.stop", auth.Write, r.param(), param.Force(&r.AllowQuorumLoss))},
	}
})

// SetClusterAutostart sets whether nodes start cluster services at boot.
type SetClusterAutostart struct {
	NodeSelection
	Enabled bool
}

// Run implements Change.
func (r SetClusterAutostart) Run(ctx context.Context, env command.Env) error {
	nodes, err := r.names(env)
	if err != nil {
		return err
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		return e.SetAutostart(nodes, r.Enabled), nil
	})
}

// AffectsResources implements NodeChange.
func (SetClusterAutostart) AffectsResources() bool { return false }

var _ = command.DeclareVariants(command.Plain, func(r *SetClusterAutostart) []command.Descriptor {
	syntax := command.Syntax{r.term("Apply to all cluster nodes."), command.Accepts(opt.RequestTimeout)}
	return []command.Descriptor{{
		Name:       "cluster enable",
		Usage:      "[--all | <node>... ]",
		Summary:    "Start cluster services at boot on this node or on the named nodes.",
		Examples:   []string{"--all"},
		Permission: auth.Write, Plan: command.PlanNodes, Delegate: command.ToNamedNodes,
		Fixed:  command.Fixed(&r.Enabled, true),
		Syntax: syntax,
		API:    []command.API{command.NewAPI("cluster.enable", auth.Write, r.param())},
	}, {
		Name:       "cluster disable",
		Usage:      "[--all | <node>... ]",
		Summary:    "Do not start cluster services at boot on this node or on the named nodes.",
		Examples:   []string{"node2"},
		Permission: auth.Write, Plan: command.PlanNodes, Delegate: command.ToNamedNodes,
		Syntax: syntax,
		API:    []command.API{command.NewAPI("cluster.disable", auth.Write, r.param())},
	}}
})

// KillCluster stops cluster services on this node immediately, without stopping its resources.
type KillCluster struct{}

// Run implements Change.
func (KillCluster) Run(ctx context.Context, env command.Env) error {
	return env.RunOnLocalNode(ctx, api.ClusterCommand{Do: "kill"}, "unable to kill cluster")
}

var _ = command.Declare(command.Recovery, func(*KillCluster) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster kill",
		Summary:    "Stop cluster services on this node immediately, without stopping its resources.",
		Details:    "The other nodes treat this as a node failure and may fence the node.",
		Examples:   []string{""},
		Permission: auth.Write, Plan: command.PlanEffects,
		API: []command.API{command.NewAPI("cluster.kill", auth.Write)},
	}
})
