package record

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/test/compare/twin/sequence"
)

// nodeLossTimeout is how long it may take to detect the loss of a node. It is shorter than the timeout of a held action.
const nodeLossTimeout = 25 * time.Second

// overlap fails a resource, and applies a second fault while an action of the recovery is in flight. That action ends
// when the cluster has detected the second fault. If the cluster does not run the action, the faults are consecutive.
func (c *cluster) overlap(ctx context.Context, step sequence.Step) error {
	hold, held := c.path("fail", "hold."+step.Resource+"."+step.Hold), c.path("fail", "held")
	if err := os.WriteFile(hold, nil, 0o644); err != nil {
		return err
	}
	if err := c.failResource(ctx, step.Resource, step.Fault); err != nil {
		return err
	}
	awaitCondition(ctx, monitorTimeout, func() bool { return exists(held) })
	if err := errors.Join(os.RemoveAll(hold), c.awaitNoCalls(ctx)); err != nil {
		return err
	}
	if _, err := c.apply(ctx, *step.Second); err != nil {
		return err
	}
	if step.Second.Kind == sequence.PowerOff {
		c.awaitNodeLoss(ctx, step.Second.Node)
	}
	if err := sleep(ctx, quietPeriod); err != nil { // the DC must also receive the result of a failed monitor
		return err
	}
	return os.RemoveAll(held)
}

// awaitNoCalls returns when no agent has been called for quietPeriod. Otherwise the speed of a stack would decide which
// actions besides the held one precede the second fault.
func (c *cluster) awaitNoCalls(ctx context.Context) error {
	for size := int64(-1); size != c.callLogSize(); {
		size = c.callLogSize()
		if err := sleep(ctx, quietPeriod); err != nil {
			return err
		}
	}
	return nil
}

// awaitNodeLoss returns when a node has left the membership, or after nodeLossTimeout.
func (c *cluster) awaitNodeLoss(ctx context.Context, node string) {
	awaitCondition(ctx, nodeLossTimeout, func() bool {
		time.Sleep(quietPeriod) // each poll costs CPU time
		r, err := c.runCommand(ctx, []string{"crm_node", "--partition"})
		return err == nil && r.status == 0 && !slices.Contains(strings.Fields(r.stdout), node)
	})
}
