package record

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/ctxtime"
	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/sequence"
	"gpcs/test/compare/twin/slowsync"
)

// runTimedStep runs a step of a timed sequence, and then recovers from it. The observation has the agents' records
// even if the step fails.
func (c *cluster) runTimedStep(ctx context.Context, step sequence.Step) (o compare.Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	apply := c.applyTimed
	if c.seq.IsFencingSequence() && step.Kind != sequence.Command {
		apply = c.applyFencing
	}
	o.Began = time.Now()
	if err = apply(ctx, step, &o); err == nil {
		err = c.observe(ctx, &o)
	}
	if errors.Is(err, errNoNodeRunning) { // all nodes were fenced
		err = nil
	}
	if err = errors.Join(err, c.readAgents(&o)); err != nil {
		return o, err
	}
	if o.Recovery, err = c.recoverFrom(ctx, o); err != nil {
		return o, fmt.Errorf("recover from the step: %w", err)
	}
	return o, c.checkTolerance(ctx, step.Tolerance)
}

// applyTimed applies a step, and then waits for one tolerance, so that every timeout that the step started can expire.
// Slow disks stay slow during that wait.
func (c *cluster) applyTimed(ctx context.Context, step sequence.Step, o *compare.Observation) (err error) {
	disks, err := c.slowDisks(step)
	defer func() {
		for _, disk := range disks {
			o.DelayedSyncs += disk.Restore()
		}
		if err == nil && step.Kind == sequence.SlowDisk && o.DelayedSyncs == 0 {
			err = errors.New("the step has no effect, because no fsync call reached the slow disk")
		}
	}()
	if err != nil {
		return err
	}
	switch step.Kind {
	case sequence.Command:
		err = c.runAsOperator(ctx, step.Argv...)
	case sequence.Outage:
		cut := func(node string) error { _, err := c.sandbox.Cut(node); return err }
		o.Lasted, err = c.interrupt(ctx, step, cut, c.sandbox.Heal)
	case sequence.Pause:
		o.Lasted, err = c.interrupt(ctx, step, c.sandbox.Pause, c.sandbox.Resume)
	case sequence.SlowDisk:
		err = c.runAsOperator(ctx, "crm_attribute", "--name=twin-written", "--update="+fmt.Sprint(o.Began.Unix()))
	case sequence.Reload:
		err = c.runScript(ctx, step.Node, "token", fmt.Sprint(step.Token.Milliseconds()))
	case sequence.StopNode:
		c.stoppedMember, err = step.Node, c.stopServices(ctx, step.Node)
	case sequence.StartNode:
		c.stoppedMember, err = "", c.startServices(ctx, step.Node)
	case sequence.AddNode:
		err = c.addNode(ctx, step)
	case sequence.RemoveNode:
		err = c.removeNode(ctx, step)
	default:
		err = fmt.Errorf("unknown kind of timed step %q", step.Kind)
	}
	if err != nil && (step.Node == "" || c.state(step.Node) != off) { // a command fails if its node is fenced
		return err
	}
	return sleep(ctx, step.Tolerance)
}

func (c *cluster) runAsOperator(ctx context.Context, argv ...string) error {
	node, err := c.operatorNode()
	if err == nil {
		_, err = c.output(ctx, node, argv...)
	}
	return err
}

// nodeOrAll returns the given node, or all nodes if it is empty.
func (c *cluster) nodeOrAll(node string) []string {
	if node == "" {
		return c.seq.Nodes()
	}
	return []string{node}
}

// interrupt calls begin for the step's nodes, and end after the step's duration. It returns an upper bound of the time
// for which any node was affected.
func (c *cluster) interrupt(ctx context.Context, step sequence.Step, begin, end func(node string) error) (time.Duration, error) {
	forEach := func(f func(node string) error) error {
		var nodes errgroup.Group
		for _, node := range c.nodeOrAll(step.Node) {
			nodes.Go(func() error {
				if err := f(node); err != nil && c.state(node) != off {
					return err
				}
				return nil
			})
		}
		return nodes.Wait()
	}
	start := time.Now()
	err := errors.Join(forEach(begin), sleep(ctx, step.Duration), forEach(end))
	return time.Since(start), err
}

// slowDisks applies the step's SyncDelay. The caller must restore the disks, even after an error.
func (c *cluster) slowDisks(step sequence.Step) (disks []*slowsync.Disk, err error) {
	if step.SyncDelay == 0 {
		return nil, nil
	}
	nodes := c.seq.Nodes()
	if step.Kind == sequence.SlowDisk {
		nodes = c.nodeOrAll(step.Node)
	}
	for _, node := range nodes {
		root, err := c.sandbox.Path(node, "/")
		if err != nil {
			return disks, err
		}
		disk, err := slowsync.Slow(root, step.SyncDelay)
		if err != nil {
			return disks, err
		}
		disks = append(disks, disk)
	}
	return disks, nil
}

// checkTolerance returns an error if the tolerance that the sequence assumes is not the one that Corosync uses.
func (c *cluster) checkTolerance(ctx context.Context, want time.Duration) error {
	if want == 0 || c.stack.isGpcs() {
		return nil
	}
	var tolerances []time.Duration
	for _, node := range c.members {
		if c.state(node) != running {
			continue
		}
		const prefix = "runtime.config.totem."
		text, err := c.output(ctx, node, "corosync-cmapctl", "-g", prefix+"token", prefix+"consensus")
		if err != nil {
			return err
		}
		var token, consensus time.Duration
		format := prefix + "token (u32) = %d\n" + prefix + "consensus (u32) = %d"
		if _, err := fmt.Sscanf(text, format, &token, &consensus); err != nil {
			return fmt.Errorf("parse %q from %s: %w", strings.TrimSpace(text), node, err)
		}
		tolerances = append(tolerances, (token+consensus)*time.Millisecond)
	}
	// Corosync calculates the consensus with floating-point numbers, and rounds it down.
	if got := slices.Min(tolerances); (got - want).Abs() > time.Millisecond {
		return fmt.Errorf("the sequence assumes a tolerance of %v, but Corosync uses %v", want, tolerances)
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	ctxtime.Sleep(ctx, d)
	return ctx.Err()
}
