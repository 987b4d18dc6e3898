package main

import (
	"fmt"
	"os"
	"path"
	"time"

	"gpcs/test/testutil/wait"
)

// The counts of the check that both stacks run.
const checkFall, checkRise = 3, 2

var (
	checkIntervals = []time.Duration{time.Second, 200 * time.Millisecond}
	checkStacks    = []string{stackGPCS, stackKeepalived}
)

// The files of the check on each node. The script fails while brokenFile exists, and appends to runsFile at each run.
const (
	checkScript = "/etc/site-check"
	brokenFile  = "/run/site-broken"
	runsFile    = "/run/site-check-runs"
)

const installCheck = `printf '#!/bin/sh\ntest ! -e ` + brokenFile + `\nstatus=$?\necho >>` + runsFile +
	`\nexit $status\n' >` + checkScript + ` && chmod 755 ` + checkScript + ` && : >` + runsFile

func checkCell(stack string, interval time.Duration) string {
	return path.Join("check", stack, interval.String())
}

// measureChecks measures how long a virtual IP takes to follow a failed check. nginx runs on all nodes.
func (b *benchmark) measureChecks() {
	for _, interval := range checkIntervals {
		for _, stack := range checkStacks {
			cell := checkCell(stack, interval)
			if !b.selected(cell) {
				continue
			}
			s := setup{stack, tokenDefault, unfenced}
			b.results.fail(cell, b.withCheckedCluster(s, interval, b.bin, func(c *cluster) error {
				for round := range b.rounds {
					old, o, err := c.measureFailedCheck()
					if err != nil {
						return fmt.Errorf("round %d: %w", round+1, err)
					}
					b.results.add(cell, o.untilMoved(old).Seconds())
					b.results.addHang(cell, o)
				}
				return nil
			}))
		}
	}
}

// measureFailedCheck breaks the check of the active node, and waits until another node serves the web site.
// The fault comes half an interval after a run of the check, so that the phase of the runs favours neither stack.
func (c *cluster) measureFailedCheck() (active string, o outage, err error) {
	for _, node := range c.Nodes() {
		if err := c.awaitCheckRuns(node, checkRise+1); err != nil {
			return "", o, err
		}
	}
	if err := c.awaitSettled(); err != nil {
		return "", o, err
	}
	visitors := visitSite(c.Client)
	defer visitors.stop()
	if active, err = visitors.awaitSteady(); err != nil {
		return "", o, err
	}
	broken, err := c.Path(active, brokenFile)
	if err == nil {
		err = c.awaitCheckRuns(active, 1)
	}
	if err != nil {
		return "", o, err
	}
	previous := time.Now()
	if err := c.awaitCheckRuns(active, 1); err != nil {
		return "", o, err
	}
	if gap := time.Since(previous); gap > 3*c.checkInterval { // older keepalived releases round to seconds
		return "", o, fmt.Errorf("the check ran again after %v, want %v", gap, c.checkInterval)
	}
	time.Sleep(c.checkInterval / 2)
	defer os.Remove(broken)
	o, err = visitors.measure(active, func() error { return os.WriteFile(broken, nil, 0o644) })
	return active, o, err
}

// awaitCheckRuns returns as soon as the check has run count more times on a node.
func (c *cluster) awaitCheckRuns(node string, count int64) error {
	file, err := c.Path(node, runsFile)
	if err != nil {
		return err
	}
	before, err := os.Stat(file)
	if err != nil {
		return err
	}
	return wait.Poll(timeout, time.Millisecond, func() error {
		now, err := os.Stat(file)
		if err == nil && now.Size() < before.Size()+count {
			err = fmt.Errorf("the check has not run %d times on %s", count, node)
		}
		return err
	})
}

func (b *benchmark) checkTable() *table {
	t := &table{results: &b.results, header: []string{"Interval", "Failures", "gpcs", "keepalived", "keepalived / gpcs"}}
	for _, interval := range checkIntervals {
		t.text(fmt.Sprintf("%g s", interval.Seconds()), fmt.Sprint(checkFall))
		for _, stack := range checkStacks {
			t.figure(seconds, checkCell(stack, interval))
		}
		t.ratio(checkCell(stackKeepalived, interval), checkCell(stackGPCS, interval))
		t.endRow()
	}
	return t
}
