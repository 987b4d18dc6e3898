// Command demo demonstrates gpcs in half a minute. It creates three nodes and runs the tutorial on the first. It kills
// nginx, powers off the active node, and reports the outages that a client of the web site saw. Run it with `make demo`.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

const timeout = 30 * time.Second

func main() {
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt, syscall.SIGTERM)
	name := fmt.Sprintf("demo-%d", os.Getpid())
	done := make(chan error, 1)
	go func() { done <- run(name) }()
	var err error
	select {
	case err = <-done:
	case <-interrupted:
		err = errors.New("interrupted")
	}
	if err = errors.Join(err, sandbox.Down(name)); err != nil {
		fmt.Fprintf(os.Stderr, "demo: %v\n", err)
		os.Exit(1)
	}
}

func run(name string) error {
	start := time.Now()
	printStep("Creating three nodes, each with its own network, processes and disk. The host is not modified.")
	c, err := failover.Up(sandbox.Options{Name: name, BinDir: "bin", Nodes: 3})
	if err != nil {
		return err
	}
	defer c.Client.Close()
	for i, node := range c.Nodes() {
		fmt.Printf("    %s  %s\n", node, sandbox.Address(i+1))
	}
	printStep("Running the tutorial from scripts/tutorial.txt.")
	lines, err := failover.Lines("scripts/tutorial.txt")
	if err != nil {
		return err
	}
	for _, line := range lines {
		if err := c.Type(os.Stdout, "node1", line); err != nil {
			return err
		}
	}
	first, err := c.AwaitSite(timeout)
	if err != nil {
		return err
	}
	printStep("http://%s/ is served by %s, %.1f s after the start.", failover.VIP, first.Body, first.End.Sub(start).Seconds())
	if err := showStatus(c, "node1"); err != nil {
		return err
	}

	printStep("A client sends a request every %v. Killing nginx on %s.", failover.RequestInterval, first.Body)
	if err := killNginx(c, first.Body); err != nil {
		return err
	}

	printStep("Powering off %s.", first.Body)
	k, err := c.KillActive(timeout)
	if err != nil {
		return err
	}
	timeline(k)
	printStep("Cluster status after the failover:")
	if err := showStatus(c, k.Successor); err != nil {
		return err
	}
	printStep("Cluster history:")
	return c.Type(os.Stdout, k.Successor, "pcs history")
}

// killNginx kills all nginx processes of a node, and shows how the cluster recovers the web site.
func killNginx(c *failover.Cluster, node string) error {
	outage, err := failover.MeasureOutage(c.Client, timeout, func() error { return c.Type(os.Stdout, node, failover.KillNginx) })
	if err != nil {
		return err
	}
	fmt.Printf("\n  %d requests lost, %s served the site again after %d ms\n\n", outage.Lost, outage.First.Body, outage.Gap().Milliseconds())
	if err := c.AwaitIdle(node, timeout); err != nil {
		return err
	}
	return c.Type(os.Stdout, node, "pcs status | grep -A1 '^Failed Resource Actions'")
}

// showStatus prints the status once no action is pending. The site responds before its start action has returned.
func showStatus(c *failover.Cluster, node string) error {
	if err := c.Type(io.Discard, node, fmt.Sprintf("pcs status wait %d", int(timeout.Seconds()))); err != nil {
		return err
	}
	return c.Type(os.Stdout, node, "pcs status")
}

func timeline(k failover.Kill) {
	at := func(t time.Time, format string, args ...any) {
		if t.IsZero() {
			return // the event was not observed
		}
		fmt.Printf("  %+6d ms  %s\n", t.Sub(k.FailedAt).Milliseconds(), fmt.Sprintf(format, args...))
	}
	fmt.Println()
	at(k.Outage.Last.End, "last response from %s", k.Outage.Last.Body)
	at(k.FailedAt, "%s is powered off", k.Victim)
	at(k.Noticed, "%s declares %s lost", k.NoticedBy, k.Victim)
	at(k.AddressUp, "%s is up on %s", failover.VIP, k.Successor)
	at(k.Outage.First.End, "first response from %s", k.Successor)
	fmt.Printf("\n  %d of %d requests lost, the site was down for %d ms\n",
		k.Outage.Lost, k.Requests, k.Outage.Gap().Milliseconds())
}

func printStep(format string, args ...any) { fmt.Printf("\n== "+format+"\n", args...) }
