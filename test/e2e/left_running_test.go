package e2e

import (
	"strings"
	"testing"
)

// The stop of a node in maintenance disarms its watchdog. Its peer must not count on that watchdog, even after a reboot.
func TestLeftRunning_DisarmedWatchdogIsNotReliedOn(t *testing.T) {
	slowTier(t)
	c := newPair(t)
	sh(t, c, "node1", protectCommand+` && set -e
pcs cluster enable --all; pcs property set dc-deadtime=2s
for n in 1 2; do
	pcs resource create app$n ocf:pacemaker:Dummy --disabled; pcs constraint location app$n prefers node$n=1000
	pcs resource enable app$n --wait=60
done
pcs node maintenance node2 --wait=60`)
	awaitStarted := func(rsc, node string) {
		t.Helper()
		sh(t, c, "node1", "timeout 90 sh -c 'until crm_resource --locate -r "+rsc+" | grep "+node+"; do sleep 0.2; done'")
	}
	powerOff := func(node string) {
		t.Helper()
		if _, err := c.Kill(node); err != nil {
			t.Fatal(err)
		}
	}

	sh(t, c, "node1", "pcs cluster stop")
	if out := sh(t, c, "node2", "! pcs cluster stop --all 2>&1"); !strings.Contains(out, "'node1' cannot be told while offline") {
		t.Errorf("want a refusal, because node1 could start alone:\n%s", out)
	}
	if out := sh(t, c, "node2", "pcs cluster stop --all --force 2>&1"); !strings.Contains(out, "other nodes do not know it") {
		t.Errorf("want a warning for the forced stop:\n%s", out)
	}
	sh(t, c, "node2", "pcs cluster start --wait=60 && pcs cluster start --all --wait=60 && pcs status wait 60 && pcs cluster stop")

	powerOff("node1")
	powerOn(t, c, "node1")
	awaitStarted("app1", "node1")
	out := sh(t, c, "node1", "pcs node unmaintenance node2 --wait=60 && ! pcs stonith fence node2 2>&1 && pcs stonith ledger && crm_resource --locate -r app2")
	if strings.Contains(out, "watchdog time over") || !strings.Contains(out, "SBD cannot reset") || !strings.Contains(out, "running on: node2") {
		t.Fatalf("want app2 on node2, which is not fenced:\n%s", out)
	}

	sh(t, c, "node1", "pcs cluster start node2 && timeout 60 sh -c 'while cibadmin --query | grep -q left_running; do sleep 0.2; done'")
	powerOff("node2")
	awaitStarted("app2", "node1")
}
