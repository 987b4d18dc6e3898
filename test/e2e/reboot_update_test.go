package e2e

import (
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// updateScript is the update in these tests. It counts its runs, and then runs the shell code in /root/action.
const updateScript = `echo run >>/root/runs
echo "output-of-$(uname -n)"
. /root/action
`

// startUpdate starts or resumes a job in the background. The argument of the script stands for a secret in the command.
func startUpdate(options string) string {
	return "setsid pcs cluster reboot " + options + " --update 'sh /root/update word-in-command' --yes " +
		">/root/reboot.log 2>&1 </dev/null &"
}

func newUpdateCluster(t *testing.T) *failover.Cluster {
	t.Helper()
	c := newCluster(t, 2)
	sh(t, c, "node1", "pcs cluster enable --all && pcs property set stonith-enabled=false && "+
		"pcs resource create web ocf:pacemaker:Dummy meta resource-stickiness=100 && "+
		"pcs resource move web node1 2>&1; pcs status wait 60")
	for _, node := range c.Nodes() {
		sh(t, c, node, "cat >/root/update <<'EOF'\n"+updateScript+"EOF")
	}
	return c
}

func setUpdateAction(t *testing.T, c *failover.Cluster, node, action string) {
	t.Helper()
	sh(t, c, node, "cat >/root/action <<'EOF'\n"+action+"\nEOF")
}

func wantUpdateRuns(t *testing.T, c *failover.Cluster, node string, want int) {
	t.Helper()
	if got := strings.Count(runOn(t, c, node, "cat", "/root/runs").Stdout, "run"); got != want {
		t.Fatalf("the update has run %d times on %s, want %d", got, node, want)
	}
}

// Each update restarts gpcsd. On the first node, the new daemon forms a view alone before it finds the other. The second
// node is then the DC, and its update also kills the new daemon.
func TestRollingReboot_UpdateRestartsGpcsd(t *testing.T) {
	slowTier(t)
	c := newUpdateCluster(t)
	const inStandby = `crm_attribute -N "$(uname -n)" -n standby -Gq | grep -x yes || exit 9` + "\n"
	restartGpcsd := strings.Replace(killGpcsd, "kill -9", "kill", 1) + "pcs status wait 60\n"
	setUpdateAction(t, c, "node2", inStandby+dropIncoming("")+"\n"+restartGpcsd+
		"until pcs status | grep 'DC: node2'; do sleep 0.1; done; sleep 1; "+openFirewall)
	setUpdateAction(t, c, "node1", inStandby+restartGpcsd+killGpcsd)
	awaitRebootOutput(t, c, "node1", "pcs plan -- cluster reboot --rolling --update true",
		"1. node2: put in standby, update, reboot")

	sh(t, c, "node1", startUpdate("--rolling"))
	for _, want := range []string{"node2", "node1"} {
		if got := poweredOff(t, c); got != want {
			t.Fatalf("%s rebooted, want %s", got, want)
		}
		powerOn(t, c, want)
		wantUpdateRuns(t, c, want, 1)
	}
	awaitRebootOutput(t, c, "node2", rebootStatus, ": done\n  node2: done\n  node1: done")
	awaitRebootOutput(t, c, "node2", "pcs history --full", "the update on node1 succeeded",
		"the update on node2 succeeded")
	awaitRebootOutput(t, c, "node1", "cat /root/reboot.log", "node2: done", "node1: updating")
}

func TestRollingReboot_UpdateFailsHangsAndLosesPower(t *testing.T) {
	slowTier(t)
	c := newUpdateCluster(t)
	const resume = "pcs cluster reboot --resume --yes"
	const block = "touch /root/hold; while [ -e /root/hold ]; do sleep 0.1; done"

	// A failure halts the job. Another node shows the output, which is stored nowhere else.
	setUpdateAction(t, c, "node2", "exit 100")
	sh(t, c, "node1", startUpdate("--rolling node2"))
	awaitRebootOutput(t, c, "node1", "cat /root/reboot.log", "  | output-of-node2",
		"halted: the update on node2 failed: exit status 100")
	for _, node := range c.Nodes() {
		found := runOn(t, c, node, "sh", "-c",
			"{ cibadmin -Q; pcs history --full; } | grep -e word-in-command -e output-of; "+
				"grep -rlsa -D skip -e word-in-command -e output-of "+
				"/var/lib/gpcs /var/lib/pacemaker /var/lib/pcsd /var/log/gpcsd.log")
		if want := map[string]string{"node2": "/var/lib/gpcs/update.log\n"}[node]; found.Stdout != want {
			t.Errorf("on %s, the command or its output is in %q, want %q", node, found.Stdout, want)
		}
	}

	// The resumed job repeats the command. A loss of power halts it, and the node forgets the command.
	setUpdateAction(t, c, "node2", block)
	sh(t, c, "node1", "setsid "+resume+" >/root/reboot.log 2>&1 </dev/null &")
	awaitRebootOutput(t, c, "node1", "cat /root/reboot.log", "runs there again")
	awaitRebootOutput(t, c, "node2", "ls /root/hold && "+rebootStatus, "node2: updating", "  | output-of-node2")
	if _, err := c.Kill("node2"); err != nil {
		t.Fatal(err)
	}
	powerOn(t, c, "node2")
	awaitRebootOutput(t, c, "node1", rebootStatus, "the host has restarted, so the update may be incomplete",
		"  | output-of-node2")
	awaitRebootOutput(t, c, "node1", resume, "no longer has the update command")
	wantUpdateRuns(t, c, "node2", 2)

	// A slow update halts the job and continues. Nothing reboots its node, or ends its standby.
	sh(t, c, "node1", startUpdate("--resume --step-timeout 10s"))
	awaitRebootOutput(t, c, "node1", "cat /root/reboot.log",
		"timed out after 10s while waiting for the update on node2 to end")
	awaitRebootOutput(t, c, "node1", resume, "the update on node2 is still running")
	awaitRebootOutput(t, c, "node1", "pcs cluster reboot --abort", "the node stays in standby")
	awaitRebootOutput(t, c, "node1", "pcs cluster reboot --rolling --yes",
		"node2 cannot be rebooted: the update of a rolling reboot is still running")
	awaitRebootOutput(t, c, "node2", "pcs status; cat /run/gpcs/update-commands.json", "node2: standby", "[]")
	sh(t, c, "node2", "rm /root/hold")
	awaitRebootOutput(t, c, "node1", "pcs plan -- cluster reboot --rolling node2", "node2: reboot, keep in standby")
	wantUpdateRuns(t, c, "node2", 3)
}
