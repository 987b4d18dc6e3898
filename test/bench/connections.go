package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

const (
	costWindow = 30 * time.Second
	// newPerSecond is the rate of short connections. Each stays open for a second, so that every scan finds only new ones.
	newPerSecond = 2000
)

// connections measures what a pair pays for sharing the connections of a virtual IP, and how long it takes to end many.
func connections(c *failover.Cluster) error {
	// Each node gets an address, and thus scans its connections.
	_, err := c.Sh("node1", "set -e; pcs resource defaults update end-connections=false; pcs resource create ip IPaddr2 ip="+
		failover.VIP+" --wait; pcs resource create other IPaddr2 ip="+databaseIP+" --wait")
	if err := errors.Join(err, installSelf(c, "node1"), installSelf(c, "node2")); err != nil {
		return err
	}
	if err := printCost(c, "end-connections=false"); err != nil {
		return err
	}
	if _, err := c.Sh("node1", "pcs resource defaults update end-connections="); err != nil {
		return err
	}
	if err := printCost(c, "no connections"); err != nil {
		return err
	}
	err = withConnections(c, roleChurn, newPerSecond, func([]*bufio.Scanner) error {
		return printCost(c, fmt.Sprintf("%d new connections per second", newPerSecond))
	})
	for _, count := range []int{100, 10_000, 100_000} {
		err = errors.Join(err, withConnections(c, roleHold, count, func(clients []*bufio.Scanner) error {
			if err := printCost(c, fmt.Sprintf("%d connections", count)); err != nil {
				return err
			}
			return printEnd(c, "move", clients, func(node string) error {
				_, err := c.Sh(node, "pcs resource move ip "+c.Peer(node))
				return err
			})
		}))
	}
	return errors.Join(err, withConnections(c, roleHold, 100_000, func(clients []*bufio.Scanner) error {
		time.Sleep(costWindow) // the node shares the list meanwhile
		return printEnd(c, "power loss", clients, func(node string) error {
			_, err := c.Kill(node)
			return err
		})
	}))
}

// withConnections starts servers on the node with the virtual IP, and clients with a role. It passes the output of the
// clients to use, once they are connected.
func withConnections(c *failover.Cluster, role string, count int, use func(clients []*bufio.Scanner) error) error {
	const perProcess, firstPort = 10_000, 7000 // a process can have only so many open files
	roles := roles{c: c}
	defer roles.stop()
	owner, err := c.Owner()
	if err != nil {
		return err
	}
	var clients []*bufio.Scanner
	for port := firstPort; count > 0; port, count = port+1, count-perProcess {
		if _, err := roles.start(owner, roleServe, strconv.Itoa(port)); err != nil {
			return err
		}
		output, err := roles.start(sandbox.Client, role, fmt.Sprint(port, " ", min(count, perProcess)))
		if err != nil {
			return err
		}
		clients = append(clients, output)
	}
	return use(clients)
}

// roles has running processes with connectionRoles.
type roles struct {
	c         *failover.Cluster
	processes []*os.Process
	running   sync.WaitGroup
}

// start runs a role on a host. It returns the output after the first line.
func (r *roles) start(host, role, argument string) (*bufio.Scanner, error) {
	self, selfErr := os.Executable()
	reader, writer, err := os.Pipe()
	if err := errors.Join(selfErr, err); err != nil {
		return nil, err
	}
	if host != sandbox.Client {
		self = selfOnNode
	}
	cmd := r.c.Command(host, self, role, argument)
	cmd.Stdout, cmd.Stderr = writer, os.Stderr
	if err := errors.Join(r.c.Start(host, cmd), writer.Close()); err != nil {
		return nil, err
	}
	r.processes = append(r.processes, cmd.Process)
	r.running.Go(func() { _ = cmd.Wait() }) // a node cannot lose power until its processes have been reaped
	output := bufio.NewScanner(reader)
	if !output.Scan() {
		return nil, fmt.Errorf("%s on %s has failed", role, host)
	}
	return output, nil
}

func (r *roles) stop() {
	for _, p := range r.processes {
		_ = p.Kill() // it may have exited
	}
	r.running.Wait()
}

// printEnd applies an event to the node with the virtual IP, and prints how long the address and the clients take.
func printEnd(c *failover.Cluster, event string, clients []*bufio.Scanner, apply func(node string) error) error {
	owner, err := c.Owner()
	if err != nil {
		return err
	}
	begin := time.Now()
	arrivals, err := awaitAddresses(c, c.Peer(owner), []string{failover.VIP}, func() error { return apply(owner) })
	if err != nil {
		return err
	}
	var last int64
	for _, output := range clients {
		output.Scan()
		end, err := strconv.ParseInt(output.Text(), 10, 64)
		if err != nil {
			return fmt.Errorf("%s: some clients have got no error", event)
		}
		last = max(last, end)
	}
	fmt.Printf("  = %s: the address arrives after %d ms, and the last client has its error after %d ms\n",
		event, ms(arrivals[failover.VIP].Sub(begin)), last-begin.UnixMilli())
	return c.AwaitIdle(c.Peer(owner), waitTimeout)
}

// cost has the total CPU time and the current memory of a node's gpcsd, and the node's total received traffic.
type cost struct{ cpuNanoseconds, rssKiB, receivedBytes int64 }

func readCost(c *failover.Cluster, node string) (used cost, err error) {
	text, err := c.Sh(node, `cd /proc/$(pgrep -xo gpcsd) && awk '{ sum += $1 } END { printf "%.0f ", sum }' task/*/schedstat &&
		awk '/^VmRSS/ { printf "%s ", $2 }' status && awk '/eth0:/ { print $2 }' net/dev`)
	if err == nil {
		_, err = fmt.Sscan(text, &used.cpuNanoseconds, &used.rssKiB, &used.receivedBytes)
	}
	return used, err
}

// printCost prints the use of both daemons. No client sends to the peer, so it receives only cluster traffic.
func printCost(c *failover.Cluster, load string) error {
	time.Sleep(costWindow / 2) // the first list has been sent by then
	holder, err := c.Owner()
	if err != nil {
		return err
	}
	peer := c.Peer(holder)
	holderBefore, err1 := readCost(c, holder)
	peerBefore, err2 := readCost(c, peer)
	time.Sleep(costWindow)
	holderAfter, err3 := readCost(c, holder)
	peerAfter, err4 := readCost(c, peer)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	describe := func(before, after cost) string {
		cpu := float64(after.cpuNanoseconds-before.cpuNanoseconds) / float64(costWindow)
		return fmt.Sprintf("%.2f%% of a processor and %d MiB", 100*cpu, after.rssKiB/1024)
	}
	fmt.Printf("  = %s: holder %s; peer %s, receives %.1f kB/s\n", load, describe(holderBefore, holderAfter),
		describe(peerBefore, peerAfter), float64(peerAfter.receivedBytes-peerBefore.receivedBytes)/1000/costWindow.Seconds())
	return nil
}
