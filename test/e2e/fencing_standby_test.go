package e2e

import (
	"strings"
	"testing"

	"gpcs/internal/sandbox"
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
	if out := must(t, c, "node1", "pcs", "status"); strings.Contains(out, "in standby") || strings.Contains(out, ": standby") {
		t.Errorf("a node is in standby after node1 has taken over:\n%s", out)
	}
}

// crashedAgent is an agent whose monitor and stop fail while /etc/db-crashed exists.
const crashedAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="crashed"><parameters/><actions/></resource-agent>' ;;
start) touch /run/db; echo start >>/run/db-starts ;;
stop) [ ! -e /etc/db-crashed ] && rm -f /run/db ;;
monitor) [ ! -e /etc/db-crashed ] || exit 1; [ -e /run/db ] || exit 7 ;;
esac`

func TestFencingStandby_EndsLoopOfFailedProbes(t *testing.T) {
	slowTier(t)
	c, _ := newFencedCluster(t, 2)
	for _, node := range []string{"node1", "node2"} {
		sh(t, c, node, "mkdir -p /usr/lib/ocf/resource.d/test")
		install(t, c, node, "/usr/lib/ocf/resource.d/test/crashed", crashedAgent)
	}
	sh(t, c, "node2", `set -e
pcs property set fencing-standby-threshold=1
pcs resource create db ocf:test:crashed op monitor interval=1s --disabled
pcs constraint location db prefers node1=1000
pcs resource enable db --wait`)
	const fencings = `pcs stonith ledger | grep -oE '(reboot|off) of node1' | sort | xargs`
	const warnings = `pcs status | tr -s ' \n' ' ' | grep -o `

	sh(t, c, "node1", "touch /etc/db-crashed")
	awaitOutput(t, c, "node2", warnings+"'node1 is kept off because it was fenced 2 times'", "node1 is kept off because it was fenced 2 times")
	if err := c.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	expectSpared := func() {
		t.Helper()
		awaitOutput(t, c, "node2", warnings+"'It counts as stopped'", "It counts as stopped")
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
		if got, want := sh(t, c, "node2", fencings), "off of node1 reboot of node1"; got != want {
			t.Fatalf("fencings = %q, want %q", got, want)
		}
		if got := sh(t, c, "node2", "ls /run/db; wc -l </run/db-starts"); got != "/run/db\n1" {
			t.Fatalf("db has not kept running on node2 since its first start: %q", got)
		}
	}
	expectSpared()
	const advice = "pcs resource cleanup db && pcs node unstandby node1"
	for _, line := range []string{"pcs status", "pcs why node1", "pcs doctor"} {
		if out := strings.Join(strings.Fields(runOn(t, c, "node2", "sh", "-c", line).Stdout), " "); !strings.Contains(out, advice) {
			t.Errorf("%s does not suggest %q:\n%s", line, advice, out)
		}
	}
	for _, node := range []string{"node1", "node2"} {
		restartDaemon(t, c, node)
		expectSpared()
	}

	sh(t, c, "node1", "rm /etc/db-crashed")
	sh(t, c, "node2", advice+" --wait")
	awaitOutput(t, c, "node2", "crm_resource -Q -W -r db", "node1")
}

// The node boots faster than stonith-watchdog-timeout, so its first reset is not proven.
func TestFencingStandby_EndsLoopOfFastWatchdogResets(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 3, Watchdog: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes() {
		sh(t, c, node, "mkdir -p /usr/lib/ocf/resource.d/test")
		install(t, c, node, "/usr/lib/ocf/resource.d/test/crashed", crashedAgent)
	}
	enableWatchdogs(t, c)
	sh(t, c, "node1", `set -e
pcs property set fencing-standby-threshold=1
pcs resource create db ocf:test:crashed op monitor interval=1s --disabled
pcs constraint location db prefers node3=1000 node1=100
pcs resource enable db --wait`)

	sh(t, c, "node3", "touch /etc/db-crashed")
	for range 2 {
		awaitReset(t, c, "node3")
		if err := c.Boot("node3"); err != nil {
			t.Fatal(err)
		}
	}
	awaitOutput(t, c, "node1", "ls /run/db", "/run/db")
	awaitOutput(t, c, "node1", `pcs status | tr -s ' \n' ' ' | grep -o 'It counts as stopped'`, "It counts as stopped")
	got := sh(t, c, "node1", "pcs stonith ledger --verify | grep -oE 'node restarted before|watchdog time over|chain is whole' | xargs")
	if want := "node restarted before watchdog time over chain is whole"; got != want {
		t.Errorf("ledger = %q, want %q", got, want)
	}
}
