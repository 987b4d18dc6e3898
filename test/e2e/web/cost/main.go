// Command cost benchmarks the web UI. It measures the duration and size of the first page load, and the CPU time
// that an idle open tab costs the node.
//
//	go run ./test/e2e/web/cost -nodes 16 -resources 200
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/test/e2e/web"
	"gpcs/test/internal/failover"
)

func main() {
	nodes := flag.Int("nodes", 16, "number of nodes")
	resources := flag.Int("resources", 200, "number of resources")
	times := flag.Int("times", 15, "number of page loads")
	idle := flag.Duration("idle", 20*time.Second, "duration of each of the three CPU measurements with and without an open tab")
	flag.Parse()
	err := web.WithCluster(fmt.Sprintf("cost-%d", os.Getpid()), *nodes, *resources, false, func(c *failover.Cluster, b *web.Browser) error {
		fmt.Printf("%d nodes, %d resources\n", *nodes, *resources)
		if err := measureLoads(b, *resources, *times); err != nil {
			return err
		}
		return measureIdle(c, b, *idle)
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

// networks lists the emulated connections: an unthrottled LAN and a mobile network.
var networks = []struct {
	name string
	web.Network
	divisor int // the page is loaded times/divisor times
}{{name: "first view", divisor: 1}, {"by phone", web.Network{Latency: 150 * time.Millisecond, Bits: 1_600_000}, 5}}

// measureLoads loads the overview repeatedly, with an existing session and the cache disabled.
func measureLoads(b *web.Browser, resources, times int) error {
	tab, err := b.NewProfile()
	if err != nil {
		return err
	}
	defer tab.Close()
	if err := tab.Login("node1", web.User, web.Password); err != nil {
		return err
	}
	for _, line := range networks {
		if err := tab.Throttle(line.Network); err != nil {
			return err
		}
		var filled, whole []time.Duration
		var bytes int
		for range max(1, times/line.divisor) {
			view, err := tab.FirstView(web.Address("node1"), resources*9/10) // group members are collapsed
			if err != nil {
				return err
			}
			filled, whole, bytes = append(filled, view.Filled), append(whole, view.Whole), view.Bytes
		}
		slices.Sort(filled)
		slices.Sort(whole)
		fmt.Printf("%-13s %d ms median, %d to %d ms; table fully rendered after %d ms; %d KB transferred\n", line.name, filled[len(filled)/2].Milliseconds(),
			filled[0].Milliseconds(), filled[len(filled)-1].Milliseconds(), whole[len(whole)/2].Milliseconds(), (bytes+512)/1024)
	}
	return nil
}

// measureIdle compares the CPU usage of gpcsd with and without an open tab.
func measureIdle(c *failover.Cluster, b *web.Browser, idle time.Duration) error {
	var with, without time.Duration
	for range 3 {
		used, err := cpuUsage(c, idle)
		if err != nil {
			return err
		}
		without += used
		tab, err := b.NewProfile()
		if err != nil {
			return err
		}
		if err := tab.Login("node1", web.User, web.Password); err != nil {
			return err
		}
		if err := tab.AwaitStable(); err != nil {
			return err
		}
		if used, err = cpuUsage(c, idle); err != nil {
			return err
		}
		with += used
		tab.Close()
	}
	share := func(used time.Duration) float64 { return 100 * used.Seconds() / (3 * idle).Seconds() }
	fmt.Printf("idle tab      adds %.3f %% of a core: %.3f %% with the tab open, %.3f %% without\n", share(with-without), share(with), share(without))
	return nil
}

// cpuUsage returns the CPU time that gpcsd on node1 uses during the next interval.
func cpuUsage(c *failover.Cluster, interval time.Duration) (time.Duration, error) {
	before, err := cpuTime(c)
	if err != nil {
		return 0, err
	}
	time.Sleep(interval)
	after, err := cpuTime(c)
	return after - before, err
}

func cpuTime(c *failover.Cluster) (time.Duration, error) {
	out, err := c.Sh("node1", "cat /proc/$(pidof gpcsd)/task/*/schedstat")
	total := time.Duration(0)
	for line := range strings.Lines(out) {
		used, _, _ := strings.Cut(line, " ")
		ns, parseErr := strconv.Atoi(used)
		if parseErr != nil {
			return 0, parseErr
		}
		total += time.Duration(ns)
	}
	return total, err
}
