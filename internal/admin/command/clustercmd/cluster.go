package clustercmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
)

// DestroyCluster stops cluster services on all nodes and removes the cluster configuration from them.
type DestroyCluster struct{ Force bool }

// Run implements Change.
func (r DestroyCluster) Run(ctx context.Context, env command.Env) error {
	var remote []string
	doc, err := env.LiveCIB(ctx)
	if state, stateErr := env.LocalState(ctx); errors.Join(err, stateErr) == nil && state.Running {
		remote = edit.RemoteNodeNames(doc)
		deleteDatabases(ctx, env, doc)
	} else {
		env.Report(report.NewWarning("CIB_LOAD_ERROR",
			"Unable to load CIB to get guest and remote nodes from it, those nodes will not be deconfigured."))
		WarnOfUnreleasedDatabases(ctx, env)
	}
	nodes, err := env.ClusterNodes()
	if err != nil {
		return err
	}
	return command.NodeOverrides{Force: r.Force}.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		return e.Destroy(ctx, nodes, remote), nil
	})
}

// AffectsResources implements NodeChange.
func (DestroyCluster) AffectsResources() bool { return false }

// DestroyLocalNode stops cluster services on this node and removes the cluster configuration from it.
type DestroyLocalNode struct{}

var _ = command.Declare(command.Plain, func(r *DestroyCluster) command.Descriptor {
	onlyThisNode := func(_ context.Context, in *command.Input) error {
		if in.Has("--all") {
			return nil
		}
		return in.ResultIn(DestroyLocalNode{})
	}
	return command.Descriptor{
		Name:    "cluster destroy",
		Usage:   "[--all] [--yes]",
		Summary: "Stop cluster services on this node and permanently delete its cluster configuration.",
		Details: "This cannot be undone. In a running cluster, --all prepares the last primary of a PostgreSQL database " +
			"to start outside the cluster. Otherwise, run 'pcs cluster stop' first, and 'pcs postgresql release' afterwards.",
		Examples:   []string{"--all --yes"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon,
		Via: []string{"/remote/cluster_destroy"}, Exempt: command.Exemptions{History: "it deletes the history"},
		Syntax: command.Syntax{command.Check(onlyThisNode),
			command.PrintedFlag(opt.All.WithHelp("Destroy the cluster on all nodes, including remote and guest nodes.")),
			command.Flag(opt.ForceAsYes, &r.Force), command.Accepts(opt.RequestTimeout, opt.Yes)},
	}
})

// ClearNode deletes the cluster's remaining records of a removed node.
type ClearNode struct {
	Node        string
	AllowMember bool // allow a node that is still configured
}

// Run implements Change.
func (r ClearNode) Run(ctx context.Context, env command.Env) error {
	_, cluster, err := command.ReadCorosyncConf(env)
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
	if len(node.NeedFencing(doc, []string{r.Node}, env.Clock())) > 0 {
		text := fmt.Sprintf("node '%[1]s' may still run resources, which the cluster would start a second time. Fence it, or power "+
			"it off and run 'pcs stonith confirm %[1]s'", r.Node)
		unclean := report.NewOverridable("REMOVED_NODE_IS_UNCLEAN", text, report.Force, r.AllowMember).With(report.Payload{"node": r.Node})
		if err := env.Conclude(report.List{unclean}); err != nil {
			return err
		}
	}
	return resourcecmd.ForgetNodes(ctx, env, []string{r.Node})
}

// AffectsResources implements NodeChange.
func (ClearNode) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *ClearNode) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster node clear",
		Usage:      "<node name>",
		Summary:    "Delete the cluster's remaining records of a removed node.",
		Examples:   []string{"node3"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon,
		Syntax: command.Syntax{command.Arg(&r.Node),
			command.Force("Continue even if the node is still in the configuration, or has not been fenced.", &r.AllowMember)},
		API: []command.API{command.NewAPI("cluster.node_clear", auth.Write,
			command.NodeNameParam(&r.Node), param.Override("allow_clear_cluster_node", &r.AllowMember)).InV1()},
	}
})

// GenerateUUID gives the cluster a new UUID. Force allows replacing an existing one.
type GenerateUUID struct{ command.NodeOverrides }

// Run implements Change.
func (r GenerateUUID) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := r.Apply(env, cluster); err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.CorosyncConf(ctx, base, cluster, false) })
}

// Apply sets a new UUID in a parsed corosync.conf and does not store it.
func (r GenerateUUID) Apply(env command.Env, cluster *conf.Corosync) error {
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

var _ = command.Declare(command.Plain, func(r *GenerateUUID) command.Descriptor {
	skipOffline := command.Term{Print: command.Flag(opt.SkipOffline, &r.SkipOffline).Print} // only the API can skip nodes
	return command.Descriptor{
		Name:       "cluster config uuid generate",
		Usage:      "[--corosync_conf <path>] [--force]",
		Summary:    "Generate a cluster UUID and send it to all nodes.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Accepts(opt.CorosyncConf), command.Force("Replace an existing UUID.", &r.Force),
			command.Accepts(opt.RequestTimeout), skipOffline},
		API: []command.API{command.NewAPI("cluster.generate_cluster_uuid", auth.Super, command.ForceFlagsParam(&r.NodeOverrides)).InV1()},
	}
})
