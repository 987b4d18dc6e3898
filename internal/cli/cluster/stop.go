package cluster

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(clusterStop)

func clusterStop(ctx context.Context, c *console.Call, r clustercmd.StopCluster) error {
	if err := resolveAll(c, &r.NodeSelection); err != nil {
		return err
	}
	if len(r.Nodes) == 0 {
		return stopLocal(ctx, c, r.AllowQuorumLoss)
	}
	return c.Execute(ctx, r)
}

// stopComponent stops "pacemaker" or "corosync" on this node. It prints the resources that the shutdown is waiting for.
func stopComponent(ctx context.Context, c *console.Call, component string, force bool) error {
	state, err := c.LocalState(ctx)
	if err == nil && state.Running && c.Plan == nil {
		if peers, err := c.Daemons(); err == nil {
			defer (&rollout.Env{Peers: peers, Report: c.Report}).ReportPendingStops(ctx, []string{state.Node})()
		}
	}
	request, failure := api.ClusterCommand{Do: "stop", Component: component}, "unable to stop "+component
	err = c.RunOnLocalNode(ctx, request, failure)
	if warning, isRefused := rollout.ForcedDisarmWarning(state.Node, err); isRefused && force {
		c.Report(report.NewWarning("NODE_IN_MAINTENANCE", warning))
		request.Force = true
		err = c.RunOnLocalNode(ctx, request, failure)
	}
	if force && rollout.IsVoteNotCeded(err) {
		request.Force = true
		return c.RunOnLocalNode(ctx, request, failure)
	}
	return err
}

// stopLocal stops cluster services on this node. Unless force is true, it fails if the cluster would lose quorum.
func stopLocal(ctx context.Context, c *console.Call, force bool) error {
	if c.OnRemoteNode() {
		return console.Fail("this host is a remote node, not a cluster member. Run 'pcs node standby' to move its resources away, or " +
			"'systemctl stop pacemaker_remote' to disconnect it")
	}
	if state, err := c.LocalState(ctx); err == nil && state.Running {
		nodecmd.WarnIfNodeInMaintenance(ctx, c, []string{state.Node})
	}
	if !force {
		state, err := c.LocalState(ctx)
		if err == nil && state.Running && state.View.Quorate && rollout.StopLosesQuorum(state, []string{state.Node}) {
			return console.Fail("Stopping the node will cause a loss of the quorum, use --force to override")
		}
		if err != nil && !errors.Is(err, console.ErrNoDaemon) {
			return console.Fail("Unable to determine whether stopping the node will cause a loss of the quorum, use --force to override\n%v", err)
		}
	}
	both := c.Has("--pacemaker") == c.Has("--corosync")
	for _, component := range []string{"pacemaker", "corosync"} {
		if !both && !c.Has("--"+component) {
			continue
		}
		c.Done(fmt.Sprintf("Stopping Cluster (%s)...", component))
		if err := stopComponent(ctx, c, component, force); err != nil {
			return err
		}
		if both && component == "pacemaker" && force {
			if state, err := c.LocalState(ctx); err == nil {
				clustercmd.AwaitHandover(ctx, c, []string{state.Node})
			}
		}
	}
	return nil
}
