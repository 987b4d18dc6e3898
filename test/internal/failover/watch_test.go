package failover

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

// TestMain lets the test binary act as the hub and init processes of its sandboxes.
func TestMain(m *testing.M) {
	if status, ok := sandbox.Child(os.Args[1:]); ok {
		os.Exit(status)
	}
	os.Exit(m.Run())
}

// newBareCluster creates sandbox nodes without gpcsd.
func newBareCluster(t *testing.T, nodes int) *Cluster {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: a sandbox needs root (namespaces, mounts)")
	}
	if _, err := exec.LookPath("nginx"); err != nil {
		t.Skip("NOT RUN: nginx is not installed; run scripts/setup")
	}
	s, err := sandbox.Up(sandbox.Options{Name: fmt.Sprintf("watch-%d", os.Getpid()), Nodes: nodes})
	if err != nil {
		t.Fatal(err)
	}
	client, err := s.Network(sandbox.Client)
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Sandbox: s, Client: client}
	t.Cleanup(func() {
		if err := c.Down(); err != nil {
			t.Error(err)
		}
	})
	return c
}

func must(t *testing.T, c *Cluster, node string, argv ...string) {
	t.Helper()
	if r, err := c.Do(node, argv...); err != nil || r.Code != 0 {
		t.Fatalf("%s: %q: status %d, %v\n%s%s", node, argv, r.Code, err, r.Stdout, r.Stderr)
	}
}

// The test performs a failover by hand, in which two nodes briefly have the address and the web site moves.
func TestWatchers_ObserveManualFailover(t *testing.T) {
	c := newBareCluster(t, 2)
	for _, node := range c.Nodes() {
		must(t, c, node, "nginx")
	}
	must(t, c, "node1", "ip", "addr", "add", VIP+"/24", "dev", "eth0")
	if r, err := c.AwaitSite(10 * time.Second); err != nil || r.Body != "node1" {
		t.Fatalf("AwaitSite() = %q, %v, want node1", r.Body, err)
	}
	owners, err := c.watchOwners(FastPoll)
	if err != nil {
		t.Fatal(err)
	}
	site := WatchSite(c.Client, VIP)
	time.Sleep(5 * RequestInterval)
	if _, err := c.Cut("node1"); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "a lost request", func() bool { return FindOutage(site.Requests()).Lost > 0 })
	must(t, c, "node2", "ip", "addr", "add", VIP+"/24", "dev", "eth0")
	must(t, c, "client", "ip", "neigh", "flush", "dev", "br0")
	if r, err := c.AwaitSite(10 * time.Second); err != nil || r.Body != "node2" {
		t.Errorf("AwaitSite() = %q, %v, want node2", r.Body, err)
	}
	must(t, c, "node1", "ip", "addr", "del", VIP+"/24", "dev", "eth0")
	time.Sleep(5 * RequestInterval)

	o := FindOutage(site.Stop())
	if o.Last.Body != "node1" || o.First.Body != "node2" || !o.Recovered {
		t.Errorf("outage = %+v, want a move from node1 to node2", o)
	}
	events, err := owners.Stop()
	if err != nil {
		t.Error(err)
	}
	if _, twice := HeldTwice(events); !twice || len(events) != 3 {
		t.Errorf("owner events = %+v, want three, with an overlap", events)
	}
}
