package lab

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// violations collects what the background checks have found.
type violations struct {
	mu    sync.Mutex
	found []string
}

func (v *violations) add(format string, args ...any) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.found = append(v.found, timestamp()+fmt.Sprintf(format, args...))
}

func (v *violations) String() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return strings.Join(v.found, "\n")
}

// timestamp returns a prefix that relates a message to the hosts' journals.
func timestamp() string { return time.Now().UTC().Format(time.TimeOnly) + " " }

func (p *pair) logf(format string, args ...any) {
	p.t.Helper()
	p.t.Log(timestamp() + fmt.Sprintf(format, args...))
}

// watchForDuplicates polls the nodes for two primaries, and for a virtual IP on both. It does not consult gpcs.
func (p *pair) watchForDuplicates() {
	watch := func(what string, isActive func(ctx context.Context, node string) bool) {
		p.repeat(requestInterval, func(ctx context.Context) {
			// node1 is checked again, because the resource may have moved between the first two checks.
			if isActive(ctx, "node1") && isActive(ctx, "node2") && isActive(ctx, "node1") {
				p.violations.add("both nodes have %s", what)
			}
		})
	}
	for _, ip := range []string{siteIP, databaseIP} {
		watch(ip, func(_ context.Context, node string) bool { return p.hasAddress(node, ip) })
	}
	servers := map[string]*session{"node1": {address: "192.168.1.10"}, "node2": {address: "192.168.1.11"}}
	watch("a primary", func(ctx context.Context, node string) bool { return servers[node].checkPrimary(ctx) == nil })
}

func (p *pair) hasAddress(node, ip string) bool {
	proc := p.hosts[node].proc.Load()
	if proc == nil {
		return false
	}
	routes, _ := os.ReadFile(*proc + "/net/fib_trie") // a host that is down has no addresses
	return strings.Contains(string(routes), " "+ip+"\n")
}

// holder returns the node that has a virtual IP.
func (p *pair) holder(ip string) string {
	p.t.Helper()
	i := slices.IndexFunc(pairNodes, func(node string) bool { return p.hasAddress(node, ip) })
	if i < 0 {
		p.t.Fatalf("no node has %s", ip)
	}
	return pairNodes[i]
}

// wantSafe ends the test if a host was reset or if something has run twice.
func (p *pair) wantSafe() {
	p.t.Helper()
	for _, n := range p.names {
		if p.hasGoneDown(n) {
			p.violations.add("%s was reset", n)
			p.lab("boot", n) // for its journal
		}
	}
	if found := p.violations.String(); found != "" {
		p.t.Fatal(found)
	}
}

// await polls a condition until it is true, and ends the test at the first violation.
func (p *pair) await(what string, condition func() bool) {
	p.t.Helper()
	p.testLab.await(what, func() bool { p.wantSafe(); return condition() })
}

// awaitOutput repeats a command until its output contains all of the texts.
func (p *pair) awaitOutput(node, line string, texts ...string) {
	p.t.Helper()
	p.await(fmt.Sprintf("%q in the output of %q on %s", texts, line, node), func() bool {
		out, _ := p.try(node, line) // the command may fail until then
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) })
	})
}

// available returns the services whose last completed request has succeeded.
func (p *pair) available() (services service) {
	for s, c := range p.clients {
		if results := c.since(time.Time{}); len(results) > 0 && results[len(results)-1].err == nil {
			services |= s
		}
	}
	return services
}

// awaitServices waits until a new request for each of the services has succeeded.
func (p *pair) awaitServices(services service) {
	p.t.Helper()
	now := time.Now()
	for s, c := range p.clients {
		p.await("the "+serviceNames[s], func() bool {
			return services&s == 0 || slices.ContainsFunc(c.since(now), func(r result) bool { return r.err == nil })
		})
	}
}

// keepServing runs work, and checks that no request for the services fails meanwhile. It logs the other outages.
func (p *pair) keepServing(services service, work func()) {
	p.t.Helper()
	start := time.Now()
	work()
	p.awaitServices(services)
	for s, c := range p.clients {
		failed := slices.DeleteFunc(slices.Clone(c.since(start)), func(r result) bool { return r.err == nil })
		if len(failed) == 0 {
			continue
		}
		var downtime time.Duration
		for _, r := range failed {
			downtime += r.end.Sub(r.start) + requestInterval
		}
		p.logf("%s: down for about %.1f s", serviceNames[s], downtime.Seconds())
		if services&s != 0 {
			p.t.Errorf("%s: %d requests failed, want none. The first, at %s: %v",
				serviceNames[s], len(failed), failed[0].start.UTC().Format(time.TimeOnly), failed[0].err)
		}
	}
}

// awaitHealthy waits until the cluster serves all clients, and could lose any host.
func (p *pair) awaitHealthy() {
	p.t.Helper()
	for _, n := range pairNodes {
		p.awaitOutput(n, "pcs quorum status", "A,V,NMW "+n)
	}
	p.awaitOutput("node1", "pcs status wait 60 && pcs status | grep -v 'no other node could'",
		"Online: [ node1 node2 ]", "streaming, synchronous", " could take over")
	p.awaitServices(site | primary | commits)
}

// checkCluster checks that the cluster recovers by itself with all commits. After its advice has been followed, the
// doctor must be satisfied.
func (p *pair) checkCluster() {
	p.t.Helper()
	p.awaitHealthy()
	p.followAdvice("node1")
	p.awaitHealthy()
	p.wantAllCommits()
	if out, err := p.try("node1", "pcs doctor"); err != nil {
		p.t.Errorf("pcs doctor: %v, want no warning or error:\n%s", err, out)
	}
}

func (p *pair) wantAllCommits() {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), timeout)
	defer cancel()
	acknowledged, s := p.ledger.acknowledged(), session{address: databaseIP}
	defer s.close(ctx)
	var stored []int
	if err := s.query(ctx, "SELECT array_agg(id ORDER BY id) FROM orders", &stored); err != nil {
		p.t.Fatal("read the orders: ", err)
	}
	count := len(acknowledged)
	lost := slices.DeleteFunc(acknowledged, func(id int) bool { _, ok := slices.BinarySearch(stored, id); return ok })
	if len(lost) > 0 {
		p.t.Fatalf("%d of %d acknowledged commits are lost: %v", len(lost), count, lost)
	}
	p.logf("the database has all %d acknowledged commits", count)
}
