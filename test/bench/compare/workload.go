package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"gpcs/test/testutil/wait"
)

// resourceCount is the number of resources that the cell "starts" creates.
const resourceCount = 200

// commands lists the command lines whose latency is measured. N stands for the number of the round.
var commands = []string{"pcs status", "pcs resource config", "pcs resource meta web_server round=N", "crm_mon -1", "cibadmin --query"}

// measureWorkloads runs the CPU-intensive measurements. Only one cluster exists at a time.
func (b *benchmark) measureWorkloads() {
	for _, stack := range []string{stackGPCS, stackPacemaker} {
		latency, starts := "commands/"+stack, "starts/"+stack
		if !b.selected(latency) && !b.selected(starts) {
			continue
		}
		err := b.withCluster(setup{stack, tokenDefault, unfenced}, b.bin, func(c *cluster) error {
			if b.selected(latency) {
				b.results.fail(latency, b.measureCommands(c, latency))
			}
			if b.selected(starts) {
				b.results.fail(starts, b.measureStarts(c, starts))
			}
			return nil
		})
		for _, cell := range []string{latency, starts} {
			if b.selected(cell) {
				b.results.fail(cell, err)
			}
		}
	}
}

// measureCommands times each command in a shell on a node. Round 0 fills the caches and is not recorded.
func (b *benchmark) measureCommands(c *cluster, cell string) error {
	for _, command := range commands {
		for round := range b.rounds + 1 {
			line := strings.Replace(command, "=N", fmt.Sprint("=", round), 1)
			output, err := c.Sh(c.Nodes()[0], `bash -ec 'begin=$EPOCHREALTIME; `+line+` >/dev/null; echo $begin $EPOCHREALTIME'`)
			if err != nil {
				return err
			}
			var begin, end float64
			if _, err := fmt.Sscan(output, &begin, &end); err != nil {
				return fmt.Errorf("parse command timings %q: %w", output, err)
			}
			if round > 0 {
				b.results.add(cell+"/"+command, 1000*(end-begin))
			}
		}
	}
	return nil
}

// measureStarts measures the time from one CIB change that adds resources until all of them run. That includes their
// probes on all nodes. The agent is ocf:heartbeat:Dummy, because gpcs has a built-in ocf:pacemaker:Dummy.
func (b *benchmark) measureStarts(c *cluster, cell string) error {
	site, err := c.Sh(c.Nodes()[0], "cibadmin --query --scope resources")
	if err != nil {
		return err
	}
	for round := range b.rounds {
		if round > 0 {
			if err := c.replaceResources(site); err != nil {
				return err
			}
		}
		var resources strings.Builder
		for n := range resourceCount {
			resources.WriteString(primitive(fmt.Sprintf("dummy-%d-%d", round, n), `class="ocf" provider="heartbeat" type="Dummy"`, "10min"))
		}
		if err := c.awaitSettled(); err != nil {
			return err
		}
		begin := time.Now()
		if err := c.cibadmin("--modify", "<resources>"+resources.String()+"</resources>"); err != nil {
			return err
		}
		if err := c.awaitDummies(resourceCount); err != nil {
			return err
		}
		b.results.add(cell, time.Since(begin).Seconds())
	}
	return nil
}

// replaceResources removes the Dummy resources by restoring the earlier resources section, and waits until they have
// stopped.
func (c *cluster) replaceResources(section string) error {
	if err := c.awaitSettled(); err != nil {
		return err
	}
	if err := c.cibadmin("--replace", section); err != nil {
		return err
	}
	return c.awaitDummies(0)
}

// awaitDummies waits until the given number of Dummy resources run. It counts the agents' state files, which puts no
// load on either stack.
func (c *cluster) awaitDummies(want int) error {
	var patterns []string
	for _, node := range c.Nodes() {
		pattern, err := c.Path(node, "/run/resource-agents/Dummy-*.state")
		if err != nil {
			return err
		}
		patterns = append(patterns, pattern)
	}
	return wait.Poll(2*timeout, 50*time.Millisecond, func() error {
		running := 0
		for _, pattern := range patterns {
			files, _ := filepath.Glob(pattern) // the pattern is valid
			running += len(files)
		}
		if running != want {
			return fmt.Errorf("%d Dummy resources are running, want %d", running, want)
		}
		return nil
	})
}
