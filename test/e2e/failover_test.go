package e2e

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// The active node loses power several times. The web site recovers each time, and the node rejoins without moving any
// resource.
func TestFailover_ActiveNodeLosesPower(t *testing.T) {
	fastTier(t)
	for _, n := range []int{2, 3} {
		t.Run(fmt.Sprintf("%d nodes", n), func(t *testing.T) {
			t.Parallel()
			c := newTutorialCluster(t, n)
			for i := range 3 {
				k, err := c.KillActive(stepTimeout)
				if err != nil {
					t.Fatalf("kill %d: %v", i+1, err)
				}
				if k.Successor == k.Victim || k.TwoHadAddress {
					t.Fatalf("kill %d: want another node, and only one, to take over: %+v", i+1, k)
				}
				t.Logf("%s killed: noticed after %d ms, gap %d ms", k.Victim,
					k.Noticed.Sub(k.FailedAt).Milliseconds(), k.Outage.Gap().Milliseconds())
				if err := c.Boot(k.Victim); err != nil {
					t.Fatal(err)
				}
				if err := c.AwaitSettled(stepTimeout); err != nil {
					t.Fatal(err)
				}
				if now := activeNode(t, c); now != k.Successor {
					t.Errorf("%s came back and the site moved from %s to %s", k.Victim, k.Successor, now)
				}
			}
		})
	}
}

// Without fencing, an isolated node must release the virtual IP before another node takes it over. After the partition
// heals, all nodes have the same CIB.
func TestFailover_IsolatedNodeReleasesIPFirst(t *testing.T) {
	fastTier(t)
	c := newTutorialCluster(t, 3)
	for range 3 {
		isolateActive(t, c)
	}
}

func isolateActive(t *testing.T, c *failover.Cluster) {
	t.Helper()
	i, err := c.IsolateActive(stepTimeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s isolated: released the virtual IP after %d ms, %s has it after %d ms", i.Victim,
		i.Dropped.Sub(i.Cut).Milliseconds(), i.Successor, i.Taken.Sub(i.Cut).Milliseconds())
	if i.HeldTwice {
		t.Errorf("two nodes had the virtual IP at the same time: %+v", i.Events)
	}
	eventually(t, func() error { return checkSameCIB(c) })
	eventually(t, func() error { return checkHealthy(c, activeNode(t, c)) })
}

func watchOwners(t *testing.T, c *failover.Cluster) *failover.Owners {
	t.Helper()
	var networks []*sandbox.Network
	for _, node := range c.Nodes() {
		n, err := c.Network(node)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { n.Close() })
		networks = append(networks, n)
	}
	owners, err := failover.WatchOwners(networks, failover.VIP, failover.FastPoll)
	if err != nil {
		t.Fatal(err)
	}
	return owners
}

// A node that stalls for half a second is not treated as lost.
func TestFailover_ShortStallsMoveNothing(t *testing.T) {
	tier.Slow(t) // runs alone, because other tests would lengthen the stalls
	c := newTutorialCluster(t, 3)
	node := activeNode(t, c)
	before := nginxPID(t, c, node)
	owners := watchOwners(t, c)
	for range 20 {
		if err := c.Pause(node); err != nil {
			t.Fatal(err)
		}
		time.Sleep(500 * time.Millisecond)
		if err := c.Resume(node); err != nil {
			t.Fatal(err)
		}
		time.Sleep(300 * time.Millisecond)
	}
	if now := activeNode(t, c); now != node {
		t.Errorf("the site moved from %s to %s", node, now)
	}
	if after := nginxPID(t, c, node); after != before {
		t.Errorf("nginx was restarted: process %s, was %s", after, before)
	}
	events, err := owners.Stop()
	if err != nil || len(events) != 1 {
		t.Errorf("the virtual IP moved: %+v, %v", events, err)
	}
}

// nginxPID returns the process ID of the nginx master on a node.
func nginxPID(t *testing.T, c *failover.Cluster, node string) string {
	t.Helper()
	return sh(t, c, node, "cat /run/nginx.pid")
}
