package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// These plans depend on the controller and the history, which the fake cluster of the CLI's tests does not have.
func TestPlan_RepairUndoAndDowntime(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	expect := func(command string, want ...string) string {
		t.Helper()
		out := sh(t, c, "node1", command+" 2>&1 && pcs status wait 30 2>/dev/null")
		for _, text := range want {
			if !strings.Contains(out, text) {
				t.Errorf("%s does not print %q:\n%s", command, text, out)
			}
		}
		return out
	}
	expect("pcs resource create vip ocf:heartbeat:IPaddr2 ip=10.9.8.7 cidr_netmask=24 meta resource-stickiness=10")
	expect("pcs resource failcount show vip", "INFINITY")
	plan := expect("pcs plan -- resource update vip ip=192.168.1.100", "The failures of vip on node1, node2 would be cleared.", "vip would start on node")
	expect("pcs resource update vip ip=192.168.1.100")
	expect("pcs resource failcount show vip", "No failcounts")
	_, node, _ := strings.Cut(plan, "vip would start on ")
	node, _, _ = strings.Cut(node, ".")
	expect("pcs status query resource vip is-state started on-node " + node)

	expect("pcs node standby " + node)
	expect("pcs node unstandby " + node)
	expect("pcs resource disable vip")
	expect("pcs plan -- undo", "vip would start on ")
	expect("pcs undo --yes")
	expect("pcs status query resource vip is-state started")
	eventually(t, func() error {
		if out := expect("pcs plan -- resource move vip"); !strings.Contains(out, "based on the last planned move or restart.") {
			return fmt.Errorf("the plan has no estimate from the only planned move:\n%s", out)
		}
		return nil
	})
}
