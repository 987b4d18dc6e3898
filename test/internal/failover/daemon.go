package failover

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/wait"
)

// Daemon returns a client for a node's local socket. The client works until the node is powered off. The caller must
// close it.
func (c *Cluster) Daemon(node string, timeout time.Duration) (*client.Client, error) {
	root, err := c.Path(node, "")
	return client.New(client.Options{Root: paths.Root(root), Timeout: timeout}), err
}

// State returns the state that a node's daemon reports.
func (c *Cluster) State(node string) (api.State, error) {
	daemon, err := c.Daemon(node, time.Second)
	if err != nil {
		return api.State{}, err
	}
	defer daemon.Close()
	return daemon.Local().State(context.Background())
}

// Online reports whether each of the given nodes has a DC and sees all of them as members.
func (c *Cluster) Online(nodes ...string) bool {
	for _, node := range nodes {
		state, err := c.State(node)
		if err != nil || state.View.DC == 0 {
			return false
		}
		for _, other := range nodes {
			if !isMember(state.View.Members, other) {
				return false
			}
		}
	}
	return true
}

// AwaitOnline waits until Online reports true for the nodes.
func (c *Cluster) AwaitOnline(timeout time.Duration, nodes ...string) error {
	return wait.Poll(timeout, RequestInterval, func() error {
		if !c.Online(nodes...) {
			return fmt.Errorf("%v are not all online after %v", nodes, timeout)
		}
		return nil
	})
}

// AwaitSettled waits until all nodes are online and the cluster has nothing
// left to do.
func (c *Cluster) AwaitSettled(timeout time.Duration) error {
	if err := c.AwaitOnline(timeout, c.Nodes()...); err != nil {
		return err
	}
	return c.AwaitIdle(c.Nodes()[0], timeout)
}

// AwaitIdle waits until the cluster that a node is in has nothing left to do.
func (c *Cluster) AwaitIdle(node string, timeout time.Duration) error {
	daemon, err := c.Daemon(node, timeout)
	if err != nil {
		return err
	}
	defer daemon.Close()
	idle, err := daemon.Local().Idle(context.Background(), timeout)
	if err == nil && !idle {
		err = fmt.Errorf("the cluster did not become idle within %v", timeout)
	}
	return err
}

// AwaitLost waits until victim is missing from the view of a surviving node. It returns that node and the time.
func (c *Cluster) AwaitLost(ctx context.Context, victim string) (string, time.Time, error) {
	// Poll at most three nodes. Polling more would take CPU time that the nodes need.
	survivors := slices.DeleteFunc(c.Nodes(), func(node string) bool { return node == victim })
	survivors = survivors[:min(len(survivors), 3)]
	for {
		for _, node := range survivors {
			if state, err := c.State(node); err == nil && !isMember(state.View.Members, victim) {
				return node, time.Now(), nil
			}
		}
		if !ctxtime.Sleep(ctx, 2*time.Millisecond) {
			return "", time.Time{}, ctx.Err()
		}
	}
}

func isMember(members []api.Member, node string) bool {
	return slices.ContainsFunc(members, func(m api.Member) bool { return m.Name == node && m.Online })
}
