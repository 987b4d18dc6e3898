package e2e

import (
	"strings"
	"testing"
)

// A node that runs the database is partitioned, cannot be fenced, and is removed by force.
func TestNodeRemove_KeepsUncleanNodeUntilFenced(t *testing.T) {
	slowTier(t)
	c, power := newFencedCluster(t, 3)
	sh(t, c, "node1", `set -e
pcs resource create db ocf:pacemaker:Dummy state=/run/db.state --disabled
pcs constraint location db prefers node3=1000 node1=100
pcs resource enable db --wait`)
	power.setFaults(true, false)
	if _, err := c.Cut("node3"); err != nil {
		t.Fatal(err)
	}
	eventuallyPrints(t, c, "node1", "pcs status", "UNCLEAN")

	r := runOn(t, c, "node1", "pcs", "cluster", "node", "remove", "node3", "--skip-offline", "--force", "--request-timeout=2")
	if r.Code != 0 || !strings.Contains(r.Stderr, "pcs stonith confirm node3") {
		t.Fatalf("node remove: status %d, want 0 with a warning:\n%s", r.Code, r.Stderr)
	}
	if r := runOn(t, c, "node1", "pcs", "cluster", "node", "clear", "node3"); !strings.Contains(r.Stderr, "start a second time") {
		t.Fatalf("node clear: status %d, want a refusal:\n%s", r.Code, r.Stderr)
	}
	if plan := sh(t, c, "node1", "pcs status; ls /run"); !strings.Contains(plan, "UNCLEAN") || strings.Contains(plan, "db.state") {
		t.Fatalf("want node3 unclean, and db not started on node1:\n%s", plan)
	}

	if _, err := c.Kill("node3"); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs stonith confirm node3 --yes && pcs cluster node clear node3")
	eventuallyPrints(t, c, "node1", "ls /run", "db.state")
}

// A member that runs the database cannot be told to stop, because it is not authenticated. It is fenced.
func TestNodeRemove_FencesMemberThatCannotBeStopped(t *testing.T) {
	slowTier(t)
	c, power := newFencedCluster(t, 3)
	sh(t, c, "node1", `set -e
pcs resource create db ocf:pacemaker:Dummy state=/run/db.state --disabled
pcs constraint location db prefers node3=1000 node1=100
pcs resource enable db --wait
pcs host deauth node3
pcs cluster node remove node3 --skip-offline --force`)
	eventuallyPrints(t, c, "node1", "ls /run", "db.state")
	if off := power.poweredOff(); len(off) == 0 || off[0] != "node3" {
		t.Errorf("db has started on node1 after the fencing of %q, want node3", off)
	}
}
