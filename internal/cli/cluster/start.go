package cluster

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// selectedNodes returns the nodes that the arguments "[--all | NODE...]" select. An empty result means that the command
// applies to this node and needs no other node.
func selectedNodes(c *console.Call) ([]string, error) {
	if !c.Has("--all") {
		return c.Args, nil
	}
	if len(c.Args) > 0 {
		return nil, console.Fail("Cannot specify both --all and a list of nodes.")
	}
	return c.ClusterNodes()
}

func clusterStart(ctx context.Context, c *console.Call) error {
	wait, err := startWait(c)
	if err != nil {
		return err
	}
	nodes, err := selectedNodes(c)
	if err != nil {
		return err
	}
	if len(nodes) == 0 {
		return startLocal(ctx, c, wait)
	}
	return c.Execute(ctx, command.StartCluster{NodeSelection: command.NodeSelection{Nodes: nodes},
		Wait: command.WaitFor(wait)})
}

// startWait returns the --wait timeout of a command that starts nodes. A negative value disables waiting.
func startWait(c *console.Call) (time.Duration, error) {
	wait, err := c.WaitSeconds()
	if v, given := c.Value("--wait"); given && v == "" && err == nil {
		wait = rollout.DefaultWait
	}
	return wait, err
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

// autostartHandler returns the handler of "pcs cluster enable" or "pcs cluster disable". action is the subcommand.
func autostartHandler(action string) subcommand.Handler {
	return subcommand.With(selectedNodes, func(ctx context.Context, c *console.Call, nodes []string) error {
		if len(nodes) == 0 {
			return c.RunOnLocalNode(ctx, api.ClusterCommand{Do: action}, "unable to "+action+" cluster")
		}
		return c.Execute(ctx, command.SetClusterAutostart{NodeSelection: command.NodeSelection{Nodes: nodes},
			Enabled: action == "enable"})
	})
}

func clusterKill(ctx context.Context, c *console.Call) error {
	return c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "kill"}, "unable to kill cluster")
}
