package command

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"gpcs/internal/admin/rollout"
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

func (s NodeSelection) line(subcommand string) Line {
	return pcs("cluster", subcommand).arg(s.Nodes...).flag("--all", s.All)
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

// CommandLine implements Described.
func (r StartCluster) CommandLine() Line { return r.line("start").wait(r.Wait) }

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

// CommandLine implements Described.
func (r StopCluster) CommandLine() Line { return r.line("stop").flag("--force", r.AllowQuorumLoss) }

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

// CommandLine implements Described.
func (r SetClusterAutostart) CommandLine() Line {
	return r.line(choose(r.Enabled, "enable", "disable"))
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

// CommandLine implements Described.
func (r DestroyCluster) CommandLine() Line {
	return NodeSelection{All: true}.line("destroy").flag("--force", r.Force)
}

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

// CommandLine implements Described.
func (r ClearNode) CommandLine() Line {
	return pcs("cluster", "node", "clear", r.Node).flag("--force", r.AllowMember)
}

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

// CommandLine implements Described.
func (r GenerateUUID) CommandLine() Line {
	return pcs("cluster", "config", "uuid", "generate").flag("--force", r.Force).flag("--skip-offline", r.SkipOffline)
}
