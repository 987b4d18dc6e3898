package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// survivor is the node that the fencing delay protects.
const survivor = "node2"

// fencing repeatedly partitions a two-node cluster with BMC fencing, disconnecting each node in turn. Because of the
// fencing delay, node2 must always survive.
func fencing(times int, agent []string) error {
	c, err := failover.Up(sandbox.Options{Name: sandboxes.NewName(), BinDir: "bin", Nodes: 2, BMC: true})
	if err != nil {
		return err
	}
	if err = c.Tutorial(); err == nil {
		err = c.FenceByBMC(survivor, "5s", agent...)
	}
	if err == nil {
		err = splits(c, times)
	}
	if err != nil {
		showLogs(c)
	}
	return errors.Join(err, c.Down())
}

func splits(c *failover.Cluster, times int) error {
	var detect, fence, start, total []time.Duration
	defer func() {
		summary("detect: from the partition until the survivor's view excludes its peer", detect)
		summary("fence: from detection until the peer is powered off", fence)
		summary("start: from power-off until the virtual IP is on the survivor", start)
		summary("total", total)
	}()
	for i := range times {
		cut := c.Nodes()[i%2]
		if i%5 != 4 { // in every fifth round, the site stays on the survivor
			if err := moveTo(c, "node1"); err != nil {
				return fmt.Errorf("partition %d: %w", i+1, err)
			}
		}
		s, err := c.SplitTwo(survivor, cut, waitTimeout)
		fmt.Printf("  %2d: %s disconnected: detected after %d ms, powered off after %d ms, virtual IP up after %d ms; switched off: %s\n", i+1, cut,
			ms(s.Noticed.Sub(s.FailedAt)), ms(s.Off.Sub(s.FailedAt)), max(0, ms(s.Started.Sub(s.FailedAt))), strings.Join(s.Offs, " "))
		switch {
		case err != nil:
			return fmt.Errorf("partition %d: %w", i+1, err)
		case s.HeldTwice:
			return fmt.Errorf("partition %d: two nodes had the virtual IP at the same time", i+1)
		case len(s.Offs) != 1 || s.Offs[0] != s.Loser:
			return fmt.Errorf("partition %d: switched off %v, want only %s", i+1, s.Offs, s.Loser)
		}
		site, err := c.AwaitSite(waitTimeout)
		if err != nil || site.Body != survivor {
			return fmt.Errorf("partition %d: the web site is served by %q: %w", i+1, site.Body, err)
		}
		detect, fence = append(detect, s.Noticed.Sub(s.FailedAt)), append(fence, s.Off.Sub(s.Noticed))
		if s.Moved {
			start, total = append(start, s.Started.Sub(s.Off)), append(total, s.Started.Sub(s.FailedAt))
		}
	}
	output, err := c.Sh(survivor, "pcs stonith ledger --verify | tail -n 2")
	fmt.Println("  " + strings.ReplaceAll(output, "\n", "\n  "))
	return err
}

// moveTo moves the web server to node and waits until the cluster has settled.
func moveTo(c *failover.Cluster, node string) error {
	site, err := c.AwaitSite(waitTimeout)
	if err != nil || site.Body == node {
		return err
	}
	if _, err := c.Sh(node, "pcs resource move virtual_ip "+node); err != nil {
		return err
	}
	if err := wait.Poll(waitTimeout, failover.RequestInterval, func() error {
		if failover.Get(c.Client, failover.VIP).Body != node {
			return fmt.Errorf("the web site did not move to %s", node)
		}
		return nil
	}); err != nil {
		return err
	}
	return c.AwaitSettled(waitTimeout)
}

// showLogs prints the end of each daemon's log, including the logs of nodes that are off.
func showLogs(c *failover.Cluster) {
	for _, node := range c.Nodes() {
		text, err := os.ReadFile(c.DiskPath(node, "/var/log/gpcsd.log"))
		if err != nil {
			continue
		}
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		fmt.Printf("log of %s:\n%s\n", node, strings.Join(lines[max(0, len(lines)-40):], "\n"))
	}
}
