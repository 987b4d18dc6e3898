package command

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
	"gpcs/internal/status/explain"
)

// NodeOverrides holds the --force and --skip-offline flags of an operation on several nodes.
type NodeOverrides struct {
	Force       bool
	SkipOffline bool // leave out nodes that cannot be reached
}

func (o NodeOverrides) rollOut(ctx context.Context, env Env, plan func(*rollout.Env) (*rollout.Plan, error)) error {
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		e.Force, e.SkipOffline = o.Force, o.SkipOffline
		return plan(e)
	})
}

// ReadCorosyncConf returns the raw and the parsed content of corosync.conf.
func ReadCorosyncConf(env Env) ([]byte, *conf.Corosync, error) {
	name, data, err := env.CorosyncConfFile()
	if err != nil {
		reason := err.Error()
		if errors.Is(err, fs.ErrNotExist) {
			reason = fmt.Sprintf("No such file or directory: '%s'", name)
		}
		return nil, nil, Errorf("FILE_IO_ERROR", report.Payload{"file_path": name, "operation": "read", "reason": reason},
			"Unable to read Corosync configuration '%s': %s", name, reason)
	}
	parsed, err := conf.ParseCorosync(data)
	if err != nil {
		return nil, nil, env.Conclude(report.List{report.NewError("PARSE_ERROR_COROSYNC_CONF", "Unable to parse corosync config: "+err.Error())})
	}
	return data, parsed, nil
}

// NodeSelection selects cluster members.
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

// syntax returns the terms for "[--all | <node>...]", followed by more.
func (s *NodeSelection) syntax(more ...Term) Syntax {
	return append(Syntax{args(0, &s.Nodes), flag(opt.All, &s.All)}, more...)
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
	timeout := time.Duration(-1)
	if r.Wait.Enabled {
		timeout = r.Wait.Timeout
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		p := e.Start(nodes, timeout)
		p.Starts = nodes
		return p, nil
	})
}

// AffectsResources implements NodeChange.
func (StartCluster) AffectsResources() bool { return true }

var _ = declare(plain, func(r *StartCluster) Descriptor {
	return Descriptor{
		Name:   "cluster start",
		Syntax: r.syntax(waitOption(&r.Wait)),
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
		env.Assume(explain.NodesStop(nodes))
	} else if env.DryRun() {
		if err := AssumeStop(ctx, env, nodes); err != nil {
			return err
		}
	}
	return NodeOverrides{Force: r.AllowQuorumLoss}.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		p, err := e.Stop(ctx, members, nodes, func(ctx context.Context) {
			if r.AllowQuorumLoss && len(nodes) < len(members) {
				AwaitHandover(ctx, env, nodes)
			}
		})
		if err == nil {
			p.Stops = nodes
		}
		return p, err
	})
}

// AffectsResources implements NodeChange.
func (StopCluster) AffectsResources() bool { return true }

var _ = declare(recovery, func(r *StopCluster) Descriptor {
	return Descriptor{
		Name:   "cluster stop",
		Syntax: r.syntax(flag(opt.Force, &r.AllowQuorumLoss)),
		API:    []API{endpoint("cluster.stop", auth.Write, r.param(), param.Force(&r.AllowQuorumLoss))},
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
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.SetAutostart(nodes, r.Enabled), nil })
}

// AffectsResources implements NodeChange.
func (SetClusterAutostart) AffectsResources() bool { return false }

var _ = declareVariants(plain, func(r *SetClusterAutostart) []Descriptor {
	return []Descriptor{{
		Name:   "cluster enable",
		Fixed:  fixed(&r.Enabled, true),
		Syntax: r.syntax(),
		API:    []API{endpoint("cluster.enable", auth.Write, r.param())},
	}, {
		Name:   "cluster disable",
		Syntax: r.syntax(),
		API:    []API{endpoint("cluster.disable", auth.Write, r.param())},
	}}
})

// DestroyCluster stops cluster services on all nodes and removes the cluster configuration from them.
type DestroyCluster struct{ Force bool }

// Run implements Change.
func (r DestroyCluster) Run(ctx context.Context, env Env) error {
	var remote []string
	doc, err := env.LiveCIB(ctx)
	if state, stateErr := env.LocalState(ctx); errors.Join(err, stateErr) == nil && state.Running {
		remote = edit.RemoteNodeNames(doc)
	} else {
		env.Report(report.NewWarning("CIB_LOAD_ERROR",
			"Unable to load CIB to get guest and remote nodes from it, those nodes will not be deconfigured."))
	}
	nodes, err := env.ClusterNodes()
	if err != nil {
		return err
	}
	return NodeOverrides{Force: r.Force}.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		return e.Destroy(ctx, nodes, remote), nil
	})
}

// AffectsResources implements NodeChange.
func (DestroyCluster) AffectsResources() bool { return false }

var _ = declare(plain, func(r *DestroyCluster) Descriptor {
	return Descriptor{
		Name:   "cluster destroy",
		Syntax: Syntax{flag(opt.All, new(true)), flag(opt.Force, &r.Force)},
	}
})

// ClearNode deletes the cluster's remaining records of a removed node.
type ClearNode struct {
	Node        string
	AllowMember bool // allow a node that is still configured
}

// Run implements Change.
func (r ClearNode) Run(ctx context.Context, env Env) error {
	_, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	doc, err := env.LiveCIB(ctx)
	if err != nil {
		return err
	}
	configured := cluster.NodeNames()
	for _, n := range edit.RemoteNodes(doc) {
		configured = append(configured, n.Name)
	}
	if slices.Contains(configured, r.Node) {
		text := fmt.Sprintf("node '%s' seems to be still in the cluster; this command should be used only with nodes that have "+
			"been removed from the cluster", r.Node)
		member := report.NewOverridable("NODE_TO_CLEAR_IS_STILL_IN_CLUSTER", text, report.Force, r.AllowMember).With(report.Payload{"node": r.Node})
		if err := env.Conclude(report.List{member}); err != nil {
			return err
		}
	}
	return forgetNodes(ctx, env, []string{r.Node})
}

// AffectsResources implements NodeChange.
func (ClearNode) AffectsResources() bool { return false }

var _ = declare(plain, func(r *ClearNode) Descriptor {
	return Descriptor{
		Name:       "cluster node clear",
		Usage:      "<node name>",
		Summary:    "Delete the cluster's remaining records of a removed node.",
		Examples:   []string{"node3"},
		Permission: auth.Full, Plan: PlanNodes, Delegate: ToDaemon,
		Syntax: Syntax{arg(&r.Node), force("Continue even if the node is still in the configuration.", &r.AllowMember)},
		API: []API{endpoint("cluster.node_clear", auth.Write,
			nodeNameParam(&r.Node), param.Override("allow_clear_cluster_node", &r.AllowMember)).inV1()},
	}
})

// GenerateUUID gives the cluster a new UUID. Force allows replacing an existing one.
type GenerateUUID struct{ NodeOverrides }

// Run implements Change.
func (r GenerateUUID) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := r.Apply(env, cluster); err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.CorosyncConf(ctx, base, cluster, false) })
}

// Apply sets a new UUID in a parsed corosync.conf and does not store it.
func (r GenerateUUID) Apply(env Env, cluster *conf.Corosync) error {
	if uuid, _ := cluster.UUID(); uuid != "" {
		exists := report.NewOverridable("CLUSTER_UUID_ALREADY_SET", "Cluster UUID has already been set", report.Force, r.Force)
		if err := env.Conclude(report.List{exists}); err != nil {
			return err
		}
	}
	uuid, err := conf.NewUUID(rand.Reader)
	if err != nil {
		return err
	}
	cluster.SetUUID(uuid)
	return nil
}

// AffectsResources implements NodeChange.
func (GenerateUUID) AffectsResources() bool { return false }

var _ = declare(plain, func(r *GenerateUUID) Descriptor {
	return Descriptor{
		Name:   "cluster config uuid generate",
		Syntax: Syntax{flag(opt.Force, &r.Force), flag(opt.SkipOffline, &r.SkipOffline)},
		API:    []API{endpoint("cluster.generate_cluster_uuid", auth.Super, ForceFlagsParam(&r.NodeOverrides)).inV1()},
	}
})
