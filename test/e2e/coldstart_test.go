package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/failover"
)

// Both nodes lose power and one boots. It must not start resources, because the other node may be running in another
// partition. Resources start when the second node joins.
func TestColdStart_WaitsForAll(t *testing.T) {
	fastTier(t)
	c := newTutorialCluster(t, 2)
	must(t, c, "node1", "pcs", "property", "set", "no-quorum-policy=")
	powerOff(t, c)
	if err := c.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { return checkAlone(c, "node1") })
	// Wait until the cluster is idle, to be sure that the resources are staying stopped and are not just slow to start.
	if err := c.AwaitIdle("node1", stepTimeout); err != nil {
		t.Fatal(err)
	}
	status := must(t, c, "node1", "pcs", "status")
	for _, part := range []string{"partition WITHOUT quorum", "Online: [ node1 ]", "OFFLINE: [ node2 ]",
		"virtual_ip\t(ocf:heartbeat:IPaddr2):\t Stopped", "web_server\t(ocf:heartbeat:nginx):\t Stopped"} {
		if !strings.Contains(status, part) {
			t.Errorf("the status of the waiting node lacks %q:\n%s", part, status)
		}
	}
	if err := c.Boot("node2"); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
		t.Fatal(err)
	}
	node := activeNode(t, c)
	eventually(t, func() error { return checkHealthy(c, node) })
}

// With the tutorial's no-quorum-policy=ignore, a node that boots alone starts resources, as it does with Pacemaker.
func TestColdStart_IgnoresQuorumIfConfigured(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	powerOff(t, c)
	if err := c.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	if node := activeNode(t, c); node != "node1" {
		t.Fatalf("the active node is %s, want node1", node)
	}
	eventually(t, func() error { return checkHealthy(c, "node1") })
	if status := must(t, c, "node1", "pcs", "status"); !strings.Contains(status, "partition WITHOUT quorum") || !strings.Contains(status, "OFFLINE: [ node2 ]") {
		t.Errorf("want a partition without quorum and node2 offline:\n%s", status)
	}
	if votes := must(t, c, "node1", "pcs", "quorum", "status"); !strings.Contains(votes, "Quorate:          No") {
		t.Errorf("quorum status of a node without quorum:\n%s", votes)
	}
}

func powerOff(t *testing.T, c *failover.Cluster) {
	t.Helper()
	for _, node := range c.Nodes() {
		if _, err := c.Kill(node); err != nil {
			t.Fatal(err)
		}
	}
}

// checkAlone returns an error unless the node is its own DC and has no quorum.
func checkAlone(c *failover.Cluster, node string) error {
	state, err := c.State(node)
	if err != nil {
		return err
	}
	if state.View.DC != state.NodeID || state.View.Quorate {
		return fmt.Errorf("%s is not alone: %+v", node, state)
	}
	return nil
}
