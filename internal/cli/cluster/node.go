package cluster

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

func newClusterNode() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster node", Summary: "Add, remove and rename cluster nodes."},
		newClusterNodeRenameCorosync(),
	)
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
	return subcommand.New(command.Descriptor{
		Name:       "cluster node rename-corosync",
		Usage:      "<old name> <new name> [--skip-offline]",
		Summary:    "Rename a node in corosync.conf on all nodes.",
		Details:    "The cluster must be stopped on all nodes.",
		Syntax:     command.Options(opt.RequestTimeout, opt.SkipOffline),
		Examples:   []string{"node3 node4"},
		Permission: auth.Full,
		Plan:       command.PlanNodes,
		Delegate:   command.ToDaemon,
	}, subcommand.Exactly(2, subcommand.With(LibCorosyncConf, nodeRenameCorosync)))
}
