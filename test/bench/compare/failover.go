package main

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

const (
	powerLoss   = "power"
	partition   = "partition"
	plannedMove = "move"
)

var (
	faults   = []string{powerLoss, partition, plannedMove}
	tokens   = []string{tokenDefault, tokenLong}
	fencings = []string{unfenced, fencingAgent, fencingBuiltin}
)

func failoverCell(s setup, fault string) string {
	return path.Join("failover", s.stack, s.token, s.fencing, fault)
}

// rowApplies reports whether a fault is measured in a setup. A planned move fences no node. After a partition of two
// nodes, either node may survive. With the long token, every other failover takes more than a minute.
func (b *benchmark) rowApplies(s setup, fault string) bool {
	if s.token == tokenLong {
		return s.stack == stackGPCS && s.fencing != unfenced && fault == powerLoss
	}
	return (fault != plannedMove || s.fencing == unfenced) && (fault != partition || b.nodes > 2)
}

// unsupported returns the reason why the stack does not support this setup, or "" if it is supported.
func (s setup) unsupported() string {
	switch {
	case s.stack == stackKeepalived && s.fencing != unfenced:
		return "no fencing"
	case s.stack == stackPacemaker && s.fencing == fencingBuiltin:
		return "no built-in agent"
	}
	return ""
}

// measureFailovers measures all failover cells. Pacemaker's clusters spend most of their time waiting for timeouts, so
// each is a separate job, and runs concurrently with -serial=false. Every other stack gets one job.
func (b *benchmark) measureFailovers() {
	var jobs []func()
	for _, s := range setups(stackPacemaker) {
		jobs = append(jobs, func() { b.measureSetup(s) })
	}
	for _, stack := range []string{stackGPCS, stackKeepalived} {
		jobs = append(jobs, func() {
			for _, s := range setups(stack) {
				b.measureSetup(s)
			}
		})
	}
	runJobs(jobs, b.serial)
}

// setups returns all setups that a stack supports.
func setups(stack string) []setup {
	var all []setup
	for _, fencing := range fencings {
		for _, token := range tokens {
			if s := (setup{stack, token, fencing}); s.unsupported() == "" {
				all = append(all, s)
			}
		}
	}
	return all
}

// measureSetup measures the selected faults on one cluster. If a cell fails, the remaining cells get a new cluster.
func (b *benchmark) measureSetup(s setup) {
	pending := slices.DeleteFunc(slices.Clone(faults), func(fault string) bool {
		return !b.rowApplies(s, fault) || !b.selected(failoverCell(s, fault))
	})
	for len(pending) > 0 {
		fault := pending[0]
		err := b.withCluster(s, b.bin, func(c *cluster) error {
			for ; len(pending) > 0; pending = pending[1:] {
				fault = pending[0]
				if err := b.measureFault(c, failoverCell(s, fault), fault); err != nil {
					return err
				}
			}
			return nil
		})
		b.results.fail(failoverCell(s, fault), err)
		pending = slices.DeleteFunc(pending, func(f string) bool { return f == fault })
	}
}

// measureFault measures the outage of the web site in the missing rounds of a cell.
func (b *benchmark) measureFault(c *cluster, cell, fault string) error {
	for round := range b.roundsOf(cell) {
		active, o, err := c.measureSite(fault, time.Duration(round)*1070*time.Millisecond/time.Duration(b.rounds))
		if err == nil {
			b.results.addOutage(cell, o)
			err = c.restore(fault, active, o.begin)
		}
		if err != nil {
			return fmt.Errorf("round %d, on %s: %w", round+1, active, err)
		}
	}
	return nil
}

// measureSite applies a fault to the active node, and waits until another node serves the web site. delay lets the
// faults hit different phases of the periodic timers.
func (c *cluster) measureSite(fault string, delay time.Duration) (active string, o outage, err error) {
	visitors := visitSite(c.Client)
	defer visitors.stop()
	if active, err = visitors.awaitSteady(); err != nil {
		return active, o, err
	}
	time.Sleep(delay)
	o, err = visitors.measure(active, func() (err error) {
		switch fault {
		case powerLoss:
			_, err = c.Kill(active)
		case partition:
			_, err = c.Cut(active)
		case plannedMove:
			err = c.product.drain(c, active)
		}
		return err
	})
	return active, o, err
}

// restore returns a node to the cluster after a fault. since is a time before the fault was injected.
func (c *cluster) restore(fault, node string, since time.Time) error {
	var err error
	if fault == plannedMove {
		err = c.product.undrain(c, node)
	} else if err = c.reboot(node, since); err == nil {
		err = errors.Join(c.run(node, prepareNode), c.product.join(c, node))
	}
	if err != nil {
		return err
	}
	return c.awaitSettled()
}

// reboot power-cycles a node, which also ends its partition. With BMCs, it waits for the cluster to do that, and so
// verifies that the node was fenced.
func (c *cluster) reboot(node string, since time.Time) error {
	if !c.hasBMC() {
		if _, err := c.Kill(node); err != nil && !errors.Is(err, sandbox.ErrNotRunning) {
			return err
		}
		return c.Boot(node)
	}
	return wait.Poll(timeout, 100*time.Millisecond, func() error {
		events, err := c.PowerEvents()
		if !slices.ContainsFunc(events, func(e sandbox.PowerEvent) bool { return e.Node == node && e.On && e.At.After(since) }) {
			return errors.Join(err, fmt.Errorf("the cluster has not rebooted %s through its BMC", node))
		}
		// The BMC boots the node in the background. Boot waits for that, and then fails because the node is running.
		bootErr := c.Boot(node)
		if state, err := c.Sandbox.State(node); state != sandbox.Running {
			return errors.Join(err, bootErr, fmt.Errorf("%s is %s", node, state))
		}
		return nil
	})
}
