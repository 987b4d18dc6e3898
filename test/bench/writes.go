package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/test/internal/failover"
)

const (
	writeDuration     = 5 * time.Second // duration of each series
	parallelClients   = 8
	commandsPerClient = 40
)

// writes measures the rate of CIB changes, each of which is stored on a majority of nodes before it is acknowledged. It
// uses both the daemon's local API socket, as pcs does, and one cibadmin process per change.
func writes(c *failover.Cluster) error {
	nodes := c.Nodes()
	if err := errors.Join(
		rate(c, "API, one client", nodes[:1], 1),
		rate(c, "API, 8 clients on one node", nodes[:1], parallelClients),
		rate(c, "API, 8 clients on all nodes", nodes, parallelClients),
		commandRate(c, 1), commandRate(c, parallelClients)); err != nil {
		return err
	}
	return largeCIB(c)
}

func change(name, value string) txn.Request {
	return txn.Request{Client: "bench", Ops: []cib.Op{{Kind: cib.Modify, XML: fmt.Sprintf(
		`<nodes><node id="1"><instance_attributes id="nodes-1"><nvpair id="nodes-1-%s" name=%q value=%q/></instance_attributes></node></nodes>`,
		name, name, value)}}}
}

// rate prints the rate of CIB changes through the API. Each client makes one change at a time.
func rate(c *failover.Cluster, what string, nodes []string, clients int) error {
	ctx, cancel := context.WithTimeout(context.Background(), writeDuration+waitTimeout)
	defer cancel()
	errs, counts := make([]error, clients), make([]int, clients)
	used, err := cpuTimes(c)
	if err != nil {
		return err
	}
	var wg sync.WaitGroup
	begin := time.Now()
	for i := range clients {
		cl, err := c.Daemon(nodes[i%len(nodes)], waitTimeout)
		if err != nil {
			return err
		}
		wg.Go(func() {
			defer cl.Close()
			target := cl.Local()
			for time.Since(begin) < writeDuration && errs[i] == nil {
				counts[i]++
				_, errs[i] = target.Change(ctx, change(fmt.Sprintf("bench-%d", i), fmt.Sprint(counts[i], "-", begin.UnixNano())))
			}
		})
	}
	wg.Wait()
	took, all := time.Since(begin), 0
	for _, n := range counts {
		all += n
	}
	after, err := cpuTimes(c)
	if err != nil {
		return err
	}
	var cpu time.Duration
	for i := range after {
		cpu += after[i] - used[i]
	}
	fmt.Printf("  = %s: %.0f changes per second; each takes %.2f ms of CPU time, summed over all nodes\n",
		what, float64(all)/took.Seconds(), float64(cpu.Milliseconds())/float64(all))
	return errors.Join(errs...)
}

// commandRate is like rate, but runs one cibadmin process per change.
func commandRate(c *failover.Cluster, clients int) error {
	script := fmt.Sprintf(`for c in $(seq %d); do (for n in $(seq %d); do cibadmin --modify --xml-text \
"<nodes><node id='1'><instance_attributes id='nodes-1'><nvpair id='nodes-1-bench-$c' name='bench-$c' value='$$-$n'/></instance_attributes></node></nodes>" || echo failed; done) & done; wait`,
		clients, commandsPerClient)
	begin := time.Now()
	output, err := c.Sh(c.Nodes()[0], script)
	if err == nil && output != "" {
		err = fmt.Errorf("cibadmin: %s", output)
	}
	fmt.Printf("  = cibadmin, %d concurrent clients: %.0f changes per second\n", clients, float64(clients*commandsPerClient)/time.Since(begin).Seconds())
	return err
}

const (
	largeCIBSize = 1 << 20 // in bytes
	largeChanges = 100
)

// largeCIB grows the CIB to 1 MiB and measures the cost of a small change: its duration and the bytes sent to each
// member.
func largeCIB(c *failover.Cluster) error {
	var text strings.Builder
	text.WriteString(`<nodes><node id="1"><instance_attributes id="nodes-1">`)
	for n := 0; text.Len() < largeCIBSize; n++ {
		fmt.Fprintf(&text, `<nvpair id="nodes-1-large-%d" name="large-%d" value="%0120d"/>`, n, n, n)
	}
	text.WriteString(`</instance_attributes></node></nodes>`)
	dc, err := dcOf(c)
	if err != nil {
		return err
	}
	cl, err := c.Daemon(dc, waitTimeout)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 4*waitTimeout)
	defer cancel()
	if _, err := cl.Local().Change(ctx, txn.Request{Client: "bench", Ops: []cib.Op{{Kind: cib.Modify, XML: text.String()}}}); err != nil {
		return err
	}
	if err := c.AwaitSettled(waitTimeout); err != nil {
		return err
	}
	before, err := bytesSent(c, dc)
	if err != nil {
		return err
	}
	begin := time.Now()
	for n := range largeChanges {
		if _, err := cl.Local().Change(ctx, change("bench-large", fmt.Sprint(n))); err != nil {
			return err
		}
	}
	took := time.Since(begin)
	after, err := bytesSent(c, dc)
	if err != nil {
		return err
	}
	fmt.Printf("  = 1 MiB CIB, one client: %.0f changes per second\n", largeChanges/took.Seconds())
	for peer, n := range after {
		fmt.Printf("  = 1 MiB CIB: %d bytes to %s for each change of one attribute, TLS included\n", (n-before[peer])/largeChanges, peer)
	}
	return rate(c, "1 MiB CIB, API, 8 clients on one node", c.Nodes()[:1], parallelClients)
}

func dcOf(c *failover.Cluster) (string, error) {
	s, err := c.State(c.Nodes()[0])
	if err != nil {
		return "", err
	}
	for _, m := range s.View.Members {
		if m.ID == s.View.DC {
			return m.Name, nil
		}
	}
	return "", errors.New("there is no DC")
}

var sentLine = regexp.MustCompile(`(\d+\.\d+\.\d+\.\d+):\d+\s*\n.*bytes_sent:(\d+)`)

// bytesSent returns the number of bytes that node has sent on its busiest TCP connection to each peer.
func bytesSent(c *failover.Cluster, node string) (map[string]int, error) {
	text, err := c.Sh(node, "ss -tinH '( sport = :2224 or dport = :2224 )'")
	if err != nil {
		return nil, err
	}
	most := map[string]int{}
	for _, m := range sentLine.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(m[2])
		most[m[1]] = max(most[m[1]], n)
	}
	return most, nil
}
