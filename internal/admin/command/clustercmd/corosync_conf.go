package clustercmd

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

// UpdateCorosyncConf changes the transport and totem options on all nodes.
type UpdateCorosyncConf struct{ Update conf.Update }

// Run implements Change.
func (r UpdateCorosyncConf) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	needsStop, err := r.Apply(env, cluster)
	if err != nil {
		return err
	}
	return command.NodeOverrides{}.StoreCorosyncConf(ctx, env, base, cluster, needsStop)
}

// Apply changes a parsed corosync.conf and does not store it. needsStop is true if the change requires a stopped
// cluster.
func (r UpdateCorosyncConf) Apply(env command.Env, cluster *conf.Corosync) (needsStop bool, err error) {
	if err := env.Conclude(r.Update.Validate(cluster)); err != nil {
		return false, err
	}
	needsStop = r.Update.NeedsStop(cluster)
	r.Update.Apply(cluster)
	return needsStop, nil
}

// AffectsResources implements NodeChange.
func (UpdateCorosyncConf) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *UpdateCorosyncConf) command.Descriptor {
	u := &r.Update
	return command.Descriptor{
		Name: "cluster config update",
		Usage: "[transport <transport options>] [compression <compression options>] [crypto <crypto options>] " +
			"[totem <totem options>] [--corosync_conf <path>]",
		Summary:    "Change Corosync options on all nodes.",
		Details:    "An empty value removes an option.",
		Examples:   []string{"totem token=3000"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print), command.Accepts(opt.CorosyncConf, opt.RequestTimeout)},
		API: []command.API{command.NewAPI("cluster.config_update", auth.Full,
			param.Map("transport_options", &u.Transport).Optional(),
			param.Map("compression_options", &u.Compression).Optional(),
			param.Map("crypto_options", &u.Crypto).Optional(), param.Map("totem_options", &u.Totem).Optional(),
			command.RequireChange(&u.Transport, &u.Compression, &u.Crypto, &u.Totem)).RequireWholeCIB()},
	}
})

func (r *UpdateCorosyncConf) parse(_ context.Context, in *command.Input) error {
	return grammar.Form{
		{Name: "transport", Read: grammar.Map(&r.Update.Transport)},
		{Name: "compression", Read: grammar.Map(&r.Update.Compression)},
		{Name: "crypto", Read: grammar.Map(&r.Update.Crypto)},
		{Name: "totem", Read: grammar.Map(&r.Update.Totem)},
	}.Read(in.Args)
}

func (r *UpdateCorosyncConf) print(l command.Line) command.Line {
	u := r.Update
	return l.Values("transport", u.Transport).Values("compression", u.Compression).Values("crypto", u.Crypto).
		Values("totem", u.Totem)
}

// SyncCorosyncConf copies corosync.conf from this node to all nodes, which do not reload it.
type SyncCorosyncConf struct{}

// Run implements Change.
func (SyncCorosyncConf) Run(ctx context.Context, env command.Env) error {
	nodes, err := env.ClusterNodes()
	if err != nil {
		return err
	}
	data, _, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.Sync(nodes, data), nil })
}

// AffectsResources implements NodeChange.
func (SyncCorosyncConf) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(*SyncCorosyncConf) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster sync corosync",
		Aliases:    []string{"cluster sync"},
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Examples:   []string{""},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon,
		Syntax: command.Syntax{command.Accepts(opt.RequestTimeout)},
		API:    []command.API{command.NewAPI("cluster.sync_corosync_conf", auth.Full)},
	}
})

// ReloadCorosyncConf applies a changed corosync.conf on this node.
type ReloadCorosyncConf struct{}

// Run implements Change.
func (ReloadCorosyncConf) Run(ctx context.Context, env command.Env) error {
	err := env.RunOnLocalNode(ctx, api.ClusterCommand{Do: "reload"}, "Could not reload corosync configuration")
	if err != nil {
		return err
	}
	env.Report(report.NewInfo("", "Corosync reloaded"))
	if cluster := LocalCluster(env); cluster != nil {
		env.Advise(ignored.Warnings(ignored.Unusual(ignored.InConf(cluster)))...)
	}
	return nil
}

// AffectsResources implements NodeChange.
func (ReloadCorosyncConf) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(*ReloadCorosyncConf) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster reload corosync",
		Summary:    "Apply a changed corosync.conf on this node without a restart.",
		Examples:   []string{""},
		Permission: auth.Write, Plan: command.PlanNodes,
		API: []command.API{command.NewAPI("cluster.reload_corosync_conf", auth.Write)},
	}
})

// maxClusterNameBytes is the maximum length of a cluster name.
const maxClusterNameBytes = 256

// RenameCluster changes the name in corosync.conf. The name in the CIB is updated when the cluster next starts.
type RenameCluster struct {
	Name string
	command.NodeOverrides
}

// Run implements Change. A qnetd server identifies the cluster by name, so the change is distributed like a change of
// the quorum device.
func (r RenameCluster) Run(ctx context.Context, env command.Env) error {
	reports := conf.ValidateClusterName(r.Name, r.Force)
	if len(r.Name) > maxClusterNameBytes {
		reports = append(reports, report.NewError("INVALID_OPTION_VALUE", fmt.Sprintf(
			"'%s' is not a valid cluster name value, use a string (min length: 1) (max length: %d)",
			r.Name, maxClusterNameBytes)))
	}
	if err := env.Conclude(reports); err != nil {
		return err
	}
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	env.Report(
		report.NewWarning("DLM_CLUSTER_RENAME_NEEDED", "The DLM cluster name in the shared volume groups metadata "+
			"must be updated to reflect the name of the cluster so that the volume groups can start"),
		report.NewWarning("GFS2_LOCK_TABLE_RENAME_NEEDED", "The lock table name on each GFS2 filesystem must be "+
			"updated to reflect the name of the cluster so that the filesystems can be mounted"))
	cluster.SetClusterName(r.Name)
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		return e.ChangeDevice(ctx, base, cluster, true)
	})
}

// AffectsResources implements NodeChange.
func (RenameCluster) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RenameCluster) command.Descriptor {
	return command.Descriptor{
		Name:    "cluster rename",
		Usage:   "<new cluster name>",
		Summary: "Rename the cluster.",
		Details: "The cluster must be stopped on all nodes. Shared LVM volume groups and GFS2 file systems also " +
			"store the name, and you must update them yourself.",
		Examples:   []string{"production"},
		Permission: auth.Super, Plan: command.PlanNodes, Exempt: command.WhileStopped,
		Syntax: r.Syntax("Allow a name that GFS2 cannot use.", command.Arg(&r.Name)),
		API: []command.API{command.NewAPI("cluster.rename", auth.Full,
			param.ID("new_name", &r.Name), command.NodeOverridesParam(&r.NodeOverrides))},
	}
})

// RenameCorosyncNode renames a node in corosync.conf. RenameNode changes the references in the CIB.
type RenameCorosyncNode struct {
	Old, New string
	command.NodeOverrides
}

// Run implements Change.
func (r RenameCorosyncNode) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	nodes, err := env.Rollout()
	if err != nil {
		return err
	}
	if _, known := nodes.Known.Hosts[r.New]; !known {
		return command.Errorf("HOST_NOT_FOUND", report.Payload{"host_list": []string{r.New}}, "host '%[1]s' is not known, so "+
			"nothing was changed. Run 'pcs host auth %[1]s' first, so that the node can be reached under its new name", r.New)
	}
	if err := env.Conclude(cluster.RenameNode(r.Old, r.New)); err != nil {
		return err
	}
	if err := r.StoreCorosyncConf(ctx, env, base, cluster, true); err != nil {
		return err
	}
	env.Report(report.NewInfo("COROSYNC_NODE_RENAMED",
		fmt.Sprintf("Run 'pcs cluster node rename-cib %s %s' when the cluster is started again", r.Old, r.New)))
	return nil
}

// AffectsResources implements NodeChange.
func (RenameCorosyncNode) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RenameCorosyncNode) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster node rename-corosync",
		Usage:      "<old name> <new name> [--skip-offline]",
		Summary:    "Rename a node in corosync.conf on all nodes.",
		Details:    "The cluster must be stopped on all nodes.",
		Examples:   []string{"node3 node4"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon, Exempt: command.WhileStopped,
		Syntax: command.Syntax{command.Arg(&r.Old), command.Arg(&r.New), command.Accepts(opt.RequestTimeout), command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API: []command.API{command.NewAPI("cluster.rename_node_corosync", auth.Full, param.ID("old_name", &r.Old).Refers("node"),
			param.ID("new_name", &r.New), command.SkipOfflineParam(&r.NodeOverrides)).ContactsHosts()},
	}
})
