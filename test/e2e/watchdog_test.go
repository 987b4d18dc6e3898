package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/conf"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// Three nodes have watchdogs and no fence device. A node that is isolated, or that cannot stop a resource, resets
// itself. The other nodes wait for the watchdog timeout.
func TestWatchdog_SelfFencing(t *testing.T) {
	fastTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 3, Watchdog: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/lib/ocf/resource.d/heartbeat/hang", hangingAgent)
	}
	enableWatchdogs(t, c)
	victim := activeNode(t, c)

	// A restarted daemon attaches to the running watchdog process, and the node keeps its virtual IP.
	feeder := sh(t, c, victim, "pgrep -x gpcsd-watchdog")
	sh(t, c, victim, ": >/var/log/gpcsd.log; ip monitor address >/tmp/addresses & kill -9 $(pgrep -xo gpcsd)")
	eventually(t, func() error {
		if r := runOn(t, c, victim, "grep", "self-fencing is active", "/var/log/gpcsd.log"); r.Code != 0 {
			return errors.New("the new daemon has not attached to the watchdog process")
		}
		return nil
	})
	if now := sh(t, c, victim, "pgrep -x gpcsd-watchdog"); now != feeder {
		t.Errorf("watchdog process after a daemon restart = %s, want %s", now, feeder)
	}
	if moves := sh(t, c, victim, "cat /tmp/addresses"); strings.Contains(moves, "Deleted") {
		t.Errorf("a restart of the daemon removed addresses:\n%s", moves)
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	owners := watchOwners(t, c)
	if _, err := c.Cut(victim); err != nil {
		t.Fatal(err)
	}
	awaitReset(t, c, victim)
	survivor := activeNode(t, c)
	events, err := owners.Stop()
	if err != nil {
		t.Fatal(err)
	}
	if _, twice := failover.HeldTwice(events); twice || survivor == victim {
		t.Errorf("want the virtual IP only on %s after it left %s: %+v", survivor, victim, events)
	}
	if out := must(t, c, survivor, "pcs", "stonith", "ledger", "--verify"); !strings.Contains(out, "of "+victim+": watchdog time over") {
		t.Errorf("the ledger lacks the watchdog fencing:\n%s", out)
	}
	if err := c.Boot(victim); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	// In the second case, the node is connected but a stop action hangs.
	must(t, c, survivor, "pcs", "resource", "create", "hang", "ocf:heartbeat:hang", "op", "stop", "timeout=1s", "--disabled")
	must(t, c, survivor, "pcs", "constraint", "location", "hang", "prefers", victim)
	must(t, c, survivor, "pcs", "resource", "enable", "hang", "--wait=20")
	must(t, c, survivor, "pcs", "resource", "disable", "hang")
	awaitReset(t, c, victim)
	eventually(t, func() error {
		if out := must(t, c, survivor, "pcs", "stonith", "ledger"); strings.Count(out, "of "+victim+": watchdog time over") != 2 {
			return fmt.Errorf("want two watchdog fencings in the ledger:\n%s", out)
		}
		return nil
	})
	if err := c.Boot(victim); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	// In a two-node cluster each node is quorate on its own, so neither may rely on the other's watchdog.
	third := slices.DeleteFunc(c.Nodes(), func(n string) bool { return n == survivor || n == victim })[0]
	if r := runOn(t, c, survivor, "pcs", "cluster", "node", "remove", third); r.Code == 0 || !strings.Contains(r.Stderr, "auto_tie_breaker") {
		t.Errorf("want a refusal to remove a node without a tie breaker: %+v", r)
	}
	removeNodeByHand(t, c, survivor, third)
	eventually(t, func() error {
		if out := must(t, c, survivor, "cibadmin", "--query", "--scope", "status"); strings.Count(out, `watchdog="0"`) != 2 {
			return fmt.Errorf("want neither node to offer watchdog fencing:\n%s", out)
		}
		return nil
	})
	must(t, c, survivor, "pcs", "stonith", "sbd", "disable")
	if out := must(t, c, victim, "pcs", "property", "config"); !strings.Contains(out, "stonith-watchdog-timeout=0") {
		t.Errorf("stonith-watchdog-timeout is still set after SBD was disabled:\n%s", out)
	}
}

// A hypervisor stops a node together with its watchdog. When the node hears of its fencing, it must not stop its
// resources, because that would write to disks that another node has taken over.
func TestWatchdog_NodeThatOutlivesItsFencingResets(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 3, Watchdog: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	enableWatchdogs(t, c)
	victim := activeNode(t, c)
	other := slices.DeleteFunc(c.Nodes(), func(n string) bool { return n == victim })[0]
	sh(t, c, victim, "kill -STOP $(pgrep -x gpcsd-watchdog) $(pgrep -xo gpcsd); echo timeout=600 >/dev/watchdog")
	eventually(t, func() error {
		if out := must(t, c, other, "pcs", "stonith", "ledger"); !strings.Contains(out, "of "+victim+": watchdog time over") {
			return fmt.Errorf("the ledger lacks the watchdog fencing:\n%s", out)
		}
		return nil
	})
	// The watchdog process stays stopped, so only the daemon can reset the node.
	sh(t, c, victim, "(sleep 0.2; kill -CONT $(pgrep -xo gpcsd)) >/dev/null 2>&1 &")
	awaitReset(t, c, victim)
}

// removeNodeByHand stops a node and removes it from corosync.conf, without the checks of pcs.
func removeNodeByHand(t *testing.T, c *failover.Cluster, on, node string) {
	t.Helper()
	must(t, c, on, "pcs", "cluster", "stop", node)
	file, err := conf.ParseCorosync([]byte(sh(t, c, on, "cat /etc/corosync/corosync.conf")))
	if err != nil {
		t.Fatal(err)
	}
	file.RemoveNodes([]string{node})
	install(t, c, on, "/etc/corosync/corosync.conf", string(file.Bytes()))
	sh(t, c, on, "pcs cluster sync && pcs cluster reload corosync")
}

// enableWatchdogs enables watchdog fencing on three nodes and checks how pcs displays it.
func enableWatchdogs(t *testing.T, c *failover.Cluster) {
	t.Helper()
	must(t, c, "node1", "pcs", "stonith", "sbd", "enable", "SBD_WATCHDOG_TIMEOUT=2")
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true", "stonith-watchdog-timeout=4s", "no-quorum-policy=stop")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if out := must(t, c, "node1", "pcs", "stonith", "sbd", "status"); strings.Count(out, "YES | YES | YES") != 3 {
		t.Errorf("want SBD running on three nodes:\n%s", out)
	}
	if out := must(t, c, "node2", "pcs", "stonith", "sbd", "config"); !strings.Contains(out, "SBD_WATCHDOG_TIMEOUT=2") ||
		strings.Count(out, ": /dev/watchdog") != 3 {
		t.Errorf("the SBD configuration lacks the timeout or a watchdog:\n%s", out)
	}
	if out := must(t, c, "node2", "pcs", "property", "config", "have-watchdog"); !strings.Contains(out, "have-watchdog=true") {
		t.Errorf("want have-watchdog=true:\n%s", out)
	}
}

// awaitReset waits until a node has powered itself off.
func awaitReset(t *testing.T, c *failover.Cluster, node string) {
	t.Helper()
	eventually(t, func() error {
		if state, err := c.Sandbox.State(node); err != nil || state != sandbox.Off {
			return fmt.Errorf("%s is %s, %v", node, state, err)
		}
		return nil
	})
}

// If a node has no watchdog, pcs stonith sbd enable reports that and changes nothing.
func TestSBD_EnableRequiresWatchdog(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	r := runOn(t, c, "node1", "pcs", "stonith", "sbd", "enable")
	if r.Code == 0 || strings.Count(r.Stderr, "Watchdog '/dev/watchdog' does not exist on node") != 3 {
		t.Errorf("status %d, want an error for each node:\n%s", r.Code, r.Stderr)
	}
	for _, node := range c.Nodes() {
		if r := runOn(t, c, node, "sh", "-c", "ls /etc/default/sbd /etc/sysconfig/sbd /var/lib/gpcs/sbd-enabled"); r.Stdout != "" {
			t.Errorf("%s has %s", node, r.Stdout)
		}
	}
	if out := must(t, c, "node1", "pcs", "stonith", "sbd", "status"); strings.Count(out, "YES |  NO |  NO") != 3 {
		t.Errorf("want SBD disabled on three nodes:\n%s", out)
	}
}
