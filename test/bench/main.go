// Command bench measures the user-visible performance of a cluster of sandbox nodes and prints medians and maxima. Its
// arguments name the benchmarks to run. Without arguments, it runs these:
//
//	failover       downtime when the active node loses power, as seen by a client that
//	               polls every 10 ms; ten times each on two and three nodes
//	failover-250   the same with token=250 token_coefficient=0
//	isolation      time until a partitioned node releases the virtual IP and another node
//	               takes it over; ten times on three nodes
//	repair         recovery from a killed nginx master process; five times
//	commands       command latency and the daemon's memory use
//	writes         CIB changes per second on three nodes, and their network traffic with a
//	               1 MiB CIB
//	moves          downtime for a resource move, standby, cluster stop and a killed daemon;
//	               ten times each on three nodes
//	moves-address  the same with only the virtual IP
//
// The following benchmarks run only if they are named:
//
//	exclusive  checks that the virtual IP is never duplicated during alternating power losses
//	           and partitions; the environment variables ROUNDS (default 200) and TOKEN apply
//	history    CIB write rate with the history store on, off, and on full or failed disks
//	scale      for 3, 16 and 32 nodes: time to form a view, packets and CPU use at rest, and
//	           failover time; NODES and STARTS apply
//	cycles     starts 32 nodes, powers off the DC and stops the cluster, ten times with fencing
//	           and ten times without; NODES applies
//	starts     time to start 2,000 resources on three nodes, compared with the same agent
//	           calls without a cluster; ROUNDS (default 1) and RESOURCES apply
//	failover-500
//	           the same for the recovery of 500 resources after a power loss
//	remotes    time to connect 300 remote nodes and to move their connections, their idle cost,
//	           and failover time with and without them; ROUNDS (default 1), REMOTES and
//	           KILLS (power losses in each round, default 5) apply
//	stability  view changes while 8 processes spin for 10 minutes (2 with stability-short),
//	           and during 100 pauses of half a token
//	busy       view changes while 4 processes spin for 30 minutes with a 250 ms token
//	libraries  CIB write rate and failover time with and without 50 libcorosync clients
//	           on each node
//	files      time of "pcs resource files sync" and of rsync for 2,000 and 20,000 files;
//	           ROUNDS (default 3) applies
//	files-memory
//	           peak memory while that command replaces one file of 64 MiB or 1 GiB
//	files-watch
//	           CPU use without files and with 20,000 unchanged ones, for WINDOW minutes (default 3) each
//	waiting    on a protected pair, when 100 waiting clients get their errors in a switchover and
//	           after a power loss; ROUNDS (default 20) applies
//	connections
//	           on a protected pair, the cost of sharing up to 100,000 connections of a virtual IP,
//	           and the time to end them
//	engine     scheduler CPU time of gpcs and of Pacemaker's crm_simulate on generated
//	           clusters; needs no nodes
//	fencing    50 partitions of two nodes with BMCs: which node survives, and the times for
//	           detection, fencing and resource start
//	agent      the same, ten times, with the installed fence_ipmilan
//	silence    with BMC fencing on two and three nodes: time until the virtual IP is back after
//	           a power loss, and a check that a pause of 5 s does not cause fencing
//	ipmi       time for the built-in and the installed fence_ipmilan to power off OpenIPMI's
//	           ipmi_sim
//
// `make bench` runs this command, with the benchmarks in ONLY. The command in the directory compare compares
// gpcs with Pacemaker and keepalived.
package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

const (
	rounds      = 10
	waitTimeout = 30 * time.Second
)

var sandboxes failover.Sandboxes

type measurement struct {
	name  string
	nodes []int // cluster sizes to measure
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

type benchmark struct {
	name string
	run  func() error
}

// optional lists the benchmarks that run only if they are named. Each creates its own cluster, if it needs one.
var optional = []benchmark{
	{"engine", engines},
	{"fencing", func() error { return fencing(50, nil) }},
	// The built-in agent does not support this parameter, so the installed agent is used.
	{"agent", func() error { return fencing(10, []string{"ipmitool_path=/usr/bin/ipmitool"}) }},
	{"silence", silence},
	{"ipmi", ipmi},
	{"exclusive", exclusive},
	{"scale", scale},
	{"cycles", cycles},
	{"history", histories},
	{"starts", starts},
	{"failover-500", massFailover},
	{"remotes", remotes},
	{"stability", func() error { return stability(10 * time.Minute) }},
	{"stability-short", func() error { return stability(2 * time.Minute) }},
	{"libraries", libraries},
	{"files", withFiles(copyFiles)},
	{"files-memory", withFiles(copyLargeFile)},
	{"files-watch", withFiles(watchFiles)},
	{"busy", func() error { return busy(30 * time.Minute) }},
	{"waiting", func() error { return onPair(waitingClients) }},
	{"connections", func() error { return onPair(connections) }},
	{"ipmi-inside", ipmiInside},
}

func main() {
	var err error
	if len(os.Args) == 3 && os.Args[1] == "hold" { // started on a node by the libraries benchmark
		err = hold(os.Args[2])
		fmt.Fprintf(os.Stderr, "hold: %v\n", err)
		os.Exit(1)
	}
	if len(os.Args) == 2 && os.Args[1] == directCommand { // started on a node by callDirectly
		if err := callAgents(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if len(os.Args) == 3 && connectionRoles[os.Args[1]] != nil { // started by the connections benchmark
		if err := connectionRoles[os.Args[1]](os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	for _, name := range os.Args[1:] {
		if !isBenchmark(name) {
			fmt.Fprintf(os.Stderr, "bench: there is no benchmark %q. Run 'go doc ./test/bench' for the names\n", name)
			os.Exit(2)
		}
	}
	sandboxes.RemoveOnSignal()
	for _, n := range optional {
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

func isBenchmark(name string) bool {
	return slices.ContainsFunc(optional, func(b benchmark) bool { return b.name == name }) ||
		slices.ContainsFunc(measurements, func(m measurement) bool { return m.name == name })
}

func measure(m measurement, nodes int) error {
	return onNodes(nodes, func(c *failover.Cluster) error {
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

func onNodes(nodes int, run func(c *failover.Cluster) error) error {
	c, err := failover.Up(sandbox.Options{Name: sandboxes.NewName(), BinDir: "bin", Nodes: nodes})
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
