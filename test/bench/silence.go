package main

import (
	"errors"
	"fmt"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// shortPause is the duration of a pause that is within the default tolerance.
const shortPause = 5 * time.Second

// silence measures the two outcomes of a suspicion, with default settings and BMC fencing: failover from
// a node that has lost power, and a short pause of each node.
func silence() error {
	var all error
	for _, nodes := range []int{2, 3} {
		fmt.Printf("silence, %d nodes\n", nodes)
		c, err := failover.Up(sandbox.Options{Name: sandboxes.NewName(), BinDir: "bin", Nodes: nodes, BMC: true})
		if err != nil {
			return err
		}
		if err = c.Tutorial(); err == nil {
			err = c.FenceByBMC("", "")
		}
		if err == nil {
			err = errors.Join(powerLosses(c), shortPauses(c))
		}
		if err != nil {
			showLogs(c)
		}
		all = errors.Join(all, err, c.Down())
	}
	return all
}

func powerLosses(c *failover.Cluster) error {
	var times []time.Duration
	defer func() { summary("time from power loss until the virtual IP is on another node", times) }()
	for i := range rounds {
		k, err := c.KillActive(waitTimeout)
		if err == nil {
			err = c.AwaitSettled(waitTimeout) // the fencing reboots the node
		}
		switch {
		case err != nil:
			return fmt.Errorf("power loss %d: %w", i+1, err)
		case k.TwoHadAddress:
			return fmt.Errorf("power loss %d: two nodes had the virtual IP at the same time", i+1)
		}
		fmt.Printf("  %2d: %s lost power: noticed after %d ms, virtual IP on %s after %d ms\n",
			i+1, k.Victim, ms(k.Noticed.Sub(k.FailedAt)), k.Successor, ms(k.AddressUp.Sub(k.FailedAt)))
		times = append(times, k.AddressUp.Sub(k.FailedAt))
	}
	return nil
}

func shortPauses(c *failover.Cluster) error {
	var times []time.Duration
	defer func() {
		summary(fmt.Sprintf("time to rejoin after a pause of %v, with no node fenced", shortPause), times)
	}()
	for i := range rounds {
		node := c.Nodes()[i%len(c.Nodes())]
		state, err := c.State(node)
		if err != nil {
			return err
		}
		p, err := c.PauseNode(node, shortPause, waitTimeout)
		switch {
		case len(p.SwitchedOff) > 0:
			return fmt.Errorf("pause %d of %s: fenced nodes = %v, want none", i+1, node, p.SwitchedOff)
		case err != nil:
			return fmt.Errorf("pause %d of %s: %w", i+1, node, err)
		}
		fmt.Printf("  %2d: %s paused (DC: %t): rejoined after %d ms\n", i+1, node, state.View.DC == state.NodeID, ms(p.Rejoined))
		times = append(times, p.Rejoined)
	}
	return nil
}
