package record

import (
	"context"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/sandbox"
)

// restartCluster takes all cluster nodes down with stop, and then starts them at the same time.
func (c *cluster) restartCluster(ctx context.Context, stop func(context.Context) error) error {
	if err := stop(ctx); err != nil {
		return err
	}
	for _, node := range c.members { // a node that boots late would be fenced
		if err := c.boot(node); err != nil {
			return err
		}
	}
	return c.onMembers(func(node string) error { return c.startServices(ctx, node) })
}

func (c *cluster) powerOffCluster(context.Context) error { return c.onMembers(c.powerOff) }

// stopCluster runs "pcs cluster stop --all" on gpcs. The real pcsd needs systemd, so on the real stack the test itself
// stops Pacemaker on all nodes, and then Corosync.
func (c *cluster) stopCluster(ctx context.Context) error {
	if c.stack.isGpcs() {
		return c.stopGpcsCluster(ctx)
	}
	onRunning := func(argv ...string) error {
		return c.onMembers(func(node string) (err error) {
			if c.state(node) == running {
				_, err = c.output(ctx, node, argv...)
			}
			return err
		})
	}
	if err := onRunning("sh", "-ec", stopPacemakerTogether); err != nil {
		return err
	}
	return onRunning(sandbox.SharedMount+"/node", "stop-corosync")
}

// stopPacemakerTogether stops Pacemaker on a node, and suspends its scheduler until the shutdown requests of the other
// nodes have arrived. The DC would otherwise begin to move resources to the node whose request happens to be last.
const stopPacemakerTogether = `scheduler=$(pgrep -of '^[^ ]*/pacemaker-schedulerd')
kill -STOP $scheduler
(sleep 3; kill -CONT $scheduler) &
sleep 1
exec ` + sandbox.SharedMount + `/node stop-pacemaker`

func (c *cluster) stopGpcsCluster(ctx context.Context) error {
	for _, node := range c.members { // the command must reach every node
		if err := c.boot(node); err != nil {
			return err
		}
	}
	node, err := c.operatorNode()
	if err == nil {
		err = c.authenticate(ctx, node, c.members)
	}
	if err == nil {
		_, err = c.output(ctx, node, "pcs", "cluster", "stop", "--all")
	}
	return err
}

// onMembers calls f for all cluster nodes concurrently, and returns the first error.
func (c *cluster) onMembers(f func(node string) error) error {
	var group errgroup.Group
	for _, node := range c.members {
		group.Go(func() error { return f(node) })
	}
	return group.Wait()
}
