package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// needAgents skips the test if one of the agents or programs is not installed.
func needAgents(t *testing.T, files ...string) {
	t.Helper()
	for _, file := range files {
		if _, err := os.Stat(file); err != nil {
			t.Skipf("NOT RUN: %v; Debian has it in resource-agents, pacemaker-resource-agents or iputils-ping", err)
		}
	}
}

// promotedNode returns the node with the higher promotion score. The agent sets the scores with crm_attribute during
// its own operations.
func promotedNode(t *testing.T, c *failover.Cluster) (string, error) {
	t.Helper()
	var at []string
	for _, node := range c.Nodes() {
		score := sh(t, c, "node1", "crm_attribute --promotion=db --node "+node+" --query --quiet || true")
		switch score {
		case "10":
			at = append(at, node)
		case "5":
		default:
			return "", fmt.Errorf("promotion score of %s is %q", node, score)
		}
	}
	if len(at) != 1 {
		return "", fmt.Errorf("promoted on %q", at)
	}
	return at[0], nil
}

// The agent sets each instance's promotion score with crm_attribute. One instance is promoted. When its node goes into
// standby, it is demoted and the other instance takes over.
func TestAgent_SetsPromotionScore(t *testing.T) {
	slowTier(t)
	needAgents(t, "/usr/lib/ocf/resource.d/pacemaker/Stateful")
	c := newCluster(t, 2)
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	must(t, c, "node1", "pcs", "resource", "create", "db", "ocf:pacemaker:Stateful", "promotable", "--wait=30")
	var first string
	eventually(t, func() (err error) {
		first, err = promotedNode(t, c)
		return err
	})
	must(t, c, "node1", "pcs", "node", "standby", first, "--wait=30")
	other := map[string]string{"node1": "node2", "node2": "node1"}[first]
	eventually(t, func() error {
		out := must(t, c, other, "crm_resource", "--resource", "db-clone", "--locate")
		if strings.TrimSpace(out) != "resource db-clone is running on: "+other+" Promoted" {
			return fmt.Errorf("after the standby of %s: %s", first, out)
		}
		return nil
	})
	expectOutput(t, c, "crm_attribute --promotion=db --node "+other+" --query", "scope=status name=master-db value=10")
	if r := runOn(t, c, "node1", "crm_attribute", "--promotion=db", "--node", first, "--query"); r.Code != 105 {
		t.Errorf("the stopped instance still has a promotion score: status %d, %s", r.Code, r.Stdout)
	}
	must(t, c, "node1", "pcs", "node", "unstandby", first, "--wait=30")
	eventually(t, func() error {
		again, err := promotedNode(t, c)
		if err == nil && again != other {
			err = fmt.Errorf("promoted on %s, want it to stay on %s", again, other)
		}
		return err
	})
}

// The ping agent stores the number of reachable hosts with attrd_updater. A resource with a location rule on that
// attribute leaves the node that loses connectivity.
func TestAgent_PingAttributeMovesResource(t *testing.T) {
	slowTier(t)
	needAgents(t, "/usr/lib/ocf/resource.d/pacemaker/ping", "/usr/bin/ping")
	const router = "192.168.1.200"
	c := newCluster(t, 2)
	sh(t, c, sandbox.Client, "ip addr add "+router+"/24 dev $(ip -o -4 addr show | awk '/192.168.1.1\\// {print $2}')")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	must(t, c, "node1", "pcs", "resource", "create", "reach", "ocf:pacemaker:ping",
		"host_list="+router, "multiplier=1000", "dampen=1s", "attempts=1", "timeout=1", "op", "monitor", "interval=1s", "clone", "--wait=30")
	must(t, c, "node1", "pcs", "resource", "create", "app", "ocf:pacemaker:Dummy")
	must(t, c, "node1", "pcs", "constraint", "location", "app", "rule", "score=-INFINITY", "pingd", "lt", "1000", "or", "not_defined", "pingd")
	// The attribute does not exist until the agent has set it.
	counted := func(node, want string) func() error {
		return func() error {
			if out := sh(t, c, "node2", "attrd_updater -Q -n pingd -N "+node+" || true"); !strings.Contains(out, `value="`+want+`"`) {
				return fmt.Errorf("%s, want %s", out, want)
			}
			return nil
		}
	}
	for _, node := range c.Nodes() {
		eventually(t, counted(node, "1000"))
	}
	var at string
	eventually(t, func() error {
		at = sh(t, c, "node1", "crm_resource -r app -W -Q 2>/dev/null || true")
		if at == "" {
			return fmt.Errorf("app is not running")
		}
		return nil
	})
	sh(t, c, at, "ip route add unreachable "+router+"/32")
	eventually(t, counted(at, "0"))
	eventually(t, func() error {
		if now := sh(t, c, at, "crm_resource -r app -W -Q 2>/dev/null || true"); now == "" || now == at {
			return fmt.Errorf("app is on %q, want it to leave %s, which has no connectivity", now, at)
		}
		return nil
	})
}
