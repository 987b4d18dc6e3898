package cluster

import (
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

// New returns the command group "pcs cluster".
func New() *subcommand.Command {
	cmd := subcommand.Group(subcommand.Spec{Use: "cluster", Summary: "Create, start, stop and configure the cluster."},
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
	return subcommand.Group(subcommand.Spec{Use: "config", Summary: "Show or change the Corosync configuration."},
		newClusterConfigShow(), newClusterConfigUpdate(), newClusterConfigUUID(),
	)
}

func newClusterConfigShow() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "[show] [--output-format text|cmd|json] [--corosync_conf <path>]",
		Summary:    "Show the Corosync configuration.",
		Options:    opt.List{opt.CorosyncConf, opt.OutputFormat},
		Examples:   []string{"", "--output-format json"},
		Permission: subcommand.Anyone,
		Default:    true,
		Run:        subcommand.WithoutArgs(clusterConfigShow),
	})
}

func newClusterConfigUpdate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "update [transport <transport options>] [compression <compression options>] [crypto <crypto " +
			"options>] [totem <totem options>] [--corosync_conf <path>]",
		Summary:    "Change Corosync options on all nodes.",
		Details:    "An empty value removes an option.",
		Options:    opt.List{opt.CorosyncConf, opt.RequestTimeout},
		Examples:   []string{"totem token=3000"},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        clusterConfigUpdate,
	})
}

func newClusterConfigUUID() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "uuid", Summary: "Manage the cluster UUID."})
}

func newClusterKill() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "kill",
		Summary:    "Stop cluster services on this node immediately, without stopping its resources.",
		Details:    "The other nodes treat this as a node failure and may fence the node.",
		Examples:   []string{""},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanEffects,
		Run:        subcommand.WithoutArgs(clusterKill),
	})
}

func newClusterAuth() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "auth [-u <username>] [-p <password>]",
		Summary:    "Log in to all nodes of this cluster and store their tokens.",
		Options:    opt.List{opt.CorosyncConf, opt.RequestTimeout, opt.Username, opt.Password},
		Examples:   []string{"-u hacluster"},
		Permission: subcommand.Full,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.WithoutArgs(subcommand.With((*console.Call).CorosyncConf, clusterAuth)),
	})
}

func newClusterStatus() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "status",
		Summary:    "Show the cluster summary and the nodes, without the resources.",
		Options:    opt.List{opt.File, opt.RequestTimeout},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(status.ClusterStatus),
	})
}

func newClusterSync() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{
		Use:        "sync",
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Options:    opt.List{opt.RequestTimeout},
		Examples:   []string{""},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanNodes,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.With((*console.Call).ClusterNodes, clusterSync),
	}, newClusterSyncCorosync())
}

func newClusterSyncCorosync() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "corosync",
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Options:    opt.List{opt.RequestTimeout},
		Examples:   []string{""},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanNodes,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.WithoutArgs(subcommand.With((*console.Call).ClusterNodes, clusterSync)),
	})
}

func newClusterCorosync() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "corosync [node]",
		Summary:    "Print corosync.conf of this node or of another node.",
		Options:    opt.List{opt.RequestTimeout},
		Examples:   []string{"", "node2"},
		Permission: subcommand.Read,
		Delegate:   subcommand.ToNamedNodes,
		Run:        clusterCorosync,
	})
}

func newClusterReload() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "reload", Summary: "Reload configuration files."}, newClusterReloadCorosync())
}

func newClusterReloadCorosync() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "corosync",
		Summary:    "Apply a changed corosync.conf on this node without a restart.",
		Examples:   []string{""},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanNodes,
		Run:        subcommand.WithoutArgs(clusterReload),
	})
}

func newClusterAuthkey() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "authkey", Summary: "Change the cluster key."}, newClusterAuthkeyCorosync())
}

func newClusterAuthkeyCorosync() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "corosync [<path>]",
		Summary: "Replace the Corosync key on all nodes.",
		Details: "The key is read from the file, or generated if no file is named. It takes effect immediately.",
		Options: opt.List{
			opt.Force.WithHelp("Allow a key that does not have the standard length."),
			opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{""},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        subcommand.AtMost(1, clusterAuthkeyCorosync),
	})
}

func newClusterRename() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "rename <new cluster name>",
		Summary: "Rename the cluster.",
		Details: "The cluster must be stopped on all nodes. Shared LVM volume groups and GFS2 file systems also " +
			"store the name, and you must update them yourself.",
		Options: opt.List{
			opt.Force.WithHelp("Allow a name that GFS2 cannot use."),
			opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{"production"},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        subcommand.Exactly(1, clusterRename),
	})
}
