package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// cycles repeatedly starts a large cluster with default timeouts, powers off its DC and stops it, with BMC fencing and
// without fencing. The environment variable NODES (default 32) applies.
func cycles() error {
	nodes, err := strconv.Atoi(cmp.Or(os.Getenv("NODES"), "32"))
	if err != nil {
		return fmt.Errorf("NODES: %w", err)
	}
	var failures error
	for _, fenced := range []bool{true, false} {
		fmt.Printf("cycles, %d nodes, fencing: %t\n", nodes, fenced)
		c, err := failover.Up(sandbox.Options{Name: sandboxes.NewName(), BinDir: "bin", Nodes: nodes, BMC: true})
		if err != nil {
			return err
		}
		if err = runCycles(c, fenced); err != nil {
			fmt.Println("  failed:", err)
			showLogs(c)
		}
		failures = errors.Join(failures, err, c.Down())
	}
	return failures
}

func runCycles(c *failover.Cluster, fenced bool) error {
	err := c.Form(failover.Layout{})
	if err == nil && fenced {
		err = c.FenceByBMC("", "")
	}
	if err == nil {
		_, err = c.Sh("node1", "pcs cluster disable --all && pcs resource create vip ocf:heartbeat:IPaddr2 ip="+failover.VIP+
			" cidr_netmask=24 meta resource-stickiness=100 --wait && pcs cluster stop --all")
	}
	if err != nil {
		return err
	}
	steps := []struct {
		name  string
		run   func() (time.Duration, error)
		times []time.Duration
	}{
		{name: "start", run: func() (time.Duration, error) { return formView(c, false) }},
		{name: "loss of the DC", run: func() (time.Duration, error) { return loseDC(c, fenced) }},
		{name: "stop", run: func() (time.Duration, error) {
			begin := time.Now()
			_, err := c.Sh("node1", "pcs cluster stop --all")
			return time.Since(begin), err
		}},
	}
	for round := range rounds {
		for i, step := range steps {
			took, err := step.run()
			if err != nil {
				return fmt.Errorf("round %d, %s: %w", round+1, step.name, err)
			}
			fmt.Printf("  %2d: %s took %d ms\n", round+1, step.name, ms(took))
			steps[i].times = append(step.times, took)
		}
	}
	for _, step := range steps {
		summary(step.name, step.times)
	}
	return nil
}

// loseDC powers off the DC while it has the virtual IP, and returns the failover time. It fails if any other node is
// fenced or lost. Afterwards the node is running again, without cluster services.
func loseDC(c *failover.Cluster, fenced bool) (time.Duration, error) {
	state, err := c.State("node1")
	if err = errors.Join(err, awaitSettled(c)); err != nil {
		return 0, err
	}
	dc, begin := c.Nodes()[state.View.DC-1], time.Now()
	others := slices.DeleteFunc(c.Nodes(), func(node string) bool { return node == dc })
	took, err := powerOffOwner(c, dc, 10*time.Second)
	if err == nil {
		err = errors.Join(c.AwaitOnline(waitTimeout, others...), c.AwaitIdle(others[0], waitTimeout))
	}
	if err != nil {
		return 0, err
	}
	events, err := c.PowerEvents()
	if i := slices.IndexFunc(events, func(e sandbox.PowerEvent) bool { return e.At.After(begin) && e.Node != dc }); i >= 0 {
		return 0, fmt.Errorf("%s was fenced", events[i].Node)
	}
	if bootErr := c.Boot(dc); !fenced { // otherwise its BMC has booted it
		err = errors.Join(err, bootErr)
	}
	return took, errors.Join(err, wait.Poll(waitTimeout, 100*time.Millisecond, func() error {
		_, err := c.State(dc)
		return err
	}))
}
