package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

const (
	scaleDeaths = 5
	// packetWindow is how long packets are counted. It exceeds the longest interval of periodic traffic between two
	// nodes of a large cluster, except for MTU probes.
	packetWindow = 15 * time.Second
)

// scale measures how the costs grow with the number of nodes: the time to form a view, the traffic and CPU use at rest,
// and the time until a virtual IP is back after the loss of its node. The environment variables NODES (default 3,16,32)
// and STARTS (default 10, for the largest size only) apply. TOKEN sets totem.token in milliseconds, and skips the
// measurement at rest.
func scale() error {
	sizes, starts := "3,16,32", 10
	if text := os.Getenv("NODES"); text != "" {
		sizes = text
	}
	if n, err := strconv.Atoi(os.Getenv("STARTS")); err == nil {
		starts = n
	}
	var failures error
	list := strings.Split(sizes, ",")
	for i, text := range list {
		nodes, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("NODES: %w", err)
		}
		times := 1
		if i == len(list)-1 {
			times = starts
		}
		fmt.Printf("%d nodes\n", nodes)
		failures = errors.Join(failures, onNodes(nodes, func(c *failover.Cluster) error { return measureScale(c, times) }))
	}
	return failures
}

func measureScale(c *failover.Cluster, starts int) error {
	layout, token := failover.Layout{}, time.Second
	if n, err := strconv.Atoi(os.Getenv("TOKEN")); err == nil {
		layout.Options, token = fmt.Sprint("totem token_coefficient=0 token=", n), time.Duration(n)*time.Millisecond
	}
	if err := c.Configure(layout); err != nil {
		return err
	}
	var times []time.Duration
	for n := range starts {
		took, err := formView(c, n > 0)
		if err != nil {
			return err
		}
		fmt.Printf("  start %d: all nodes joined after %.2f s\n", n+1, took.Seconds())
		times = append(times, took)
	}
	summary("time until all nodes joined after 'pcs cluster start --all'", times)
	if os.Getenv("TOKEN") == "" {
		if err := idleCost(c); err != nil {
			return err
		}
	}
	if _, err := c.Sh("node1", "pcs cluster enable --all && pcs property set stonith-enabled=false && "+
		"pcs resource create vip ocf:heartbeat:IPaddr2 ip="+failover.VIP+" cidr_netmask=24 meta resource-stickiness=100"); err != nil {
		return err
	}
	if err := awaitSettled(c); err != nil {
		return err
	}
	return deaths(c, token)
}

// awaitView waits until every node has opened a view that contains all nodes. It polls slowly, because querying all
// nodes takes CPU time away from them.
func awaitView(c *failover.Cluster) error {
	return wait.Poll(2*waitTimeout, 100*time.Millisecond, func() error {
		if !c.Online(c.Nodes()...) {
			return fmt.Errorf("the nodes did not join the same view within %v", 2*waitTimeout)
		}
		return nil
	})
}

func awaitSettled(c *failover.Cluster) error {
	if err := awaitView(c); err != nil {
		return err
	}
	// With a fence device for each of 32 nodes, the first transition has 1,100 actions, and all nodes share one machine.
	return c.AwaitIdle("node1", 4*waitTimeout)
}

// formView starts cluster services on all nodes, after stopping them if running is true. It returns the time until
// every node has opened a view that contains all nodes.
func formView(c *failover.Cluster, running bool) (time.Duration, error) {
	if running {
		time.Sleep(time.Duration(len(c.Nodes())) * time.Second / 8) // let the nodes finish recording their join
		if _, err := c.Sh("node1", "pcs cluster stop --all"); err != nil {
			return 0, err
		}
	}
	begin := time.Now()
	if _, err := c.Sh("node1", "pcs cluster start --all"); err != nil {
		return 0, err
	}
	err := awaitView(c)
	return time.Since(begin), err
}

// idleCost prints the packets that all nodes send at rest, and the daemons' CPU use.
func idleCost(c *failover.Cluster) error {
	time.Sleep(10 * time.Second) // wait for startup activity to finish
	cpuBefore, err := cpuTimes(c)
	if err != nil {
		return err
	}
	before, err := packetsSent(c)
	if err != nil {
		return err
	}
	begin := time.Now()
	time.Sleep(packetWindow)
	after, err := packetsSent(c)
	if err != nil {
		return err
	}
	took := time.Since(begin).Seconds()
	cpuAfter, err := cpuTimes(c)
	var cpu time.Duration
	for i := range cpuAfter {
		cpu += cpuAfter[i] - cpuBefore[i]
	}
	fmt.Printf("  = at rest: %.0f packets per second in the cluster; gpcsd uses %.2f %% of one CPU per node\n",
		float64(after-before)/took, 100*cpu.Seconds()/took/float64(len(cpuAfter)))
	return err
}

// packetsSent returns the number of Ethernet frames that the bridge has received from the nodes.
func packetsSent(c *failover.Cluster) (total int, err error) {
	text, err := c.Sh(sandbox.Client, "cat /sys/class/net/vb-node*/statistics/rx_packets")
	for field := range strings.FieldsSeq(text) {
		n, parseErr := strconv.Atoi(field)
		total, err = total+n, errors.Join(err, parseErr)
	}
	return total, err
}

// deaths repeatedly powers off the node that has the virtual IP, and prints the time until another node has the
// address. The IP is on the DC in every second round, and on the last node otherwise.
func deaths(c *failover.Cluster, token time.Duration) error {
	times := map[bool][]time.Duration{}
	for n := range 2 * scaleDeaths {
		state, err := c.State("node1")
		if err != nil {
			return err
		}
		onDC, nodes := n%2 == 1, c.Nodes()
		victim := nodes[state.View.DC-1]
		if !onDC {
			nodes = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return node == victim })
			victim = nodes[len(nodes)-1]
		}
		took, err := powerOffOwner(c, victim, token+3*time.Second+time.Duration(len(c.Nodes()))*200*time.Millisecond)
		if err = errors.Join(err, c.Boot(victim), awaitSettled(c)); err != nil {
			return fmt.Errorf("fail over from %s: %w", victim, err)
		}
		fmt.Printf("  %s killed: the virtual IP responds after %d ms\n", victim, ms(took))
		times[onDC] = append(times[onDC], took)
	}
	summary("virtual IP failover time after losing a non-DC node", times[false])
	summary("virtual IP failover time after losing the DC", times[true])
	return nil
}

// powerOffOwner moves the virtual IP to victim, powers victim off and returns the failover time. It measures with pings from
// the client, because watching every node would load the machine.
func powerOffOwner(c *failover.Cluster, victim string, window time.Duration) (time.Duration, error) {
	if _, err := c.Sh("node1", "pcs resource move-with-constraint vip "+victim+" --wait 2>&1; pcs resource clear vip"); err != nil {
		return 0, err
	}
	if owner, err := c.Owner(); err != nil || owner != victim {
		return 0, errors.Join(err, fmt.Errorf("the virtual IP is on %q", owner))
	}
	pings, err := failover.WatchAddress(c.Client, failover.VIP)
	if err != nil {
		return 0, err
	}
	time.Sleep(500*time.Millisecond + time.Duration(len(c.Nodes()))*50*time.Millisecond) // let the nodes store the CIB change
	failedAt, err := c.Kill(victim)
	time.Sleep(window)
	outage := failover.FindOutage(pings.Stop())
	if err == nil && !outage.Recovered {
		err = fmt.Errorf("the virtual IP did not recover within %v", window)
	}
	return outage.First.End.Sub(failedAt), err
}
