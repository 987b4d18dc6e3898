package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// redisCLI runs a command on a node's Redis server. From the client host, it uses the virtual IP.
func redisCLI(t *testing.T, c *failover.Cluster, node, command string) string {
	t.Helper()
	if node == sandbox.Client {
		command = "-h " + failover.VIP + " " + command
	}
	return sh(t, c, node, "timeout 3 redis-cli "+command+" 2>&1 || true")
}

// redisFollows returns a check that a node's Redis server replicates from the promoted node.
func redisFollows(t *testing.T, c *failover.Cluster, node, promoted string) func() error {
	return func() error {
		info := redisCLI(t, c, node, "info replication")
		if !strings.Contains(info, "master_host:"+promoted) || !strings.Contains(info, "master_link_status:up") {
			return fmt.Errorf("redis on %s does not follow %s:\n%s", node, promoted, info)
		}
		return nil
	}
}

// The Redis agent finds the primary from notifications, attributes and crm_mon. A write that the replicas acknowledged
// survives the loss of the primary, which returns as a replica.
func TestRedis_FollowsPromotedNode(t *testing.T) {
	slowTier(t)
	needAgents(t, "/usr/lib/ocf/resource.d/heartbeat/redis", "/usr/bin/redis-server", "/usr/bin/redis-cli")
	c := newCluster(t, 3)
	for _, node := range c.Nodes() {
		sh(t, c, node, `sed -i 's/^bind .*/bind 0.0.0.0/; s/^protected-mode .*/protected-mode no/; s/^appendonly .*/appendonly yes/
			s/^repl-diskless-sync-delay .*/repl-diskless-sync-delay 0/' /etc/redis/redis.conf`)
	}
	for _, line := range []string{
		"pcs property set stonith-enabled=false",
		"pcs resource create redis ocf:heartbeat:redis wait_last_known_master=true op monitor interval=2s role=Promoted " +
			"op monitor interval=3s role=Unpromoted promotable notify=true interleave=true",
		"pcs resource create vip ocf:heartbeat:IPaddr2 ip=" + failover.VIP + " cidr_netmask=24",
		"pcs constraint colocation add vip with Promoted redis-clone",
		"pcs constraint order promote redis-clone then start vip",
	} {
		must(t, c, "node1", strings.Fields(line)...)
	}
	answers := func() error {
		if got := redisCLI(t, c, sandbox.Client, "role"); !strings.HasPrefix(got, "master") {
			return fmt.Errorf("the role at the virtual IP is %q, want master", got)
		}
		return nil
	}
	locate := func(ask string) string {
		out := must(t, c, ask, "crm_resource", "--resource", "vip", "--locate")
		return out[strings.LastIndex(strings.TrimSpace(out), " ")+1 : len(out)-1]
	}
	eventually(t, answers)
	first := locate("node1")
	var others []string
	for _, node := range c.Nodes() {
		if node != first {
			others = append(others, node)
			eventually(t, redisFollows(t, c, node, first))
		}
	}
	if got := redisCLI(t, c, sandbox.Client, "set entry 1"); got != "OK" {
		t.Fatalf("the write failed: %s", got)
	}
	eventually(t, func() error {
		if got := redisCLI(t, c, sandbox.Client, "wait 2 1000"); got != "2" {
			return fmt.Errorf("replicas that have the entry: %s", got)
		}
		return nil
	})
	if _, err := c.Kill(first); err != nil {
		t.Fatal(err)
	}
	eventually(t, answers)
	if got := redisCLI(t, c, sandbox.Client, "get entry"); got != "1" {
		t.Fatalf("the entry is %q after the loss of %s", got, first)
	}
	second := locate(others[0])
	if err := c.Boot(first); err != nil {
		t.Fatal(err)
	}
	eventually(t, redisFollows(t, c, first, second))
	if got := redisCLI(t, c, first, "get entry"); got != "1" {
		t.Errorf("the entry is %q on %s, which is back", got, first)
	}

	// The agent computes a score only at a start, and gives 1000 to the last primary. The first switchover is between
	// equal scores. The second one has to restart the old primary.
	for i, to := range []string{first, second} {
		if i == 1 {
			sh(t, c, first, "pcs resource restart redis-clone")
			eventuallyPrints(t, c, first, "crm_attribute --lifetime reboot --name master-redis --query --quiet", "1000")
			eventuallyPrints(t, c, second, "crm_attribute --lifetime reboot --name master-redis --query", "value=1")
		}
		sh(t, c, first, "pcs status wait 60")
		result, messages := switchOver(t, c, "redis-clone", to)
		if restarted := strings.Contains(messages, "restarts"); restarted != (i == 1) || !result.OldPrimaryRunning {
			t.Errorf("switchover %d = %+v, restarted = %t", i+1, result, restarted)
		}
		eventually(t, redisFollows(t, c, result.From, to))
		if got := redisCLI(t, c, sandbox.Client, "get entry"); got != "1" {
			t.Errorf("the entry is %q after the switchover to %s", got, to)
		}
	}
}
