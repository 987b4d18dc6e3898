package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/test/internal/failover"
)

const startTimeout = 10 * time.Minute

// countFromEnv returns the positive number in an environment variable, or fallback.
func countFromEnv(name string, fallback int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil && n > 0 {
		return n
	}
	return fallback
}

// printSpread prints the median, minimum and maximum of values, each with the given format. It returns the median.
func printSpread(what, format string, values []float64) float64 {
	slices.Sort(values)
	median := (values[(len(values)-1)/2] + values[len(values)/2]) / 2
	fmt.Printf("  = %s: median "+format+", minimum "+format+", maximum "+format+" (%d times)\n",
		what, median, values[0], values[len(values)-1], len(values))
	return median
}

// againstAgents runs measure on ROUNDS new clusters. measure returns the time that the cluster needed for some agent
// calls, and the time that the same calls take without a cluster.
func againstAgents(measure func(*failover.Cluster, dummyCalls) (cluster, direct time.Duration, err error)) error {
	var clusterS, directS, ratios []float64
	for range countFromEnv("ROUNDS", 1) {
		err := onNodes(3, func(c *failover.Cluster) error {
			if err := c.Form(failover.Layout{}); err != nil {
				return err
			}
			// Without a configured limit, a node halves its concurrency under load.
			if _, err := c.Sh("node1", fmt.Sprint("pcs property set node-action-limit=", actionLimit)); err != nil {
				return err
			}
			calls, err := recordCalls(c)
			if err != nil {
				return err
			}
			cluster, direct, err := measure(c, calls)
			clusterS, directS = append(clusterS, cluster.Seconds()), append(directS, direct.Seconds())
			ratios = append(ratios, cluster.Seconds()/direct.Seconds())
			return err
		})
		if err != nil {
			return err
		}
	}
	printSpread("with the cluster", "%.1f s", clusterS)
	printSpread(fmt.Sprintf("agents without a cluster, %d at a time on each node", actionLimit), "%.1f s", directS)
	printSpread("ratio", "%.2f", ratios)
	return nil
}

// starts measures how long three nodes take to probe, start and first monitor a large number of new resources.
func starts() error {
	count := countFromEnv("RESOURCES", 2000)
	return againstAgents(func(c *failover.Cluster, calls dummyCalls) (cluster, direct time.Duration, err error) {
		probes, err := callDirectly(c, c.Nodes(), count, calls.probe)
		if err != nil {
			return 0, 0, err
		}
		if direct, err = callDirectly(c, c.Nodes(), count/len(c.Nodes()), calls.start, calls.monitor); err != nil {
			return 0, 0, err
		}
		views, err := viewOf(c)
		if err != nil {
			return 0, 0, err
		}
		if cluster, err = startDummies(c, count); err != nil {
			return 0, 0, err
		}
		after, err := viewOf(c)
		fmt.Printf("  without a cluster, the agents took %.1f s; view changes: %d\n", (probes + direct).Seconds(), after-views)
		return cluster, probes + direct, err
	})
}

// massFailover measures how long two nodes take to start and first monitor the resources of the DC after it has lost
// power. The time is measured from when they detect the loss, so it includes the wait for the end of the lost node's
// lease.
func massFailover() error {
	count := countFromEnv("RESOURCES", 500)
	return againstAgents(func(c *failover.Cluster, calls dummyCalls) (cluster, direct time.Duration, err error) {
		state, err := c.State("node1")
		if err != nil {
			return 0, 0, err
		}
		victim := fmt.Sprint("node", state.View.DC)
		survivors := slices.DeleteFunc(c.Nodes(), func(node string) bool { return node == victim })
		if _, err := c.Sh("node1", "pcs constraint location 'regexp%^dummy-' prefers "+victim); err != nil {
			return 0, 0, err
		}
		if _, err := startDummies(c, count); err != nil {
			return 0, 0, err
		}
		if direct, err = callDirectly(c, survivors, count/len(survivors), calls.start, calls.monitor); err != nil {
			return 0, 0, err
		}
		failedAt, noticedAt, err := powerOff(c, victim)
		if err == nil {
			err = c.AwaitIdle(survivors[0], startTimeout)
		}
		if err != nil {
			return 0, 0, err
		}
		cluster = time.Since(noticedAt)
		fmt.Printf("  node loss detected after %.1f s, resources recovered %.1f s later; without a cluster, the agents took %.1f s\n",
			noticedAt.Sub(failedAt).Seconds(), cluster.Seconds(), direct.Seconds())
		return cluster, direct, checkActive(c, survivors[0], count)
	})
}

// powerOff powers off a node and waits until the other nodes have detected the loss.
func powerOff(c *failover.Cluster, victim string) (failedAt, noticedAt time.Time, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if failedAt, err = c.Sandbox.Kill(victim); err == nil {
		_, noticedAt, err = c.AwaitLost(ctx, victim)
	}
	return failedAt, noticedAt, err
}

// startDummies creates count resources, and returns how long it took until all of them were started and monitored.
func startDummies(c *failover.Cluster, count int) (time.Duration, error) {
	var text strings.Builder
	for n := range count {
		fmt.Fprintf(&text, `<primitive id="dummy-%d" class="ocf" provider="pacemaker" type="Dummy"><operations>`+
			`<op id="dummy-%d-monitor-10min" name="monitor" interval="10min"/></operations></primitive>`, n, n)
	}
	before, err := cpuTimes(c)
	if err != nil {
		return 0, err
	}
	took, err := addResources(c, text.String())
	if err != nil {
		return 0, err
	}
	after, err := cpuTimes(c)
	if err != nil {
		return 0, err
	}
	fmt.Printf("  %d resources started in %.1f s; the daemons used", count, took.Seconds())
	for i := range after {
		fmt.Printf(" %.1f s", (after[i] - before[i]).Seconds())
	}
	fmt.Println(" of CPU time")
	return took, checkActive(c, "node1", count)
}

// addResources adds resources to the CIB in one change, and returns how long it took until the cluster was idle.
func addResources(c *failover.Cluster, xml string) (time.Duration, error) {
	daemon, err := c.Daemon("node1", startTimeout)
	if err != nil {
		return 0, err
	}
	defer daemon.Close()
	request := txn.Request{Client: "bench", Ops: []cib.Op{{Kind: cib.Modify, XML: "<resources>" + xml + "</resources>"}}}
	begin := time.Now()
	if _, err := daemon.Local().Change(context.Background(), request); err != nil {
		return 0, err
	}
	err = c.AwaitIdle("node1", startTimeout)
	return time.Since(begin), err
}

// checkActive returns an error unless a node reports exactly want active resources.
func checkActive(c *failover.Cluster, node string, want int) error {
	output, err := c.Sh(node, "pcs status --output-format=json")
	if err != nil {
		return err
	}
	var status struct{ Resources []struct{ Active bool } }
	if err := json.Unmarshal([]byte(output), &status); err != nil {
		return err
	}
	active := 0
	for _, r := range status.Resources {
		if r.Active {
			active++
		}
	}
	if active != want {
		return fmt.Errorf("%d resources are active, want %d", active, want)
	}
	return nil
}
