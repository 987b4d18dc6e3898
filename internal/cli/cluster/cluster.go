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
		newClusterConfig(), newClusterAuth(), newClusterStatus(), subcommand.DeclaredGroup("cluster sync"),
		newClusterCorosync(), newClusterReload(),
	)
	subcommand.Add(cmd, newClusterNode(), newClusterLink(), newClusterUIDGID(), newClusterReport(), newLostChanges(),
		newClusterAuthkey())
	subcommand.Add(cmd, clusterCIBCommands()...)
	subcommand.Add(cmd, legacyClusterCommands()...)
	return cmd
}

func newClusterConfig() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster config", Summary: "Show or change the Corosync configuration."},
		newClusterConfigShow(), newClusterConfigUUID(),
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
		ReadOnly:   true,
		Default:    true,
	}, subcommand.WithoutArgs(clusterConfigShow))
}

func newClusterConfigUUID() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster config uuid", Summary: "Manage the cluster UUID."})
}

func newClusterAuth() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster auth",
		Usage:      "[-u <username>] [-p <password>]",
		Summary:    "Log in to all nodes of this cluster and store their tokens.",
		Syntax:     command.Options(opt.CorosyncConf, opt.RequestTimeout, opt.Username, opt.Password),
		Examples:   []string{"-u hacluster"},
		Permission: auth.Full,
		Plan:       command.PlanNodes,
		Via:        []string{"host.auth"},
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
	return subcommand.Group(command.Descriptor{Name: "cluster reload", Summary: "Reload configuration files."})
}

func newClusterAuthkey() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster authkey", Summary: "Change the cluster key."})
}
