package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// lockKernel creates the kernel interfaces that dlm_controld expects. testdata/kernel.c simulates the rest of the kernel.
const lockKernel = `set -e
mount -t tmpfs kernel /sys/kernel
mkdir -p /sys/kernel/dlm /sys/kernel/config/dlm/cluster/comms /sys/kernel/config/dlm/cluster/spaces /dev/misc
printf ' 63 dlm_plock\n 62 dlm-monitor\n 61 dlm-control\n' >/run/misc
mount --bind /run/misc /proc/misc
mknod /dev/misc/dlm_plock c 10 63; mknod /dev/misc/dlm-monitor c 10 62; mknod /dev/misc/dlm-control c 10 61
mkfifo /run/plock
dlm_controld -V
`

// announce sends the uevent that the kernel sends when a lockspace is created or removed. The kernel forwards uevents
// that root sends.
const announce = `
import os, shutil, socket, struct, sys, time
action, name = sys.argv[1:]
if action == "online": os.makedirs("/sys/kernel/dlm/" + name, exist_ok=True)
else: os.remove("/sys/kernel/dlm/" + name + "/event_done") # left from the online event
text = "\0".join([action + "@/kernel/dlm/" + name, "ACTION=" + action, "DEVPATH=/kernel/dlm/" + name,
    "SUBSYSTEM=dlm", "LOCKSPACE=" + name, ""]).encode()
s = socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, 15)
s.sendto(struct.pack("=IHHII", 16 + len(text), 16, 1, 1, 0) + text, (0, 0))
if action == "offline":
    while not os.path.exists("/sys/kernel/dlm/" + name + "/event_done"): time.sleep(0.05)
    shutil.rmtree("/sys/kernel/dlm/" + name)
`

// dlmCluster is a cluster whose nodes run dlm_controld on a simulated kernel.
type dlmCluster struct {
	*failover.Cluster
	t *testing.T
}

// installKernel sets up the simulated kernel and Debian's DLM programs on a node.
func (l dlmCluster) installKernel(node, root string) {
	l.t.Helper()
	install(l.t, l.Cluster, node, "/run/kernel.sh", lockKernel)
	install(l.t, l.Cluster, node, "/run/announce.py", announce)
	installFromRoot(l.t, l.Cluster, node, root, "LD_PRELOAD=/usr/lib/gpcs/kernel.so", "dlm_controld", "dlm_tool")
	must(l.t, l.Cluster, node, "sh", "/run/kernel.sh")
}

func (l dlmCluster) announce(action string, nodes ...string) {
	l.t.Helper()
	for _, n := range nodes {
		must(l.t, l.Cluster, n, "python3", "/run/announce.py", action, "shared")
	}
}

var lockMembers = regexp.MustCompile(`(?m)^members +(.*?) *$`)

// await waits until exactly these nodes are the members of the lockspace.
func (l dlmCluster) await(nodes ...string) {
	l.t.Helper()
	want := strings.ReplaceAll(strings.Join(nodes, " "), "node", "")
	for _, n := range nodes {
		eventually(l.t, func() error {
			text := l.lockspaces(n)
			if m := lockMembers.FindStringSubmatch(text); m == nil || m[1] != want || strings.Contains(text, "new change") {
				return fmt.Errorf("%s does not have the lockspace members %s:\n%s%s", n, want, text, sh(l.t, l.Cluster, n, "dlm_tool dump | tail -n 40"))
			}
			return nil
		})
	}
}

func (l dlmCluster) lockspaces(node string) string {
	l.t.Helper()
	return runOn(l.t, l.Cluster, node, "dlm_tool", "ls").Stdout
}

// awaitFenced waits until a node has been fenced and is on again. Either the cluster or dlm_stonith may request the
// fencing first. Locking resumes on the other nodes when dlm_stonith reports success.
func (l dlmCluster) awaitFenced(node string) {
	l.t.Helper()
	eventually(l.t, func() error {
		history := runOn(l.t, l.Cluster, "node1", "stonith_admin", "--history", node, "--verbose").Stdout
		if _, err := l.State(node); err != nil || !strings.Contains(history, "reboot of "+node+" successful") {
			return fmt.Errorf("%s was not fenced, or is not on again (%v):\n%s", node, err, history)
		}
		return nil
	})
}

// The cluster runs Debian's dlm_controld, with one lockspace on three nodes. One node leaves the lockspace and rejoins,
// and gpcsd restarts on every node. Then one node loses dlm_controld and another loses power; each must be fenced
// before the others continue. The kernel has no DLM, so the test takes no lock.
func TestDLM_LockspaceMembership(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	for _, program := range []string{"/usr/sbin/dlm_controld", "/usr/sbin/dlm_tool"} {
		if _, err := os.Stat(filepath.Join(root, program)); err != nil {
			t.Skipf("NOT RUN: %s has no dlm-controld: %v", stackEnv, err)
		}
	}
	if _, err := exec.LookPath("gcc"); err != nil {
		t.Skipf("NOT RUN: %v; 'scripts/setup gcc' installs it", err)
	}
	if out, err := exec.Command("gcc", "-shared", "-fPIC", "-o", filepath.Join(binDir, "kernel.so"), "testdata/kernel.c", "-ldl").CombinedOutput(); err != nil {
		t.Fatalf("testdata/kernel.c: %v\n%s", err, out)
	}
	l := dlmCluster{newCluster(t, 3), t}
	names := []string{"node1", "node2", "node3"}
	for _, n := range names {
		l.installKernel(n, root)
	}
	newPowerSwitch(t, l.Cluster).createDevices(t)
	must(t, l.Cluster, "node1", "pcs", "property", "set", "stonith-enabled=true", "no-quorum-policy=freeze")
	// This is the usual configuration, without the 30 s that dlm_controld waits for nodes to join before it fences.
	sh(t, l.Cluster, "node1", "pcs resource create dlm ocf:pacemaker:controld args='-s 0 -j 0' op monitor interval=30s "+
		"on-fail=fence clone interleave=true ordered=true")
	if err := l.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	l.announce("online", names...)
	l.await(names...)
	l.announce("offline", "node3")
	l.await("node1", "node2")
	l.announce("online", "node3")
	l.await(names...)

	const daemon = "pgrep -o dlm_controld"
	for _, n := range names {
		before, spaces := sh(t, l.Cluster, n, daemon), l.lockspaces("node1")
		restartDaemon(t, l.Cluster, n)
		if err := l.AwaitOnline(stepTimeout, names...); err != nil {
			t.Fatal(err)
		}
		if after, now := sh(t, l.Cluster, n, daemon), l.lockspaces("node1"); after != before || now != spaces {
			t.Errorf("after a gpcsd restart on %s: dlm_controld was process %s and is %s; lockspaces were\n%sand are\n%s", n, before, after, spaces, now)
		}
	}
	l.announce("offline", "node2")
	l.await("node1", "node3")
	l.announce("online", "node2")
	l.await(names...)

	sh(t, l.Cluster, "node2", "kill -9 $(pgrep -o dlm_controld)") // the cluster would detect this only at the next monitor
	l.await("node1", "node3")
	l.awaitFenced("node2")
	if _, err := l.Kill("node3"); err != nil {
		t.Fatal(err)
	}
	l.await("node1")
	l.awaitFenced("node3")
}
