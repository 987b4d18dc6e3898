package e2e

import (
	"flag"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

var idleConnections = flag.Int("idle-connections", 600, "connections to each listener in TestDaemon_SurvivesIdleConnections")

// idleClient opens connections and sends nothing on them. Its arguments are the address, the number of connections, how
// many of them complete a TLS handshake, and a file to create when all are open. After that it replaces connections
// slowly, so that the server's connection pools stay occupied despite its timeouts.
const idleClient = `
import collections, resource, socket, ssl, sys, time
address, count, secured, ready = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4]
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
def connect():
    if ':' in address:
        return socket.create_connection(tuple(address.split(':')))
    s = socket.socket(socket.AF_UNIX)
    s.connect(address)
    return s
held, tls = collections.deque(connect() for _ in range(count - secured)), ssl._create_unverified_context()
for _ in range(secured):
    try:
        held.append(tls.wrap_socket(connect()))
    except OSError:  # evicted by another idle client
        held.append(connect())
open(ready, 'w').close()
while True:
    time.sleep(0.5)
    for _ in range(30):
        held.popleft().close()
        held.append(connect())
`

// openIdleConnections starts idle clients on a node. They end with the sandbox.
func openIdleConnections(t *testing.T, c *failover.Cluster, node, address string, secured int) {
	t.Helper()
	const perProcess = 10_000
	for left := *idleConnections; left > 0; left -= perProcess {
		count, ready := min(left, perProcess), fmt.Sprintf("/run/idle-%s-%d", strings.ReplaceAll(address, "/", ""), left)
		must(t, c, node, "sh", "-c", `setsid python3 -c "$0" "$@" >"$4.log" 2>&1 </dev/null &
			while [ ! -e "$4" ]; do kill -0 $! || { cat "$4.log"; exit 1; }; sleep 0.1; done`,
			idleClient, address, strconv.Itoa(count), strconv.Itoa(min(secured, count)), ready)
	}
}

// Idle connections to every listener, from the addresses of members and from root, must not disturb the cluster or keep
// other clients from connecting. node3 is both the qnetd server and a remote node.
func TestDaemon_SurvivesIdleConnections(t *testing.T) {
	slowTier(t)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	c := &qdeviceCluster{newNodes(t, 3), t, gpcsQnetd, "ffsplit"}
	c.QnetdNode = "node3"
	run := func(node, script string) string {
		t.Helper()
		return sh(t, c.Cluster, node, "set -e; "+script)
	}
	run("node1", "echo GPCS_METRICS_LISTEN=:9664 >>/etc/default/gpcsd; kill $(pgrep -xo gpcsd)")
	scrape := "curl -sS --fail http://node1:9664/metrics"
	eventually(t, func() error { _, err := c.Sh("node2", scrape); return err })
	run("node3", "pcs qdevice setup model net")
	c.startQnetd()
	run("node1", "pcs host auth node1 node2 node3 -u hacluster -p "+sandbox.Password+`
		pcs cluster setup my_cluster node1 node2 totem token=10000 --start --wait
		pcs property set stonith-enabled=false
		pcs quorum device add model net host=node3 algorithm=ffsplit
		pcs cluster node add-remote node3
		pcs constraint location node3 avoids node2
		for node in node1 node3; do
			pcs resource create on-$node ocf:pacemaker:Dummy op monitor interval=1s --disabled
			pcs constraint location on-$node prefers $node
		done
		pcs resource enable on-node1 on-node3 --wait`)
	c.awaitVote()

	node1, node3 := sandbox.Address(1), sandbox.Address(3)
	openIdleConnections(t, c.Cluster, "node2", node1+":2224", 300)
	openIdleConnections(t, c.Cluster, "node2", node1+":9664", 0)
	openIdleConnections(t, c.Cluster, "node1", "/run/pcsd.socket", 0)
	openIdleConnections(t, c.Cluster, "node1", node3+":3121", 0)
	openIdleConnections(t, c.Cluster, "node2", node3+":5403", 0)

	// qnetd may still be accepting the connections, and it writes its log in the background.
	eventually(t, func() error {
		log := run("node3", "cat /var/log/qnetd.log")
		if !strings.Contains(log, "too many unauthenticated") || strings.Contains(log, "node connection lost") {
			return fmt.Errorf("qnetd must evict idle connections and keep the nodes:\n%s", log)
		}
		return nil
	})
	run("node2", scrape)
	run("node1", "pcs resource disable on-node1 on-node3 --wait; pcs resource disable node3 --wait")
	run("node1", "pcs resource enable node3 on-node1 on-node3 --wait")
	run("node2", "pcs host auth node1 -u hacluster -p "+sandbox.Password+"; pcs cluster stop; pcs cluster start --wait")
	c.awaitVote()
	if status := run("node1", "pcs status"); strings.Contains(status, "Failed") || !strings.Contains(status, "Started node3") {
		t.Errorf("resources were disturbed:\n%s", status)
	}
	for _, node := range []string{"node1", "node3"} {
		peaks := run(node, "for pid in $(pgrep -x gpcsd); do awk '/VmHWM/ { print int($2 / 1000) }' /proc/$pid/status; done")
		t.Logf("peak memory of the gpcsd processes on %s: %v MB", node, strings.Fields(peaks))
		for _, text := range strings.Fields(peaks) {
			if megabytes, err := strconv.Atoi(text); err != nil || megabytes >= 150 {
				t.Errorf("a gpcsd process on %s used %s MB, want less than 150", node, text)
			}
		}
	}
}
