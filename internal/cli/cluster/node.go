package cluster

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

func newClusterNode() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "node", Summary: "Add, remove and rename cluster nodes."},
		newClusterNodeAdd(), newClusterNodeAddOutside(), newClusterNodeRenameCorosync(),
	)
}

var addNodeOptions = opt.List{
	opt.Force.WithHelp("Add the node even if it already has a cluster configuration, or its address cannot " +
		"be resolved."),
	opt.Start.WithHelp("Start cluster services on the new node."),
	opt.Enable.WithHelp("Start cluster services at boot on the new node."),
	opt.SkipOffline, waitForStart, opt.NoWatchdogValidation, opt.RequestTimeout,
}

func newClusterNodeAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "add <node name> [addr=<node address>]... [watchdog=<watchdog path>] [device=<SBD device " +
			"path>]... [--start [--wait[=<n>]]] [--enable] [--no-watchdog-validation]",
		Summary: "Add a node to the cluster.",
		Details: "The new configuration is applied to all nodes or to none. The address defaults to the one given " +
			"to 'pcs host auth'.",
		Options:    addNodeOptions,
		Examples:   []string{"node3 addr=192.0.2.13 --start --enable"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanNodes,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.AtLeast(1, clusterNodeAdd),
	})
}

func clusterNodeAdd(ctx context.Context, c *console.Call) error {
	node, err := parseAddedNode(c, c.Args)
	if err != nil {
		return err
	}
	return c.Execute(ctx, command.AddNode{Node: node, NodeOverrides: c.NodeOverrides()})
}

// parseAddedNode parses the arguments and options of "pcs cluster node add".
func parseAddedNode(c *console.Call, args []string) (node rollout.NewNode, err error) {
	name := args[0]
	if strings.Contains(name, "=") {
		return node, console.Fail("Invalid character '=' in node name '%s'", name)
	}
	var rest []string
	for _, w := range args[1:] {
		switch option, value, _ := strings.Cut(w, "="); option {
		case "watchdog":
			node.SBD.Watchdog = &value
		case "device":
			node.SBD.Devices = append(node.SBD.Devices, value)
		default:
			rest = append(rest, w)
		}
	}
	if node.NewNode, err = parseNode(name, rest); err != nil {
		return node, err
	}
	node.SBD.SkipWatchdogCheck = c.Has("--no-watchdog-validation")
	node.Startup, err = parseStartup(c)
	return node, err
}

// nodeRenameCorosync implements "pcs cluster node rename-corosync". It changes only corosync.conf; references in the
// CIB are changed by "rename-cib".
func nodeRenameCorosync(ctx context.Context, c *console.Call, cluster *conf.Corosync) error {
	known, err := c.KnownHosts()
	if err != nil {
		return err
	}
	old, name := c.Args[0], c.Args[1]
	if _, ok := known.Hosts[name]; !ok {
		return console.Fail("host '%s' is not known, so nothing was changed. Run 'pcs host auth %s' first, so that the node "+
			"can be reached under its new name", name, name)
	}
	if err := c.Conclude(cluster.RenameNode(old, name)); err != nil {
		return err
	}
	if err := StoreCorosyncConf(ctx, c, cluster, true); err != nil {
		return err
	}
	c.Report(report.NewInfo("COROSYNC_NODE_RENAMED", fmt.Sprintf("Run 'pcs cluster node rename-cib %s %s' when the cluster is started again", old, name)))
	return nil
}

func newClusterNodeRenameCorosync() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "rename-corosync <old name> <new name> [--skip-offline]",
		Summary:    "Rename a node in corosync.conf on all nodes.",
		Details:    "The cluster must be stopped on all nodes.",
		Options:    opt.List{opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{"node3 node4"},
		Permission: subcommand.Full,
		Plan:       subcommand.PlanNodes,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.Exactly(2, subcommand.With(LibCorosyncConf, nodeRenameCorosync)),
	})
}
