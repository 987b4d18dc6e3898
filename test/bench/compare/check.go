package main

import (
	"fmt"
	"os"
	"path"
	"time"

	"gpcs/test/internal/failover"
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
					took, err := c.measureFailedCheck()
					if err != nil {
						return fmt.Errorf("round %d: %w", round+1, err)
					}
					b.results.add(cell, took.Seconds())
				}
				return nil
			}))
		}
	}
}

// measureFailedCheck breaks the check of the active node, and returns the time until another node serves the web site.
// The fault comes half an interval after a run of the check, so that the phase of the runs favours neither stack.
func (c *cluster) measureFailedCheck() (time.Duration, error) {
	for _, node := range c.Nodes() {
		if err := c.awaitCheckRuns(node, checkRise+1); err != nil {
			return 0, err
		}
	}
	if err := c.awaitSettled(); err != nil {
		return 0, err
	}
	active, err := c.AwaitSite(timeout)
	if err != nil {
		return 0, err
	}
	broken, err := c.Path(active.Body, brokenFile)
	if err != nil {
		return 0, err
	}
	site := failover.WatchSite(c.Client, failover.VIP)
	defer site.Stop()
	if err := c.awaitCheckRuns(active.Body, 1); err != nil {
		return 0, err
	}
	previous := time.Now()
	if err := c.awaitCheckRuns(active.Body, 1); err != nil {
		return 0, err
	}
	if gap := time.Since(previous); gap > 3*c.checkInterval { // older keepalived releases round to seconds
		return 0, fmt.Errorf("the check ran again after %v, want %v", gap, c.checkInterval)
	}
	time.Sleep(c.checkInterval / 2)
	begin := time.Now()
	if err := os.WriteFile(broken, nil, 0o644); err != nil {
		return 0, err
	}
	defer os.Remove(broken)
	var took time.Duration
	err = wait.Poll(timeout, 100*time.Millisecond, func() (err error) {
		took, err = takeoverTime(site.Requests(), active.Body, begin)
		return err
	})
	return took, err
}

// takeoverTime returns the time from begin to the first response of a node other than old.
func takeoverTime(requests []failover.Request, old string, begin time.Time) (time.Duration, error) {
	var first time.Time
	for _, r := range requests {
		if r.Err == nil && r.Body != old && (first.IsZero() || r.End.Before(first)) {
			first = r.End
		}
	}
	if first.Before(begin) {
		return 0, fmt.Errorf("no other node has taken over the web site from %s after its check failed", old)
	}
	return first.Sub(begin), nil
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
