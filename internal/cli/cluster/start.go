package cluster

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// resolveAll replaces All in a selection with the names of the cluster's nodes. If s.Nodes is empty afterwards, the
// command applies to this node and needs no other node.
func resolveAll(c *console.Call, s *clustercmd.NodeSelection) (err error) {
	if s.All {
		s.Nodes, err = c.ClusterNodes()
		s.All = false
	}
	return err
}

var _ = subcommand.FrontEnd(clusterStart)

func clusterStart(ctx context.Context, c *console.Call, r clustercmd.StartCluster) error {
	if err := resolveAll(c, &r.NodeSelection); err != nil {
		return err
	}
	if len(r.Nodes) == 0 {
		return startLocal(ctx, c, r.Timeout())
	}
	return c.Execute(ctx, r)
}

func startLocal(ctx context.Context, c *console.Call, wait time.Duration) error {
	cluster, err := c.CorosyncConf()
	if err != nil {
		return console.Fail("cluster is not currently configured on this node")
	}
	c.Done("Starting Cluster...")
	if err := c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "start"}, "unable to start cluster"); err != nil || c.Plan != nil {
		return err
	}
	if nodes, err := c.Rollout(); err == nil { // the check is skipped if the user cannot read the tokens
		nodes.WarnAboutNetwork(ctx, cluster.NodeNames(), nil)
	}
	if wait < 0 {
		return nil
	}
	fmt.Fprintln(c.Stderr, "Waiting for node(s) to start...")
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	text, err := rollout.WaitStarted(wait)(ctx, daemon)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Stderr, text)
	return nil
}

var _ = subcommand.FrontEnd(setAutostart)

func setAutostart(ctx context.Context, c *console.Call, r clustercmd.SetClusterAutostart) error {
	if err := resolveAll(c, &r.NodeSelection); err != nil {
		return err
	}
	if len(r.Nodes) > 0 {
		return c.Execute(ctx, r)
	}
	action := "disable"
	if r.Enabled {
		action = "enable"
	}
	return c.RunOnLocalNode(ctx, api.ClusterCommand{Do: action}, "unable to "+action+" cluster")
}
