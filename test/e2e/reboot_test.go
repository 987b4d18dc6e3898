package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// poweredOff waits until a node powers itself off, which is how a sandbox node reboots. It fails if two nodes are off.
func poweredOff(t *testing.T, c *failover.Cluster) string {
	t.Helper()
	var off []string
	eventually(t, func() error {
		off = slices.DeleteFunc(slices.Clone(c.Nodes()), func(node string) bool {
			state, _ := c.Sandbox.State(node)
			return state != sandbox.Off
		})
		if len(off) == 0 {
			return fmt.Errorf("no node has powered off")
		}
		return nil
	})
	if len(off) > 1 {
		t.Fatalf("%v are off at the same time", off)
	}
	return off[0]
}

func powerOn(t *testing.T, c *failover.Cluster, node string) {
	t.Helper()
	if err := c.Boot(node); err != nil {
		t.Fatal(err)
	}
}

// awaitRebootOutput waits until the output of a shell command contains all texts.
func awaitRebootOutput(t *testing.T, c *failover.Cluster, node, line string, texts ...string) {
	t.Helper()
	eventually(t, func() error {
		r := runOn(t, c, node, "sh", "-c", line)
		for _, text := range texts {
			if !strings.Contains(r.Stdout+r.Stderr, text) {
				return fmt.Errorf("%s: %s lacks %q:\n%s%s", node, line, text, r.Stdout, r.Stderr)
			}
		}
		return nil
	})
}

const rebootStatus = "pcs cluster reboot --status"

// Both nodes reboot, so the job survives a change of DC and the reboot of the node on which it was started.
func TestRollingReboot(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	sh(t, c, "node1", "pcs cluster disable node2 && pcs property set stonith-enabled=false && "+
		"pcs resource create web ocf:pacemaker:Dummy meta resource-stickiness=100 && pcs status wait 60")
	awaitRebootOutput(t, c, "node1", "pcs cluster reboot --rolling --yes", "cluster services do not start at boot")
	sh(t, c, "node1", "pcs cluster enable --all && pcs resource move web node1 2>&1; pcs status wait 60")
	awaitRebootOutput(t, c, "node1", "pcs plan -- cluster reboot --rolling", "1. node2: put in standby", "web would move from node1 to node2")
	awaitRebootOutput(t, c, "node1", "pcs cluster reboot --rolling", "2. node1: put in standby", "Add --yes")

	sh(t, c, "node1", "setsid pcs cluster reboot --rolling --yes >/root/reboot.log 2>&1 </dev/null &")
	for _, want := range []string{"node2", "node1"} {
		if got := poweredOff(t, c); got != want {
			t.Fatalf("%s rebooted, want %s", got, want)
		}
		powerOn(t, c, want)
	}
	awaitRebootOutput(t, c, "node2", rebootStatus, ": done\n  node2: done\n  node1: done")
	awaitRebootOutput(t, c, "node1", "cat /root/reboot.log", "node2: rebooting", "node2: done")
	awaitRebootOutput(t, c, "node1", "pcs status", "Online: [ node1 node2 ]", "Started node2")
	awaitRebootOutput(t, c, "node2", "pcs history", "root on node1: rolling reboot: start for node2, node1")
	awaitRebootOutput(t, c, "node2", "pcs history --full", "rolling reboot: reboot node1", "rolling reboot: finished")
	awaitRebootOutput(t, c, "node2", "pcs undo --yes", "also acted on the nodes")

	// If a node stays down, the job halts. It does not resume when the node comes back later.
	sh(t, c, "node2", "setsid pcs cluster reboot --rolling --step-timeout 15s --yes >/root/reboot.log 2>&1 </dev/null &")
	if got := poweredOff(t, c); got != "node1" {
		t.Fatalf("%s rebooted, want node1", got)
	}
	awaitRebootOutput(t, c, "node2", "cat /root/reboot.log", "halted: timed out after 15s while waiting for node1 to come back")
	sh(t, c, "node2", `cibadmin --modify --scope status --xml-text '<rolling_reboot id="rolling_reboot" state="running"/>'`)
	awaitRebootOutput(t, c, "node2", "pcs cluster reboot --resume --yes", "node1 is offline")
	powerOn(t, c, "node1")
	awaitRebootOutput(t, c, "node1", "pcs status", "rolling reboot by root is halted: timed out", "node1: standby")

	// The resumed job does not reboot node1 again. A restart of the whole cluster halts it.
	sh(t, c, "node1", "setsid pcs cluster reboot --resume --step-timeout 5min --yes >/root/reboot.log 2>&1 </dev/null &")
	if got := poweredOff(t, c); got != "node2" {
		t.Fatalf("%s rebooted, want node2", got)
	}
	// Kill node1. With a clean stop, the DC might halt the job earlier and for a different reason: that node1 is leaving.
	if _, err := c.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	powerOn(t, c, "node1")
	powerOn(t, c, "node2")
	awaitRebootOutput(t, c, "node1", rebootStatus, "node1: done", "halted: the cluster was restarted from a saved CIB")
	sh(t, c, "node1", "pcs cluster reboot --abort")
	awaitRebootOutput(t, c, "node2", "pcs status", "Online: [ node1 node2 ]")
}
