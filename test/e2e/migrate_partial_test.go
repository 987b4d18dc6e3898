package e2e

import (
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// runCorosync starts the Corosync of the root directory $1 with the node's own corosync.conf and key, and waits until it
// has opened its port. Corosync gets no real-time priority; see startCorosync.
const runCorosync = `set -e
rm -rf /root/corosync; cp -a /etc/corosync /root/corosync
printf 'system {\n    sched_rr: no\n}\n' >>/root/corosync/corosync.conf
setsid unshare --mount sh -ec '
for d in run var/log var/lib/corosync; do mount -t tmpfs none $0/$d; done
mkdir $0/var/log/corosync $0/var/log/cluster $0/var/log/gpcs
mount --rbind /dev $0/dev; mount -t tmpfs none $0/dev/shm; mount --rbind /proc $0/proc
mount --bind /root/corosync $0/etc/corosync; mount --bind /etc/hosts $0/etc/hosts
exec chroot $0 corosync -f' $1 >/root/corosync.log 2>&1 </dev/null &
echo $! >/root/corosync.pid
until ss -Hlunp | grep -q '5405.*corosync'; do kill -0 $! || { cat /root/corosync.log; exit 1; }; sleep 0.1; done`

const killCorosync = `kill -9 $(cat /root/corosync.pid); while ss -Hlunp | grep -q corosync; do sleep 0.1; done`

// checkNothingDone waits until the DC on node1 is idle, and checks that it has neither started "app" nor fenced a node.
func checkNothingDone(t *testing.T, c *failover.Cluster) {
	t.Helper()
	awaitOutput(t, c, "node1", "cibadmin --query", `operation_key="app_monitor_0"`)
	must(t, c, "node1", "pcs", "status", "wait", "60")
	if cib := must(t, c, "node1", "cibadmin", "--query"); strings.Contains(cib, `operation_key="app_start_0"`) {
		t.Fatalf("app was started:\n%s", cib)
	}
	if history := must(t, c, "node1", "pcs", "stonith", "history"); strings.Contains(history, "node2") {
		t.Fatalf("node2 was fenced:\n%s", history)
	}
}

// A node that starts alone notices Corosync before it acts, whatever the transport.
func TestPartialMigration_Transports(t *testing.T) {
	root := stackRoot(t)
	for name, setup := range map[string]string{
		"knet":               "node1 node2",
		"knet in clear text": "node1 node2 transport knet crypto cipher=none hash=none",
		"knet with SHA-512":  "node1 node2 transport knet crypto cipher=aes128 hash=sha512 model=openssl",
		"long token":         "node1 node2 totem token=12000",
		"udpu":               "node1 node2 transport udpu",
		"udp":                "node1 node2 transport udp",
	} {
		t.Run(name, func(t *testing.T) {
			slowTier(t)
			c := newNodes(t, 2)
			sh(t, c, "node1", "pcs host auth node1 node2 -u hacluster -p "+sandbox.Password+" && pcs cluster setup partial "+setup+
				" --start --wait=60 && pcs property set stonith-enabled=false no-quorum-policy=ignore && "+
				"pcs resource create app ocf:pacemaker:Dummy --wait=60 && pcs cluster stop --all")
			must(t, c, "node2", "sh", "-c", runCorosync, "sh", root)
			must(t, c, "node1", "pcs", "cluster", "start")
			awaitOutput(t, c, "node1", "pcs status", "Node node2 runs Corosync instead of gpcs")
			checkNothingDone(t, c)
		})
	}
}

// One node of two has gpcs. It waits through a restart of its daemon and the stop of Corosync, until the other has joined.
func TestPartialMigration_LoneNodeWaitsForItsPeer(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	form(t, c, failover.Layout{})
	if err := c.FenceByBMC("node1", "0"); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs cluster config update totem token=1000 && pcs property set no-quorum-policy=ignore dc-deadtime=1s && "+
		"pcs resource create app ocf:pacemaker:Dummy --wait=60 && pcs cluster stop --all")
	must(t, c, "node2", "sh", "-c", runCorosync, "sh", root)
	must(t, c, "node1", "pcs", "cluster", "start")
	checkNothingDone(t, c)
	for command, want := range map[string]string{
		"pcs doctor":                      "node-runs-corosync",
		"pcs stonith fence node2":         "fencing is suspended, because node node2 was running Corosync",
		"pcs stonith confirm node2 --yes": "so it is not off",
	} {
		awaitOutput(t, c, "node1", command+" 2>&1", want)
	}

	sh(t, c, "node2", killCorosync)
	restartDaemon(t, c, "node1")
	awaitOutput(t, c, "node1", "pcs status", "Node node2 ran Corosync instead of gpcs and may still run resources")
	checkNothingDone(t, c)

	must(t, c, "node2", "pcs", "cluster", "start")
	awaitOutput(t, c, "node1", "pcs resource status app", "Started")
	if status := must(t, c, "node1", "pcs", "status"); strings.Contains(status, "Corosync instead") {
		t.Errorf("the warning remains after the migration:\n%s", status)
	}
	if events, err := c.PowerEvents(); err != nil || len(events) > 0 {
		t.Errorf("power events = %v, %v, want none", events, err)
	}
}

// Two nodes of three have gpcs and watchdogs. They keep their resources, and do not assume that the third has reset
// itself while it runs Corosync.
func TestPartialMigration_MajorityKeepsItsResources(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 3, Watchdog: true})
	form(t, c, failover.Layout{})
	must(t, c, "node1", "pcs", "cluster", "config", "update", "totem", "token=1000")
	enableWatchdogs(t, c)
	sh(t, c, "node1", "pcs cluster stop node2 && pcs resource create kept ocf:pacemaker:Stateful promotable --wait=60")
	// node1 does not receive the packets, so only node3 can tell it.
	sh(t, c, "node1", `nft 'table inet deaf { chain in { type filter hook input priority 0; ip saddr `+sandbox.Address(2)+` meta l4proto udp drop; }; }'`)
	must(t, c, "node2", "sh", "-c", runCorosync, "sh", root)
	awaitOutput(t, c, "node3", "pcs status", "Node node2 runs Corosync instead of gpcs")
	awaitOutput(t, c, "node1", "pcs status", "Corosync instead of gpcs")
	sh(t, c, "node1", "pcs resource create app ocf:pacemaker:Dummy")
	checkNothingDone(t, c)
	awaitOutput(t, c, "node1", "pcs stonith fence node2 2>&1", "fencing is suspended")

	sh(t, c, "node2", killCorosync)
	awaitOutput(t, c, "node1", "pcs resource status app", "Started")
	if cib := must(t, c, "node1", "cibadmin", "--query"); strings.Contains(cib, "kept_stop_0") || strings.Contains(cib, "kept_demote_0") {
		t.Errorf("a running resource was stopped or demoted:\n%s", cib)
	}
}

// pcsd rejects a valid token on the routes of gpcs. The doctor must not blame the token.
func TestPartialMigration_DoctorRecognizesPcsd(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newCluster(t, 2)
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node2", "sh", "-c", startCorosync, "sh", root)
	// That pcsd belongs to another cluster, so node1 must not try to share the token with it.
	sh(t, c, "node1", "mv /etc/corosync/corosync.conf /root && pcs host auth node2 addr=node2:2225 -u hacluster -p "+sandbox.Password+
		" && mv /root/corosync.conf /etc/corosync")
	if out := runOn(t, c, "node1", "pcs", "doctor").Stdout; !strings.Contains(out, "its daemon is pcsd") || strings.Contains(out, "revoked") {
		t.Errorf("pcs doctor does not recognize pcsd:\n%s", out)
	}
}
