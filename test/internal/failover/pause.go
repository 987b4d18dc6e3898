package failover

import (
	"errors"
	"fmt"
	"time"

	"gpcs/test/testutil/wait"
)

// Pause is the result of PauseNode.
type Pause struct {
	Rejoined    time.Duration // from the resume until all nodes are in one view
	SwitchedOff []string      // nodes that a BMC switched off
}

// PauseNode freezes a node for the duration d. The sandbox must have BMCs. PauseNode then waits until all nodes are
// members, the cluster is idle, and no pending fencing can still take effect.
func (c *Cluster) PauseNode(node string, d, timeout time.Duration) (Pause, error) {
	var p Pause
	before, err := c.PowerEvents()
	if err != nil {
		return p, err
	}
	if err := c.Sandbox.Pause(node); err != nil {
		return p, fmt.Errorf("pause %s: %w", node, err)
	}
	time.Sleep(d)
	if err = c.Sandbox.Resume(node); err == nil {
		resumed := time.Now()
		err = c.AwaitOnline(timeout, c.Nodes()...)
		p.Rejoined = time.Since(resumed)
	}
	if err == nil {
		err = c.AwaitSettled(timeout)
	}
	if err == nil {
		err = wait.Poll(timeout, RequestInterval, c.noFencingPending)
	}
	events, powerErr := c.PowerEvents()
	for _, e := range events[min(len(before), len(events)):] {
		if !e.On {
			p.SwitchedOff = append(p.SwitchedOff, e.Node)
		}
	}
	return p, errors.Join(err, powerErr)
}

func (c *Cluster) noFencingPending() error {
	_, err := c.Sh(c.Nodes()[0], "cib=$(cibadmin -Q) && ! echo \"$cib\" | grep fence_pending")
	return err
}
