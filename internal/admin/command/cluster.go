package command

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
)

// NodeOverrides holds the --force and --skip-offline flags of an operation on several nodes.
type NodeOverrides struct {
	Force       bool
	SkipOffline bool // leave out nodes that cannot be reached
}

func (o NodeOverrides) rollOut(ctx context.Context, env Env, plan func(*rollout.Env) (*rollout.Plan, error)) error {
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) {
		return plan(o.applyTo(e))
	})
}

// applyTo sets the overrides in e, and returns e.
func (o NodeOverrides) applyTo(e *rollout.Env) *rollout.Env {
	e.Force, e.SkipOffline = o.Force, o.SkipOffline
	return e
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

// DestroyLocalNode stops cluster services on this node and removes the cluster configuration from it.
type DestroyLocalNode struct{}

var _ = declare(plain, func(r *DestroyCluster) Descriptor {
	onlyThisNode := func(_ context.Context, in *Input) error {
		if in.Has("--all") {
			return nil
		}
		return in.resultIn(DestroyLocalNode{})
	}
	return Descriptor{
		Name:       "cluster destroy",
		Usage:      "[--all] [--yes]",
		Summary:    "Stop cluster services on this node and permanently delete its cluster configuration.",
		Details:    "This cannot be undone. Run 'pcs cluster stop' first.",
		Examples:   []string{"--all --yes"},
		Permission: auth.Full, Plan: PlanNodes, Delegate: ToDaemon,
		Via: []string{"/remote/cluster_destroy"}, Exempt: Exemptions{History: "it deletes the history"},
		Syntax: Syntax{check(onlyThisNode),
			printedFlag(opt.All.WithHelp("Destroy the cluster on all nodes, including remote and guest nodes.")),
			flag(opt.ForceAsYes, &r.Force), accepts(opt.RequestTimeout, opt.Yes)},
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
	if len(node.NeedFencing(doc, []string{r.Node}, env.Clock())) > 0 {
		text := fmt.Sprintf("node '%[1]s' may still run resources, which the cluster would start a second time. Fence it, or power "+
			"it off and run 'pcs stonith confirm %[1]s'", r.Node)
		unclean := report.NewOverridable("REMOVED_NODE_IS_UNCLEAN", text, report.Force, r.AllowMember).With(report.Payload{"node": r.Node})
		if err := env.Conclude(report.List{unclean}); err != nil {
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
		Syntax: Syntax{arg(&r.Node), force("Continue even if the node is still in the configuration, or has not been fenced.", &r.AllowMember)},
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
	skipOffline := Term{print: flag(opt.SkipOffline, &r.SkipOffline).print} // only the API can skip nodes
	return Descriptor{
		Name:       "cluster config uuid generate",
		Usage:      "[--corosync_conf <path>] [--force]",
		Summary:    "Generate a cluster UUID and send it to all nodes.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: PlanNodes,
		Syntax: Syntax{accepts(opt.CorosyncConf), force("Replace an existing UUID.", &r.Force),
			accepts(opt.RequestTimeout), skipOffline},
		API: []API{endpoint("cluster.generate_cluster_uuid", auth.Super, forceFlagsParam(&r.NodeOverrides)).inV1()},
	}
})
