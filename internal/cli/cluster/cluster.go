package cluster

import (
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

// New is "pcs cluster".
func New() *verb.Command {
	cmd := verb.Group(verb.Spec{Use: "cluster", Summary: "Create, start, stop and configure the cluster."},
		clusterSetupVerb(), newClusterConfig(), newClusterStart(), newClusterStop(), newClusterKill(),
		newClusterEnable(), newClusterDisable(), newClusterAuth(), newClusterStatus(), newClusterSync(),
		newClusterCorosync(), newClusterReload(), newClusterDestroy(),
	)
	verb.Add(cmd, newClusterNode(), newClusterLink(), newClusterUIDGID(), newClusterReport(), newLostChanges(),
		newClusterAuthkey(),
		newClusterRename())
	verb.Add(cmd, clusterCIBVerbs()...)
	verb.Add(cmd, oldClusterVerbs()...)
	return cmd
}

func newClusterConfig() *verb.Command {
	return verb.Group(verb.Spec{Use: "config", Summary: "Show or change the Corosync configuration."},
		newClusterConfigShow(), newClusterConfigUpdate(), newClusterConfigUUID(),
	)
}

func newClusterConfigShow() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "[show] [--output-format text|cmd|json] [--corosync_conf <path>]",
		Summary:    "Show the Corosync configuration.",
		Options:    opt.List{opt.CorosyncConf, opt.OutputFormat},
		Examples:   []string{"", "--output-format json"},
		Permission: verb.Anyone,
		Default:    true,
		Run:        verb.WithoutArgs(clusterConfigShow),
	})
}

func newClusterConfigUpdate() *verb.Command {
	return verb.New(verb.Spec{
		Use: "update [transport <transport options>] [compression <compression options>] [crypto <crypto " +
			"options>] [totem <totem options>] [--corosync_conf <path>]",
		Summary:    "Change Corosync options on all nodes.",
		Details:    "An empty value removes an option.",
		Options:    opt.List{opt.CorosyncConf, opt.RequestTimeout},
		Examples:   []string{"totem token=3000"},
		Permission: verb.Root,
		Plan:       verb.PlanNodes,
		Run:        clusterConfigUpdate,
	})
}

func newClusterConfigUUID() *verb.Command {
	return verb.Group(verb.Spec{Use: "uuid", Summary: "Manage the cluster UUID."}, newClusterConfigUUIDGenerate())
}

func newClusterConfigUUIDGenerate() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "generate [--corosync_conf <path>] [--force]",
		Summary:    "Generate a cluster UUID and send it to all nodes.",
		Options:    opt.List{opt.CorosyncConf, opt.Force.WithHelp("Replace an existing UUID."), opt.RequestTimeout},
		Examples:   []string{""},
		Permission: verb.Root,
		Plan:       verb.PlanNodes,
		Run:        verb.WithoutArgs(clusterUUIDGenerate),
	})
}

func newClusterStart() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "start [--all | <node>... ] [--wait[=<n>]] [--request-timeout=<seconds>]",
		Summary: "Start cluster services on this node or on the named nodes.",
		Options: opt.List{
			opt.All.WithHelp("Start all cluster nodes."),
			waitForStart, opt.RequestTimeout, opt.CorosyncConf,
		},
		Examples:   []string{"--all --wait=60", "node2"},
		Permission: verb.Write,
		Plan:       verb.PlanEffects | verb.PlanNodes,
		Delegate:   verb.ToNamedNodes,
		Run:        clusterStart,
	})
}

func newClusterStop() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "stop [--all | <node>... ] [--request-timeout=<seconds>]",
		Summary: "Stop cluster services on this node or on the named nodes.",
		Details: "Their resources are stopped or moved to other nodes first.",
		Options: opt.List{
			opt.Wait.WithHelp("Has no effect, because the command always waits."),
			opt.Pacemaker.WithHelp("Stop only the resource manager on this node."),
			opt.Corosync.WithHelp("Stop only the membership layer on this node."),
			opt.All.WithHelp("Stop all cluster nodes."),
			opt.Force.WithHelp("Stop even if the remaining nodes lose quorum."),
			opt.RequestTimeout,
		},
		Examples:   []string{"node2", "--all"},
		Permission: verb.Write,
		Plan:       verb.PlanEffects | verb.PlanNodes,
		Delegate:   verb.ToNamedNodes,
		Run:        verb.With(chosenNodes, clusterStop),
	})
}

func newClusterKill() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "kill",
		Summary:    "Stop cluster services on this node immediately, without stopping its resources.",
		Details:    "The other nodes treat this as a node failure and may fence the node.",
		Examples:   []string{""},
		Permission: verb.Write,
		Plan:       verb.PlanEffects,
		Run:        verb.WithoutArgs(clusterKill),
	})
}

func newClusterEnable() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "enable [--all | <node>... ]",
		Summary:    "Start cluster services at boot on this node or on the named nodes.",
		Options:    opt.List{opt.All.WithHelp("Apply to all cluster nodes."), opt.RequestTimeout},
		Examples:   []string{"--all"},
		Permission: verb.Write,
		Plan:       verb.PlanNodes,
		Delegate:   verb.ToNamedNodes,
		Run:        switchBoot("enable"),
	})
}

func newClusterDisable() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "disable [--all | <node>... ]",
		Summary:    "Do not start cluster services at boot on this node or on the named nodes.",
		Options:    opt.List{opt.All.WithHelp("Apply to all cluster nodes."), opt.RequestTimeout},
		Examples:   []string{"node2"},
		Permission: verb.Write,
		Plan:       verb.PlanNodes,
		Delegate:   verb.ToNamedNodes,
		Run:        switchBoot("disable"),
	})
}

func newClusterAuth() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "auth [-u <username>] [-p <password>]",
		Summary:    "Log in to all nodes of this cluster and store their tokens.",
		Options:    opt.List{opt.CorosyncConf, opt.RequestTimeout, opt.Username, opt.Password},
		Examples:   []string{"-u hacluster"},
		Permission: verb.Full,
		Delegate:   verb.ToDaemon,
		Run:        verb.WithoutArgs(verb.With((*console.Call).CorosyncConf, clusterAuth)),
	})
}

func newClusterStatus() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "status",
		Summary:    "Show the cluster summary and the nodes, without the resources.",
		Options:    opt.List{opt.File, opt.RequestTimeout},
		Examples:   []string{""},
		Permission: verb.Read,
		Plan:       verb.PlanCIB,
		Run:        verb.WithoutArgs(status.ClusterStatus),
	})
}

func newClusterSync() *verb.Command {
	return verb.Group(verb.Spec{
		Use:        "sync",
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Options:    opt.List{opt.RequestTimeout},
		Examples:   []string{""},
		Permission: verb.Full,
		Plan:       verb.PlanNodes,
		Delegate:   verb.ToDaemon,
		Run:        verb.With((*console.Call).ClusterNodes, clusterSync),
	}, newClusterSyncCorosync())
}

func newClusterSyncCorosync() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "corosync",
		Summary:    "Copy corosync.conf from this node to all nodes.",
		Options:    opt.List{opt.RequestTimeout},
		Examples:   []string{""},
		Permission: verb.Full,
		Plan:       verb.PlanNodes,
		Delegate:   verb.ToDaemon,
		Run:        verb.WithoutArgs(verb.With((*console.Call).ClusterNodes, clusterSync)),
	})
}

func newClusterCorosync() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "corosync [node]",
		Summary:    "Print corosync.conf of this node or of another node.",
		Options:    opt.List{opt.RequestTimeout},
		Examples:   []string{"", "node2"},
		Permission: verb.Read,
		Delegate:   verb.ToNamedNodes,
		Run:        clusterCorosync,
	})
}

func newClusterReload() *verb.Command {
	return verb.Group(verb.Spec{Use: "reload", Summary: "Reload configuration files."}, newClusterReloadCorosync())
}

func newClusterReloadCorosync() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "corosync",
		Summary:    "Apply a changed corosync.conf on this node without a restart.",
		Examples:   []string{""},
		Permission: verb.Write,
		Plan:       verb.PlanNodes,
		Run:        verb.WithoutArgs(clusterReload),
	})
}

func newClusterDestroy() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "destroy [--all] [--yes]",
		Summary: "Stop cluster services on this node and permanently delete its cluster configuration.",
		Details: "This cannot be undone. Run 'pcs cluster stop' first.",
		Options: opt.List{
			opt.All.WithHelp("Destroy the cluster on all nodes, including remote and guest nodes."),
			forceAsYes, opt.RequestTimeout, opt.Yes,
		},
		Examples:   []string{"--all --yes"},
		Permission: verb.Full,
		Plan:       verb.PlanNodes,
		Delegate:   verb.ToDaemon,
		Run:        verb.WithoutArgs(clusterDestroy),
	})
}

func newClusterAuthkey() *verb.Command {
	return verb.Group(verb.Spec{Use: "authkey", Summary: "Change the cluster key."}, newClusterAuthkeyCorosync())
}

func newClusterAuthkeyCorosync() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "corosync [<path>]",
		Summary: "Replace the Corosync key on all nodes.",
		Details: "The key is read from the file, or generated if no file is named. It takes effect immediately.",
		Options: opt.List{
			opt.Force.WithHelp("Allow a key that does not have the standard length."),
			opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{""},
		Permission: verb.Root,
		Plan:       verb.PlanNodes,
		Run:        verb.AtMost(1, clusterAuthkeyCorosync),
	})
}

func newClusterRename() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "rename <new cluster name>",
		Summary: "Rename the cluster.",
		Details: "The cluster must be stopped on all nodes. Shared LVM volume groups and GFS2 file systems also " +
			"store the name, and you must update them yourself.",
		Options: opt.List{
			opt.Force.WithHelp("Allow a name that GFS2 cannot use."),
			opt.RequestTimeout, opt.SkipOffline,
		},
		Examples:   []string{"production"},
		Permission: verb.Root,
		Plan:       verb.PlanNodes,
		Run:        verb.Exactly(1, clusterRename),
	})
}
