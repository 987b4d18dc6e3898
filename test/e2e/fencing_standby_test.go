package e2e

import (
	"strings"
	"testing"
)

func TestFencingStandby_HoldsNodeUntilNeeded(t *testing.T) {
	slowTier(t)
	c, _ := newFencedCluster(t, 2)
	sh(t, c, "node2", `set -e
pcs property set fencing-standby-threshold=2
pcs resource create db ocf:pacemaker:Dummy state=/run/db.state op monitor interval=1s on-fail=fence --disabled
pcs constraint location db prefers node1=1000
pcs resource enable db --wait`)
	settle := func() {
		t.Helper()
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
	}
	expectDB := func(node string) {
		t.Helper()
		settle()
		if got := sh(t, c, "node2", "crm_resource -Q -W -r db"); got != node {
			t.Fatalf("db runs on %q, want %s", got, node)
		}
	}
	failOnNode1 := func(wantFencings string) {
		t.Helper()
		sh(t, c, "node1", "rm /run/db.state")
		awaitOutput(t, c, "node2", "pcs stonith ledger | grep -c 'reboot of node1: '", wantFencings)
	}

	failOnNode1("1")
	expectDB("node1")
	failOnNode1("2")
	expectDB("node2")
	for _, line := range []string{"pcs status", "pcs why node1", "pcs doctor",
		"curl -sS --unix-socket /run/pcsd.socket http://localhost/api/gpcs/v1/status"} {
		out := strings.Join(strings.Fields(runOn(t, c, "node2", "sh", "-c", line).Stdout), " ")
		if !strings.Contains(out, "in standby because it was fenced 2 times") || !strings.Contains(out, "pcs node unstandby node1") {
			t.Errorf("%s does not give the reason and the command:\n%s", line, out)
		}
	}
	must(t, c, "node2", "pcs", "cluster", "verify")

	sh(t, c, "node2", "pcs node unstandby node1 --wait")
	expectDB("node1")
	sh(t, c, "node2", "pcs cluster stop node1 && pcs cluster start node1 --wait=60")
	expectDB("node1")

	failOnNode1("3")
	expectDB("node2")
	if _, err := c.Kill("node2"); err != nil {
		t.Fatal(err)
	}
	awaitOutput(t, c, "node1", "crm_resource -Q -W -r db", "node1")
	expectDB("node1")
	if out := must(t, c, "node1", "pcs", "status"); strings.Contains(out, "standby") {
		t.Errorf("a node is in standby after node1 has taken over:\n%s", out)
	}
}
