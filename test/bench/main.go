// Command bench measures what users of a cluster feel, on the whole nodes of a
// sandbox, and prints medians and maxima:
//
//	failover   the gap a client sees that asks every 10 ms when the active node
//	           loses its power, ten times on two nodes and ten times on three
//	failover-250  the same with token=250 token_coefficient=0
//	isolation  when a node that is cut off lets go of the address and when
//	           another one has it, ten times on three nodes
//	repair     how a killed nginx master is repaired, ten times
//	commands   how long commands take and how large the daemon is
//	writes     changes of the configuration a second on three nodes, and what
//	           they cost on the wire with a document of 1 MiB
//	moves      the gap when the site is moved on purpose, its node stops or is put on
//	           standby, or its daemon is killed, ten times each on three nodes;
//	           moves-address is the same without the web server
//	exclusive  nodes are killed and cut off in turns, 200 times or as the environment
//	           variable ROUNDS says, with TOKEN as token: how often two nodes had the
//	           address at one time; when named only
//	history    writes with the history kept, not kept, and with its disks full and
//	           dead; when named only
//	quiet      how soon 16 nodes are in one view, what they cost at rest and what the
//	           death of one costs; with 3, 32 and 64 as quiet-3, -32 and -64; when
//	           named only
//	starts     how soon 2,000 resources run on three nodes that had none; when named only
//	remotes    a hundred remote nodes: how soon they are connected, what they cost at
//	           rest, and failovers with and without them; when named only
//	stability  view changes while 8 processes spin for 10 minutes (2 with
//	           stability-short) and in 100 pauses of half a token; when named only
//	busy       view changes while 4 processes spin for 30 minutes and the token is 250 ms;
//	           when named only
//	libraries  writes and kills with 50 programs connected to each node that link corosync's
//	           libraries, and without; when named only
//	engine     CPU time of our policy engine and of the real crm_simulate on
//	           generated clusters; needs no nodes and runs when named only
//	fencing    two nodes with BMCs are cut apart 50 times: who survives, and the
//	           times of detection, fencing and start; when named only
//	agent      the same ten times with the installed fence_ipmilan
//	silence    with BMC fencing on two and three nodes: how soon the virtual IP is back after a
//	           power loss, and that a pause of 2.5 s fences nobody; when named only
//	beside     the same kills of nodes of ours, of corosync with pacemaker and of
//	           keepalived, one after the other; when named only
//	peers      beside without ours
//	ipmi       how long the built-in fence_ipmilan and the installed one take to
//	           switch OpenIPMI's ipmi_sim off; when named only
//
// Without arguments it runs those that need not be named. `make bench`,
// `make bench-failover` and `make bench-fencing` run it.
package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"gpcs/test/failover"
)

const (
	rounds   = 10
	patience = 30 * time.Second
)

type measurement struct {
	name  string
	nodes []int // numbers of nodes to measure it with, one after the other
	run   func(c *failover.Cluster) error
}

var measurements = []measurement{
	{"failover", []int{2, 3}, kills},
	{"failover-250", []int{2, 3}, shortKills},
	{"isolation", []int{3}, isolations},
	{"repair", []int{2}, repairs},
	{"commands", []int{2}, commands},
	{"writes", []int{3}, writes},
	{"moves", []int{3}, moves},
	{"moves-address", []int{3}, moveAddress},
}

// named are those that run only if asked for by name; they make what they need.
var named = []struct {
	name string
	run  func() error
}{
	{"engine", engines},
	{"fencing", func() error { return fencing(50, nil) }},
	// A parameter that the built-in agent does not know has the installed one run.
	{"agent", func() error { return fencing(10, []string{"ipmitool_path=/usr/bin/ipmitool"}) }},
	{"silence", silence},
	{"ipmi", boards},
	{"exclusive", exclusive},
	{"quiet", func() error { return quiet(16) }},
	{"quiet-3", func() error { return quiet(3) }},
	{"quiet-32", func() error { return quiet(32) }},
	{"quiet-64", func() error { return quiet(64) }},
	{"history", histories},
	{"beside", besides},
	{"peers", peers},
	{"starts", starts},
	{"remotes", remotes},
	{"stability", func() error { return stability(10 * time.Minute) }},
	{"stability-short", func() error { return stability(2 * time.Minute) }},
	{"libraries", libraries},
	{"busy", func() error { return busy(30 * time.Minute) }},
	{"ipmi-inside", ipmiInside},
}

func main() {
	var err error
	if len(os.Args) == 3 && os.Args[1] == "hold" { // on a node, see libraries
		err = hold(os.Args[2])
		fmt.Fprintf(os.Stderr, "hold: %v\n", err)
		os.Exit(1)
	}
	for _, n := range named {
		if slices.Contains(os.Args[1:], n.name) {
			fmt.Println(n.name)
			err = errors.Join(err, n.run())
		}
	}
	for _, m := range measurements {
		if len(os.Args) > 1 && !slices.Contains(os.Args[1:], m.name) {
			continue
		}
		for _, nodes := range m.nodes {
			fmt.Printf("%s, %d nodes\n", m.name, nodes)
			err = errors.Join(err, measure(m, nodes))
		}
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "bench: %v\n", err)
		os.Exit(1)
	}
}

func measure(m measurement, nodes int) error {
	return onNodes(m.name, nodes, func(c *failover.Cluster) error {
		err := c.Tutorial()
		if err == nil {
			err = m.run(c)
		}
		if err != nil {
			err = fmt.Errorf("%s, %d nodes: %w", m.name, nodes, err)
		}
		return err
	})
}

func onNodes(name string, nodes int, run func(c *failover.Cluster) error) error {
	c, err := failover.Up(fmt.Sprintf("bench-%s-%d", name, time.Now().Unix()%1e6), "bin", nodes)
	if err != nil {
		return err
	}
	return errors.Join(run(c), c.Down())
}

func summary(what string, times []time.Duration) {
	if len(times) == 0 {
		return
	}
	slices.Sort(times)
	fmt.Printf("  = %s: median %v, maximum %v (%d times)\n", what,
		times[len(times)/2].Round(time.Millisecond/10), times[len(times)-1].Round(time.Millisecond/10), len(times))
}

func ms(d time.Duration) int64 { return d.Milliseconds() }

func commands(c *failover.Cluster) error {
	for _, line := range []string{
		"gpcs --version", "gpcs status", "gpcs status --full", "gpcs config", "gpcs resource config", "gpcs cluster cib",
		"gpcs property set cluster-recheck-interval=15min", "crm_mon -1",
	} {
		var times []time.Duration
		for range 2 * rounds {
			begin := time.Now()
			if _, err := c.Sh("node1", line); err != nil {
				return err
			}
			times = append(times, time.Since(begin))
		}
		summary(line, times)
	}
	for _, node := range c.Nodes() {
		size, err := c.Sh(node, "grep VmRSS /proc/$(pgrep -xo gpcsd)/status")
		if err != nil {
			return err
		}
		fmt.Printf("  = gpcsd on %s: %s\n", node, size)
	}
	return nil
}
