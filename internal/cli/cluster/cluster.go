package cluster

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs cluster".
func New() *subcommand.Command {
	cmd := subcommand.Group(command.Descriptor{Name: "cluster", Summary: "Create, start, stop and configure the cluster."},
		newClusterConfig(), newClusterKill(), newClusterAuth(), newClusterStatus(), newClusterSync(),
		newClusterCorosync(), newClusterReload(),
	)
	subcommand.Add(cmd, newClusterNode(), newClusterLink(), newClusterUIDGID(), newClusterReport(), newLostChanges(),
		newClusterAuthkey(),
		newClusterRename())
	subcommand.Add(cmd, clusterCIBCommands()...)
	subcommand.Add(cmd, legacyClusterCommands()...)
	return cmd
}

func newClusterConfig() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster config", Summary: "Show or change the Corosync configuration."},
		newClusterConfigShow(), newClusterConfigUpdate(), newClusterConfigUUID(),
	)
}

func newClusterConfigShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster config [show]",
		Usage:      "[--output-format text|cmd|json] [--corosync_conf <path>]",
		Summary:    "Show the Corosync configuration.",
		Syntax:     command.Options(opt.CorosyncConf, opt.OutputFormat),
		Examples:   []string{"", "--output-format json"},
		Permission: auth.None,
		Default:    true,
	}, subcommand.WithoutArgs(clusterConfigShow))
}

func newClusterConfigUpdate() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name: "cluster config update",
		Usage: "[transport <transport options>] [compression <compression options>] [crypto <crypto " +
			"options>] [totem <totem options>] [--corosync_conf <path>]",
		Summary:    "Change Corosync options on all nodes.",
		Details:    "An empty value removes an option.",
		Syntax:     command.Options(opt.CorosyncConf, opt.RequestTimeout),
		Examples:   []string{"totem token=3000"},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
	}, clusterConfigUpdate)
}

func newClusterConfigUUID() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster config uuid", Summary: "Manage the cluster UUID."})
}

func newClusterKill() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster kill",
		Summary:    "Stop cluster services on this node immediately, without stopping its resources.",
		Details:    "The other nodes treat this as a node failure and may fence the node.",
		Examples:   []string{""},
		Permission: auth.Write,
		Plan:       command.PlanEffects,
	}, subcommand.WithoutArgs(clusterKill))
}

func newClusterAuth() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster auth",
		Usage:      "[-u <username>] [-p <password>]",
		Summary:    "Log in to all nodes of this cluster and store their tokens.",
		Syntax:     command.Options(opt.CorosyncConf, opt.RequestTimeout, opt.Username, opt.Password),
		Examples:   []string{"-u hacluster"},
		Permission: auth.Full,
		Delegate:   command.ToDaemon,
	}, subcommand.WithoutArgs(subcommand.With((*console.Call).CorosyncConf, clusterAuth)))
}

func newClusterStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster status",
		Summary:    "Show the cluster summary and the nodes, without the resources.",
		Syntax:     command.Options(opt.File, opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(status.ClusterStatus))
}

func newClusterSync() *subcommand.Command {
	return subcommand.GroupWithHandler(command.Descriptor{
		Name:       "cluster sync",
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Full,
		Plan:       command.PlanNodes,
		Delegate:   command.ToDaemon,
	}, subcommand.With((*console.Call).ClusterNodes, clusterSync), newClusterSyncCorosync())
}

func newClusterSyncCorosync() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster sync corosync",
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Full,
		Plan:       command.PlanNodes,
		Delegate:   command.ToDaemon,
	}, subcommand.WithoutArgs(subcommand.With((*console.Call).ClusterNodes, clusterSync)))
}

func newClusterCorosync() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster corosync",
		Usage:      "[node]",
		Summary:    "Print corosync.conf of this node or of another node.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{"", "node2"},
		Permission: auth.Read,
		Delegate:   command.ToNamedNodes,
	}, clusterCorosync)
}

func newClusterReload() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster reload", Summary: "Reload configuration files."}, newClusterReloadCorosync())
}

func newClusterReloadCorosync() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster reload corosync",
		Summary:    "Apply a changed corosync.conf on this node without a restart.",
		Examples:   []string{""},
		Permission: auth.Write,
		Plan:       command.PlanNodes,
	}, subcommand.WithoutArgs(clusterReload))
}

func newClusterAuthkey() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster authkey", Summary: "Change the cluster key."}, newClusterAuthkeyCorosync())
}

func newClusterAuthkeyCorosync() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "cluster authkey corosync",
		Usage:   "[<path>]",
		Summary: "Replace the Corosync key on all nodes.",
		Details: "The key is read from the file, or generated if no file is named. It takes effect immediately.",
		Syntax: command.Options(
			opt.Force.WithHelp("Allow a key that does not have the standard length."),
			opt.RequestTimeout, opt.SkipOffline,
		),
		Examples:   []string{""},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
	}, subcommand.AtMost(1, clusterAuthkeyCorosync))
}

func newClusterRename() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "cluster rename",
		Usage:   "<new cluster name>",
		Summary: "Rename the cluster.",
		Details: "The cluster must be stopped on all nodes. Shared LVM volume groups and GFS2 file systems also " +
			"store the name, and you must update them yourself.",
		Syntax: command.Options(
			opt.Force.WithHelp("Allow a name that GFS2 cannot use."),
			opt.RequestTimeout, opt.SkipOffline,
		),
		Examples:   []string{"production"},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
	}, subcommand.Exactly(1, clusterRename))
}
