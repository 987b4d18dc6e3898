package record

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/sequence"
	"gpcs/test/testutil/wait"
)

const (
	stepTimeout = 3 * time.Minute

	// monitorTimeout is how long to wait for a monitor to detect a fault. After that, the resource is assumed to be
	// unmonitored. It is more than twice the longest monitor interval.
	monitorTimeout = 8 * time.Second

	// containerTimeout is how long to wait for the cluster to notice a killed container. Pacemaker can miss the closed
	// connection, and then relies on a monitor whose interval is up to 60 s.
	containerTimeout = 75 * time.Second

	// fencingTimeout is how long it may take to detect the loss of a node and to fence it.
	fencingTimeout = 45 * time.Second
)

// runStep applies a step and returns the observation once the cluster is idle.
func (c *cluster) runStep(ctx context.Context, step sequence.Step) (compare.Observation, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	r, err := c.apply(ctx, step)
	if err != nil {
		return compare.Observation{}, err
	}
	o := compare.Observation{ExitStatus: r.status, Output: r.stdout + r.stderr}
	err = errors.Join(c.observe(ctx, &o), c.readAgents(&o))
	// Remove injected failures that were not triggered, so that they do not affect a later step.
	return o, errors.Join(err, os.RemoveAll(c.path("fail")), os.Mkdir(c.path("fail"), 0o755))
}

func (c *cluster) apply(ctx context.Context, step sequence.Step) (result, error) {
	switch step.Kind {
	case sequence.Command:
		return c.runCommand(ctx, step.Argv)
	case sequence.StartOutside:
		if state := c.path("state", step.Node, step.Resource); c.state(step.Node) == running && !exists(state) {
			if err := os.WriteFile(state, []byte("started\n"), 0o644); err != nil {
				return result{}, err
			}
		}
		return c.runCommand(ctx, step.Argv)
	case sequence.FailResource:
		return result{}, c.failResource(ctx, step.Resource, step.Fault)
	case sequence.StopNode:
		return result{}, c.stopServices(ctx, step.Node)
	case sequence.PowerOff:
		return result{}, c.failNode(ctx, step.Node)
	case sequence.Partition:
		return result{}, c.partition(ctx, step.Node)
	case sequence.StartNode:
		nodes := c.seq.Nodes()
		if i := slices.IndexFunc(nodes, func(node string) bool { return c.state(node) != running }); i >= 0 {
			return result{}, c.startServices(ctx, nodes[i])
		}
		return result{}, nil
	case sequence.AddNode:
		return result{}, c.addNode(ctx, step)
	case sequence.RemoveNode:
		return result{}, c.removeNode(ctx, step)
	case sequence.Overlap:
		return result{}, c.overlap(ctx, step)
	case sequence.KillContainer:
		return result{}, c.killContainer(ctx, step.Node, step.Fault)
	case sequence.StopQnetd:
		return result{}, c.stopServices(ctx, c.seq.Qnetd)
	case sequence.StartQnetd:
		return result{}, c.startServices(ctx, c.seq.Qnetd)
	case sequence.Restart:
		return result{}, c.restartCluster(ctx, c.stopCluster)
	case sequence.PowerCycle:
		return result{}, c.restartCluster(ctx, c.powerOffCluster)
	}
	return result{}, fmt.Errorf("unknown kind of step %q", step.Kind)
}

func (c *cluster) runCommand(ctx context.Context, argv []string) (result, error) {
	node, err := c.operatorNode()
	if err != nil {
		return result{}, err
	}
	return c.execute(ctx, node, argv...)
}

// failResource injects a fault on the first node where the resource is active, and waits for a monitor to see it.
func (c *cluster) failResource(ctx context.Context, resource string, fault sequence.Fault) error {
	node := c.activeNode(resource)
	if node == "" {
		return nil
	}
	state, prefix := c.path("state", node, resource), c.path("fail", node+"."+resource+".")
	err := os.WriteFile(prefix+"unseen", nil, 0o644)
	if fault != sequence.Crash && fault != sequence.MonitorError {
		err = errors.Join(err, os.WriteFile(prefix+string(fault), nil, 0o644))
	}
	if fault == sequence.Crash {
		err = errors.Join(err, os.Remove(state))
	} else {
		// A monitor must not read a half-written file.
		err = errors.Join(err, os.WriteFile(prefix+"state", []byte("failed\n"), 0o644), os.Rename(prefix+"state", state))
	}
	awaitCondition(ctx, monitorTimeout, func() bool { return !exists(prefix + "unseen") })
	return err
}

// activeNode returns the first node on which a resource is active, or the empty string.
func (c *cluster) activeNode(resource string) string {
	for _, node := range slices.Concat(c.seq.Nodes(), c.seq.GuestNodes()) {
		if exists(c.path("state", node, resource)) {
			return node
		}
	}
	return ""
}

// failNode cuts the power of a node. The membership does not show the loss of a remote node, so failNode then waits
// for the fencing.
func (c *cluster) failNode(ctx context.Context, node string) error {
	err := c.powerOff(node)
	if node == c.seq.Remote {
		c.awaitFencing(ctx)
	}
	return err
}

// awaitFencing reports whether a node is fenced within fencingTimeout.
func (c *cluster) awaitFencing(ctx context.Context) bool {
	return awaitCondition(ctx, fencingTimeout, func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.fenced) > 0 && c.states[c.fenced[0]] == off
	})
}

// partition isolates a node until some node is fenced. If no node is fenced, as in maintenance mode, the isolated
// node is powered off: the result of merging two partitions depends on timing.
func (c *cluster) partition(ctx context.Context, node string) error {
	if c.state(node) != running {
		return nil
	}
	if _, err := c.sandbox.Cut(node); err != nil {
		return err
	}
	switch {
	case !c.awaitFencing(ctx):
		return c.powerOff(node)
	case c.state(node) == running:
		return c.sandbox.Heal(node)
	}
	return nil
}

// awaitCondition polls a condition that is cheap to check, and reports whether it came true in time.
func awaitCondition(ctx context.Context, timeout time.Duration, condition func() bool) bool {
	met := false
	wait.Holds(timeout, 100*time.Millisecond, func() bool {
		met = condition()
		return met || ctx.Err() != nil
	})
	return met
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
