package command

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/admin/command/grammar"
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
func (s NodeSelection) names(env Env) ([]string, error) {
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
func (s *NodeSelection) term(allHelp string) Term {
	term := irregular(0, func(_ context.Context, in *Input) error {
		if s.Nodes, s.All = in.Args, in.Has("--all"); s.All && len(s.Nodes) > 0 {
			return grammar.Fail("Cannot specify both --all and a list of nodes.")
		}
		return nil
	}, func(l Line) Line { return l.arg(s.Nodes...).flag("--all", s.All) })
	term.options, term.late = opt.List{opt.All.WithHelp(allHelp)}, true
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
func checkMembers(env Env, nodes []string) ([]string, error) {
	members, err := env.ClusterNodes()
	if err != nil {
		return nil, err
	}
	unknown := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(members, n) })
	if len(unknown) > 0 {
		return nil, Errorf("NODE_NOT_FOUND", report.Payload{"node": unknown[0]},
			"nodes %s do not appear to exist in configuration", edit.QuoteSorted(unknown))
	}
	return members, nil
}

// StartCluster starts cluster services on nodes.
type StartCluster struct {
	NodeSelection
	// Wait controls whether Run waits for the nodes to join. Its Timeout has no default.
	Wait Wait
}

// Run implements Change.
func (r StartCluster) Run(ctx context.Context, env Env) error {
	nodes, err := r.names(env)
	if err != nil {
		return err
	}
	if env.DryRun() {
		if _, err := checkMembers(env, nodes); err != nil {
			return err
		}
		env.Assume(PreviewTally(ctx, env).Start(nodes))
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

var _ = declare(plain, func(r *StartCluster) Descriptor {
	wait := Term{options: opt.List{waitForStart},
		parse: func(_ context.Context, in *Input) error {
			timeout, err := in.startWait()
			r.Wait = WaitFor(timeout)
			return err
		},
		print: func(l Line) Line { return l.startWait(r.Timeout()) }}
	return Descriptor{
		Name:       "cluster start",
		Usage:      "[--all | <node>... ] [--wait[=<n>]] [--request-timeout=<seconds>]",
		Summary:    "Start cluster services on this node or on the named nodes.",
		Examples:   []string{"--all --wait=60", "node2"},
		Permission: auth.Write, Plan: PlanEffects | PlanNodes, Delegate: ToNamedNodes,
		Syntax: Syntax{r.term("Start all cluster nodes."), wait, accepts(opt.RequestTimeout, opt.CorosyncConf)},
		API:    []API{endpoint("cluster.start", auth.Write, r.param())},
	}
})

// StopCluster stops cluster services on nodes.
type StopCluster struct {
	NodeSelection
	AllowQuorumLoss bool
}

// Run implements Change.
func (r StopCluster) Run(ctx context.Context, env Env) error {
	nodes, err := r.names(env)
	if err != nil {
		return err
	}
	members, err := checkMembers(env, nodes)
	if err != nil {
		return err
	}
	WarnIfNodeInMaintenance(ctx, env, nodes)
	if len(nodes) >= len(members) {
		env.Assume(decisions.NodesStop(nodes))
	} else if env.DryRun() {
		if err := AssumeStop(ctx, env, nodes); err != nil {
			return err
		}
	} else {
		warnAboutEvent(ctx, env, decisions.NodesStop(nodes))
	}
	return NodeOverrides{Force: r.AllowQuorumLoss}.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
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

var _ = declare(recovery, func(r *StopCluster) Descriptor {
	return Descriptor{
		Name:       "cluster stop",
		Usage:      "[--all | <node>... ] [--request-timeout=<seconds>]",
		Summary:    "Stop cluster services on this node or on the named nodes.",
		Details:    "The resources on those nodes are stopped or moved to other nodes first.",
		Examples:   []string{"node2", "--all"},
		Permission: auth.Write, Plan: PlanEffects | PlanNodes, Delegate: ToNamedNodes,
		Syntax: Syntax{
			accepts(opt.Wait.WithHelp("Has no effect, because the command always waits."),
				opt.Pacemaker.WithHelp("Stop only the resource manager on this node."),
				opt.Corosync.WithHelp(
					"Stop the membership layer on this node. Its resources are stopped or moved first.")),
			r.term("Stop all cluster nodes."),
			force("Stop even if the remaining nodes lose quorum.", &r.AllowQuorumLoss), accepts(opt.RequestTimeout)},
		API: []API{endpoint("cluster.stop", auth.Write, r.param(), param.Force(&r.AllowQuorumLoss))},
	}
})

// SetClusterAutostart sets whether nodes start cluster services at boot.
type SetClusterAutostart struct {
	NodeSelection
	Enabled bool
}

// Run implements Change.
func (r SetClusterAutostart) Run(ctx context.Context, env Env) error {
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

var _ = declareVariants(plain, func(r *SetClusterAutostart) []Descriptor {
	syntax := Syntax{r.term("Apply to all cluster nodes."), accepts(opt.RequestTimeout)}
	return []Descriptor{{
		Name:       "cluster enable",
		Usage:      "[--all | <node>... ]",
		Summary:    "Start cluster services at boot on this node or on the named nodes.",
		Examples:   []string{"--all"},
		Permission: auth.Write, Plan: PlanNodes, Delegate: ToNamedNodes,
		Fixed:  fixed(&r.Enabled, true),
		Syntax: syntax,
		API:    []API{endpoint("cluster.enable", auth.Write, r.param())},
	}, {
		Name:       "cluster disable",
		Usage:      "[--all | <node>... ]",
		Summary:    "Do not start cluster services at boot on this node or on the named nodes.",
		Examples:   []string{"node2"},
		Permission: auth.Write, Plan: PlanNodes, Delegate: ToNamedNodes,
		Syntax: syntax,
		API:    []API{endpoint("cluster.disable", auth.Write, r.param())},
	}}
})

// KillCluster stops cluster services on this node immediately, without stopping its resources.
type KillCluster struct{}

// Run implements Change.
func (KillCluster) Run(ctx context.Context, env Env) error {
	return env.RunOnLocalNode(ctx, api.ClusterCommand{Do: "kill"}, "unable to kill cluster")
}

var _ = declare(recovery, func(*KillCluster) Descriptor {
	return Descriptor{
		Name:       "cluster kill",
		Summary:    "Stop cluster services on this node immediately, without stopping its resources.",
		Details:    "The other nodes treat this as a node failure and may fence the node.",
		Examples:   []string{""},
		Permission: auth.Write, Plan: PlanEffects,
		API: []API{endpoint("cluster.kill", auth.Write)},
	}
})
